// Writes the output of the user's programs. A log that outgrows its limit loses its middle, because the start shows the setup, and the
// end shows the failure.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeDirs, tryOrUndefined } from '@corral/kit';
import type { Redactor } from '@corral/kit';

const omissionMark = Buffer.from('\n[the middle of the log was omitted]\n');
const lineBytesMax = 1024 ** 2;

type ClientLog = {
  /** Writes only whole lines, because a secret that is split between two chunks could not be masked. */
  readonly append: (chunk: Buffer) => void;
  /** Writes a last line that has no newline. */
  readonly flush: () => void;
};

/** Returns a function that appends to each log of a service's check, and one that flushes them all. */
export function openProgramLogs(
  dir: string,
  redactor: Redactor,
): Record<'client' | 'reruns' | 'recovery', ClientLog['append']> & Pick<ClientLog, 'flush'> {
  const open = (name: string): ClientLog => openClientLog(join(dir, `${name}.log`), redactor);
  const [client, reruns, recovery] = [open('client'), open('reruns'), open('recovery')];
  return {
    client: client.append,
    reruns: reruns.append,
    recovery: recovery.append,
    flush() {
      for (const log of [client, reruns, recovery]) log.flush();
    },
  };
}

/** A log that cannot be written does not end the check. */
export function openClientLog(
  path: string,
  redactor: Redactor,
  bytesMax = 16 * 1024 ** 2,
): ClientLog {
  const write = createWriter(path, bytesMax);
  let pending = Buffer.alloc(0);
  const writePending = (length: number): void => {
    if (length > 0) write(redactor.redactBytes(pending.subarray(0, length)));
    pending = pending.subarray(length);
  };
  return {
    append(chunk) {
      pending = Buffer.concat([pending, chunk]);
      writePending(pending.length > lineBytesMax ? pending.length : pending.lastIndexOf('\n') + 1);
    },
    flush: () => writePending(pending.length),
  };
}

function createWriter(path: string, bytesMax: number): (chunk: Buffer) => void {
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
