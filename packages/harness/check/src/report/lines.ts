// Reads a history file line by line, within limits. `readline` would buffer a line of any length.
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { HistoryFormatError } from '@corral/history-checker';
import { TooLargeError, describeLimit } from '@corral/kit';

type LineLimits = { readonly bytesMax: number; readonly lineBytesMax: number };

/**
 * Calls `onLine` with each line of the file. Throws `TooLargeError` if the file is too large,
 * `HistoryFormatError` if a line is too long, or a system error.
 */
export async function readLines(
  path: string,
  { bytesMax, lineBytesMax }: LineLimits,
  onLine: (line: string) => void,
): Promise<void> {
  // Reject an oversized file before reading it. A pipe has no size, so the loop below also counts the bytes.
  if ((await stat(path)).size > bytesMax) throw new TooLargeError(bytesMax);
  let fileBytes = 0;
  let line = { number: 1, bytes: 0, parts: [] as Buffer[] };
  const endLine = (): void => {
    onLine(Buffer.concat(line.parts).toString());
    line = { number: line.number + 1, bytes: 0, parts: [] };
  };
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    fileBytes += chunk.length;
    if (fileBytes > bytesMax) throw new TooLargeError(bytesMax);
    for (let start = 0; start < chunk.length;) {
      const newline = chunk.indexOf('\n', start);
      const end = newline < 0 ? chunk.length : newline;
      line.parts.push(chunk.subarray(start, end));
      line.bytes += end - start;
      if (line.bytes > lineBytesMax) {
        const message = `longer than the limit of ${describeLimit(lineBytesMax)}`;
        throw new HistoryFormatError(line.number, message);
      }
      if (newline >= 0) endLine();
      start = end + 1;
    }
  }
  if (line.bytes > 0) endLine();
}
