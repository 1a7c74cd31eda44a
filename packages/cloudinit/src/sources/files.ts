// Files that sources read.
import { statSync } from 'node:fs';
import { TooLargeError, readLimitedSync, systemErrorCode } from '@corral/kit';
import { CloudinitError } from '../read/errors.js';
import { limits } from '../read/limits.js';

/** Throws CloudinitError E_USER_DATA for a file above the limit, or the system's error. */
export function readSourceFile(path: string, bytesMax: number): Buffer {
  try {
    return readLimitedSync(path, bytesMax);
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    throw new CloudinitError('E_USER_DATA', `${path}: ${error.message}`, { cause: error });
  }
}

/** Undefined when there is none. */
export function readIfThere(
  path: string,
  bytesMax: number = limits.metadataBytes,
): Buffer | undefined {
  try {
    return readSourceFile(path, bytesMax);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** For `Source.whyNot`. A path that may not be looked at counts as there: reading it gives the reason. */
export function whyNotThere(path: string): string | undefined {
  try {
    const isThere = statSync(path, { throwIfNoEntry: false }) !== undefined;
    return isThere ? undefined : `${path} does not exist`;
  } catch {
    return undefined;
  }
}
