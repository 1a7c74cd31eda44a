// Reads a WAL or .snap file of a real etcd into memory, up to a size limit.
import { TooLargeError, readLimited } from '@corral/kit';
import { EtcdDataError } from './errors.js';

/** The maximum file size. It is well above the 64 MB at which etcd starts a new WAL file. */
const bytesMax = 1024 ** 3;

/**
 * Reads a file of up to `bytesMax`. For a larger one, throws EtcdDataError with `advice` appended
 * to the message. System errors are passed through.
 */
export async function readMemberFile(path: string, advice = ''): Promise<Buffer> {
  try {
    return await readLimited(path, bytesMax);
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    const message = `${path} is ${error.message}${advice}`;
    throw new EtcdDataError('E_ETCD_DAMAGED', message, { cause: error, details: { path } });
  }
}
