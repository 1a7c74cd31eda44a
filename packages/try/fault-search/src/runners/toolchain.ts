// Helpers for the runners of compiled languages: failed build steps and source locations.
import { isAbsolute, relative, sep } from 'node:path';
import { TestListingError } from './runner.js';
import type { Exit } from './runner.js';

export type SourceLocation = { readonly file?: string; readonly line?: number };

const linesAtEachEnd = 15;

/** Throws TestListingError if the step failed. The error includes the step's output, such as compiler errors. */
export function requireSuccess(step: string, exit: Exit): void {
  if (exit.code !== 0) throw new TestListingError(formatFailedStep(step, exit));
}

export function formatFailedStep(step: string, { code, lines }: Exit): string {
  // Keep both ends of a long output, because some programs print the reason first and others print it last.
  const excerpt =
    lines.length <= 2 * linesAtEachEnd
      ? lines
      : [...lines.slice(0, linesAtEachEnd), '...', ...lines.slice(-linesAtEachEnd)];
  return [`${step} exited with ${code}:`, ...excerpt].join('\n');
}

/** Makes an absolute path relative if it is inside `cwd`. */
export function toSourceLocation(file: string, line: number, cwd: string): SourceLocation {
  const relativePath = isAbsolute(file) ? relative(cwd, file) : file;
  return { file: relativePath.startsWith(`..${sep}`) ? file : relativePath, line };
}
