// File helpers for the data sources.
import { statSync } from 'node:fs';
import { TooLargeError, readLimitedSync, systemErrorCode } from '@corral/kit';
import { CloudinitError } from '../read/errors.js';
import { limits } from '../read/limits.js';

/** Reads a file. Throws a CloudinitError (E_USER_DATA) if it exceeds `bytesMax`. System errors are rethrown. */
export function readSourceFile(path: string, bytesMax: number): Buffer {
  try {
    return readLimitedSync(path, bytesMax);
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    throw new CloudinitError('E_USER_DATA', `${path}: ${error.message}`, { cause: error });
  }
}

export function readFileIfExists(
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

/**
 * Implements `DataSource.checkAvailability` for a path. An inaccessible path counts as available,
 * so that reading it reports the real error.
 */
export function checkPathAvailability(path: string): string | undefined {
  try {
    const exists = statSync(path, { throwIfNoEntry: false }) !== undefined;
    return exists ? undefined : `${path} does not exist`;
  } catch {
    return undefined;
  }
}
