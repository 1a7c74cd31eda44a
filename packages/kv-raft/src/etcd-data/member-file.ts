// Reads a log file or a .snap file of a real etcd, which has to fit into memory.
import { stat } from 'node:fs/promises';
import { TooLargeError, readLimited } from '@corral/kit';

/** etcd starts a new log file at 64 MB. */
const bytesMax = 1024 ** 3;

/** Throws TooLargeError, or the system's error. */
export async function readMemberFile(path: string): Promise<Buffer> {
  // The limit is too high to find out by reading.
  if ((await stat(path)).size > bytesMax) throw new TooLargeError(bytesMax);
  return readLimited(path, bytesMax);
}
