// The size limit of the files that a user puts on a node: units, drop-ins, environment files, tables of users.
import { TooLargeError, readLimitedSync } from '@corral/kit';
import { UnitError } from './unit-file.js';

/** More than the whole environment that Linux passes to a program. */
const fileBytesMax = 4 * 1024 * 1024;

/** `path` is what an error names. Throws UnitError E_UNIT_FILE above the limit, or the system's error. */
export function readNodeFile(place: string, path: string): Buffer {
  try {
    return readLimitedSync(place, fileBytesMax);
  } catch (cause) {
    if (!(cause instanceof TooLargeError)) throw cause;
    throw new UnitError('E_UNIT_FILE', `${path}: ${cause.message}`, { cause });
  }
}
