// Reads a user-specified unit file, with a size limit and support for interruption.
import { once } from 'node:events';
import { readLimited } from '@corral/kit';

const unitBytesMax = 1024 * 1024;

/**
 * Rejects with `TooLargeError`, a system error, or the signal's reason. The signal matters because
 * a pipe may never end.
 */
export async function readUnitBytes(path: string, signal: AbortSignal): Promise<Buffer> {
  signal.throwIfAborted();
  const done = new AbortController();
  const interrupted = async (): Promise<never> => {
    await once(signal, 'abort', { signal: done.signal });
    throw signal.reason;
  };
  try {
    return await Promise.race([readLimited(path, unitBytesMax), interrupted()]);
  } finally {
    done.abort();
  }
}
