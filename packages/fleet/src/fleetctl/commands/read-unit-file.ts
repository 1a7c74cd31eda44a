// Reads a user-specified unit file, with a size limit and support for interruption.
import { once } from 'node:events';
import { readLimited } from '@corral/kit';

const unitBytesMax = 1024 * 1024;

/**
 * Rejects with `TooLargeError` or a system error, or with the signal's reason if it aborts. The
 * read must be interruptible, because the file may be a pipe that never ends.
 */
export async function readUnitBytes(path: string, signal: AbortSignal): Promise<Buffer> {
  signal.throwIfAborted();
  const done = new AbortController();
  const rejectOnAbort = async (): Promise<never> => {
    await once(signal, 'abort', { signal: done.signal });
    throw signal.reason;
  };
  try {
    return await Promise.race([readLimited(path, unitBytesMax), rejectOnAbort()]);
  } finally {
    done.abort();
  }
}
