// Reads the last lines of a log file, at a cost that does not depend on the file's size.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { LineSplitter } from '@corral/kit';

/** How much of the file's end is read first. The amount is quadrupled until it contains enough lines. */
export const initialTailBytes = 64 * 1024;
export const chunkBytes = 256 * 1024;

export type LastLinesOptions = {
  /** Only lines for which this returns true are counted and returned. */
  readonly accepts?: (line: string) => boolean;
  readonly read?: typeof readSync;
};

/** Returns the last `count` nonempty lines, oldest first. Returns an empty list if the file cannot be opened. */
export function lastLines(
  path: string,
  count: number,
  { accepts = () => true, read = readSync }: LastLinesOptions = {},
): readonly string[] {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch {
    return [];
  }
  try {
    const { size } = fstatSync(file);
    for (let bytes = initialTailBytes; ; bytes *= 4) {
      const from = Math.max(0, size - bytes);
      const lines = readLines(file, { from, size, read }).filter((line) => line !== '');
      const matching = lines.filter(accepts);
      if (matching.length >= count || from === 0) return count === 0 ? [] : matching.slice(-count);
    }
  } finally {
    closeSync(file);
  }
}

function readLines(
  file: number,
  { from, size, read }: { readonly from: number; readonly size: number; read: typeof readSync },
): readonly string[] {
  const splitter = new LineSplitter();
  const lines: string[] = [];
  const chunk = Buffer.alloc(Math.min(chunkBytes, size - from));
  for (let position = from; position < size;) {
    const bytesRead = read(file, chunk, 0, Math.min(chunk.length, size - position), position);
    if (bytesRead === 0) break;
    position += bytesRead;
    lines.push(...splitter.push(chunk.subarray(0, bytesRead)).map(({ text }) => text));
  }
  // If reading started in the middle of the file, the first line is partial.
  return [...lines, splitter.rest()].slice(from > 0 ? 1 : 0);
}
