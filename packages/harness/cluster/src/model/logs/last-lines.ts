// Reads the last lines of a log file, at a cost that does not depend on the file's size.
import { LineSplitter, RotatedLog, tryOrUndefined } from '@corral/kit';

/** How much of the file's end is read first. The amount is quadrupled until it contains enough lines. */
export const initialTailBytes = 64 * 1024;
export const chunkBytes = 256 * 1024;

export type LastLinesOptions = {
  /** Only lines for which this returns true are counted and returned. */
  readonly accepts?: (line: string) => boolean;
  readonly read?: (log: RotatedLog, ...args: Parameters<RotatedLog['readSync']>) => number;
};

/** Returns the last `count` nonempty lines, oldest first. Returns an empty list if the file cannot be opened. */
export function lastLines(
  path: string,
  count: number,
  { accepts = () => true, read = (log, ...args) => log.readSync(...args) }: LastLinesOptions = {},
): readonly string[] {
  const log = tryOrUndefined(() => RotatedLog.open(path));
  if (log === undefined) return [];
  try {
    for (let bytes = initialTailBytes; ; bytes *= 4) {
      const from = Math.max(log.start, log.end - bytes);
      const matching = readLines(log, from, read).filter((line) => line !== '' && accepts(line));
      if (matching.length >= count || from === log.start)
        return count === 0 ? [] : matching.slice(-count);
    }
  } finally {
    log.close();
  }
}

function readLines(
  log: RotatedLog,
  from: number,
  read: NonNullable<LastLinesOptions['read']>,
): readonly string[] {
  const splitter = new LineSplitter();
  const lines: string[] = [];
  const chunk = Buffer.alloc(Math.min(chunkBytes, log.end - from));
  for (let position = from; position < log.end;) {
    const bytesRead = read(log, chunk, Math.min(chunk.length, log.end - position), position);
    if (bytesRead === 0) break;
    position += bytesRead;
    for (const { text } of splitter.push(chunk.subarray(0, bytesRead))) lines.push(text);
  }
  // Drop the first line if reading started in the middle of the log, because that line is partial.
  return [...lines, splitter.rest()].slice(from > log.start ? 1 : 0);
}
