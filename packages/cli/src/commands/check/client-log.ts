// Writes `client.log`. A log that outgrows its limit loses its middle, because the start shows the setup, and the
// end shows the failure.
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';

const omissionMark = Buffer.from('\n[the middle of the log was omitted]\n');

/** Returns a function that appends to the log. A log that cannot be written does not end the check. */
export function openClientLog(dir: string, bytesMax = 16 * 1024 ** 2): (chunk: Buffer) => void {
  const path = join(dir, 'client.log');
  let bytes = 0;
  return (chunk) => {
    tryOrUndefined(() => {
      mkdirSync(dir, { recursive: true });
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
