// Splits text into lines the way an editor counts them.

let cache: { readonly text: string; readonly lines: readonly string[] } = { text: '', lines: [''] };

/**
 * Returns the lines without their line endings. The last result is cached, because a report needs
 * the lines again for each finding.
 */
export function splitLinesCached(text: string): readonly string[] {
  if (cache.text !== text) cache = { text, lines: splitLines(text) };
  return cache.lines;
}

/** Text without a CR is split on a plain LF, which is many times faster than using the regular expression. */
export function splitLines(text: string): string[] {
  return text.split(text.includes('\r') ? lineEndingPattern : '\n');
}

/** Matches LF, CRLF, the CR of classic Mac OS, and the CRCRLF of a file that was converted twice. */
const lineEndingPattern = /(?<!\r)\r+\n|[\r\n]/;
