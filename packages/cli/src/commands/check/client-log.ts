// Writes the output of the user's programs. A log that outgrows its limit loses its middle, because the start shows the setup, and the
// end shows the failure.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { makeDirs } from '@corral/kit/internal';

const omissionMark = Buffer.from('\n[the middle of the log was omitted]\n');

/** Returns a function that appends to the log. A log that cannot be written does not end the check. */
export function openClientLog(path: string, bytesMax = 16 * 1024 ** 2): (chunk: Buffer) => void {
  let bytes = 0;
  return (chunk) => {
    tryOrUndefined(() => {
      makeDirs(dirname(path));
      appendFileSync(path, chunk);
      bytes += chunk.length;
      if (bytes <= bytesMax) return;
      const log = readFileSync(path);
      const shortened = Buffer.concat([
        log.subarray(0, bytesMax / 4),
        omissionMark,
        log.subarray(-bytesMax / 4),
      ]);
      writeFileSync(path, shortened);
      bytes = shortened.length;
    });
  };
}
