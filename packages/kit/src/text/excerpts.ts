// Shortens overlong input that a message quotes, such as a line of 100 KB.

const lineLengthMax = 2_000;
const textLengthMax = 20_000;
const excerptLength = 160;

/**
 * Omits the middle of each overlong word, then of each line that is still too long, and then of the whole text. The
 * start and the end remain, because a message says there what has failed, and why.
 */
export function shortenMessage(text: string): string {
  if (text.length <= lineLengthMax) return text;
  const shortened = text
    .replace(/\S+/g, (word) => omitMiddle(word, lineLengthMax, excerptLength / 2))
    .replace(/[^\n]+/g, (line) => omitMiddle(line, lineLengthMax, 2 * excerptLength));
  return omitMiddle(shortened, textLengthMax, lineLengthMax);
}

/** Cuts an overlong line down to the part around `column`, and returns that position's column in the result. Both are 1-based. */
export function excerptLine(
  line: string,
  column = 1,
): { readonly text: string; readonly column: number } {
  if (line.length <= lineLengthMax) return { text: line, column };
  const start = Math.max(0, column - 1 - excerptLength / 2);
  const end = start + excerptLength;
  // The leading ellipsis replaces a character, so that the columns stay aligned.
  const visiblePart = start === 0 ? line.slice(0, end) : `…${line.slice(start + 1, end)}`;
  return { text: end < line.length ? `${visiblePart}…` : visiblePart, column: column - start };
}

function omitMiddle(text: string, lengthMax: number, keptLength: number): string {
  if (text.length <= lengthMax) return text;
  return `${text.slice(0, keptLength)}…${text.slice(-keptLength)}`;
}
