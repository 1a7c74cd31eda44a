// Reads a unit file that the user names: up to a limit, and no longer than the command is wanted.
import { once } from 'node:events';
import { readLimited } from '@corral/kit';

const unitBytesMax = 1024 * 1024;

/** Rejects with TooLargeError, the system's error, or the reason of the signal: a pipe may never end. */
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
