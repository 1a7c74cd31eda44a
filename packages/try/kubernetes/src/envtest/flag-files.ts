// Reads the files that an API server's flags refer to, such as certificates and tokens.
import { errorMessage, readLimitedSync } from '@corral/kit';

const bytesMax = 16 * 1024 * 1024;

/** Reads the file that a flag points to. Throws an error that names the flag if the file cannot be read. */
export function readFlagFile(flag: string, path: string): Buffer {
  try {
    return readLimitedSync(path, bytesMax);
  } catch (cause) {
    throw new Error(`cannot read ${path} (--${flag}): ${errorMessage(cause)}`, { cause });
  }
}
