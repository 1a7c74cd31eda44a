// Formats text for terminals, logs, shells and help pages. Browser pages also use this file, so it
// must not depend on Node.

/**
 * Replaces control characters and bidirectional formatting characters with escapes such as
 * `\u001b`, so that a terminal does not interpret them. Tabs are kept.
 */
export function escapeControls(text: string): string {
  // Fast path: a report has thousands of strings, and nearly all are printable ASCII.
  if (/^[\t -~]*$/.test(text)) return text;
  return text.replace(/(?!\t)[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Removes the password from a URL so that it can be logged. */
export function withoutPassword(url: string): string {
  return url.replace(/^([a-z][a-z\d+.-]*:\/\/[^/?#:]*):[^/?#]*@/i, '$1@');
}

/**
 * Shortens text to at most `lengthMax` characters. It drops a word that the limit splits, unless that is the only one,
 * because a part of a secret could no longer be recognized and masked.
 */
export function truncateAtWord(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const words = /^[^]*(?=[\s"])/.exec(text.slice(0, lengthMax + 1))?.[0];
  return words || text.slice(0, lengthMax);
}

/** Quotes text for a shell, unless it is already a single safe word. */
export function shellQuote(text: string): string {
  return /^[\w.,:/@%+=-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Escapes text for a regular expression of Go. Unlike `RegExp.escape`, it leaves the text readable in a command. */
export function escapeRegExp(text: string): string {
  return text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');
}

/** Quotes text as one word of a unit file, where `%` starts a specifier (systemd.unit(5), systemd.syntax(7)). */
export function quoteUnitFileWord(text: string): string {
  const escaped = text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('%', '%%');
  return `"${escaped}"`;
}

/** Formats a duration that is given in milliseconds: "1.5 s". */
export function formatSeconds(ms: number, decimals = 1): string {
  return `${(ms / 1_000).toFixed(decimals)} s`;
}

/** Formats a count with its noun: "1 node", "2 nodes". */
export function pluralize(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}

export function formatHelpColumns(
  indent: string,
  rows: readonly (readonly [string, string])[],
): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows
    .map(([name, description]) => `${indent}${name.padEnd(width)}  ${description}\n`)
    .join('');
}
