// What the runners of compiled languages share: a failed step as a reason, and a place in the source.
import { isAbsolute, relative, sep } from 'node:path';
import { TestListingError } from './runner.js';
import type { Exit } from './runner.js';

export type Place = { readonly file?: string; readonly line?: number };

const linesAtEachEnd = 15;

/** Throws TestListingError with the step's output, such as a compiler's errors. */
export function requireSuccess(step: string, exit: Exit): void {
  if (exit.code !== 0) throw new TestListingError(failureOf(step, exit));
}

export function failureOf(step: string, { code, lines }: Exit): string {
  // Some programs begin with the reason, and others end with it.
  const shown =
    lines.length <= 2 * linesAtEachEnd
      ? lines
      : [...lines.slice(0, linesAtEachEnd), '...', ...lines.slice(-linesAtEachEnd)];
  return [`${step} exited with ${code}:`, ...shown].join('\n');
}

/** An absolute path becomes relative to the user's directory if it is below it. */
export function placeAt(file: string, line: number, cwd: string): Place {
  const below = isAbsolute(file) ? relative(cwd, file) : file;
  return { file: below.startsWith(`..${sep}`) ? file : below, line };
}
