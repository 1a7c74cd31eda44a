// Shortens a program's error output to one line. Python prints its message after the stack trace, whereas Java,
// Node and Go print it first, so neither end of the output is enough.
import { truncateAtWord } from '@corral/kit';

const partLengthMax = 400;
const framePattern = /^\s+(at |from |File "|\.\.\. \d+ )/;
const messagePattern = /(error|exception|panic|fatal)( \[\w+\])?[:)]|\bpanicked\b/i;

/** Returns the end of `output` without stack frames, preceded by the last error message if the end lacks it. */
export function summarizeError(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '' && !framePattern.test(line));
  const text = lines.map((line) => line.trim()).join(' · ');
  if (text.length <= partLengthMax) return text;
  // Like `truncateAtWord`, this drops a word that the limit splits.
  const end = text.slice(-partLengthMax - 1).replace(/^\S*\s|^\S/, '');
  const message = truncateAtWord(
    lines.findLast((line) => /^\S/.test(line) && messagePattern.test(line)) ?? text,
    partLengthMax,
  ).trim();
  return end.includes(message) ? end.slice(end.indexOf(message)) : `${message} … ${end}`;
}

export function describeResponseError({
  type,
  error = `"${type}"`,
}: {
  readonly type: string;
  readonly error?: unknown;
}): string {
  return typeof error === 'string' ? summarizeError(error) : JSON.stringify(error);
}
