// Enforces a size limit on the files that a user puts on a node, such as units, drop-ins,
// environment files and user databases.
import { TooLargeError, readLimitedSync } from '@corral/kit';
import { UnitError } from './unit-file.js';

/** Generous on purpose: 4 MiB is more than the entire environment that Linux passes to a program. */
const fileBytesMax = 4 * 1024 * 1024;

/**
 * Reads a file, and throws UnitError E_UNIT_FILE if it exceeds the size limit. System errors are
 * passed through. `path` is the name to show in errors.
 */
export function readFileWithLimit(hostPath: string, path: string): Buffer {
  try {
    return readLimitedSync(hostPath, fileBytesMax);
  } catch (cause) {
    if (!(cause instanceof TooLargeError)) throw cause;
    throw new UnitError('E_UNIT_FILE', `${path}: ${cause.message}`, { cause });
  }
}
