// Reads the last lines of a log file, at a cost that does not depend on the file's size.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { LineSplitter } from '@corral/kit';

/** How much of the file's end is read first. The amount is quadrupled until it contains enough lines. */
export const endBytes = 64 * 1024;
export const pieceBytes = 256 * 1024;

export type LastLinesOptions = {
  /** Only lines for which this returns true are counted and returned. */
  readonly fits?: (line: string) => boolean;
  readonly read?: typeof readSync;
};

/** Returns the last `count` nonempty lines, oldest first. Returns an empty list if the file cannot be opened. */
export function lastLines(
  path: string,
  count: number,
  { fits = () => true, read = readSync }: LastLinesOptions = {},
): readonly string[] {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch {
    return [];
  }
  try {
    const { size } = fstatSync(file);
    for (let bytes = endBytes; ; bytes *= 4) {
      const from = Math.max(0, size - bytes);
      const lines = linesBetween(file, { from, size, read }).filter((line) => line !== '');
      const fitting = lines.filter(fits);
      if (fitting.length >= count || from === 0) return count === 0 ? [] : fitting.slice(-count);
    }
  } finally {
    closeSync(file);
  }
}

function linesBetween(
  file: number,
  { from, size, read }: { readonly from: number; readonly size: number; read: typeof readSync },
): readonly string[] {
  const splitter = new LineSplitter();
  const lines: string[] = [];
  const piece = Buffer.alloc(Math.min(pieceBytes, size - from));
  for (let at = from; at < size;) {
    const count = read(file, piece, 0, Math.min(piece.length, size - at), at);
    if (count === 0) break;
    at += count;
    lines.push(...splitter.push(piece.subarray(0, count)).map(({ text }) => text));
  }
  // If reading started in the middle of the file, the first line is partial.
  return [...lines, splitter.rest()].slice(from > 0 ? 1 : 0);
}
