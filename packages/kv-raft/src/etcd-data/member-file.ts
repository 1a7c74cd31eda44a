// Reads a log file or a .snap file of a real etcd, which has to fit into memory.
import { TooLargeError, readLimited } from '@corral/kit';
import { EtcdDataError } from './errors.js';

/** etcd starts a new log file at 64 MB. */
const bytesMax = 1024 ** 3;

/** Throws EtcdDataError above the limit, or the system's error. `advice` ends the message. */
export async function readMemberFile(path: string, advice = ''): Promise<Buffer> {
  try {
    return await readLimited(path, bytesMax);
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    const text = `${path} is ${error.message}${advice}`;
    throw new EtcdDataError('E_ETCD_DAMAGED', text, { cause: error, details: { path } });
  }
}
