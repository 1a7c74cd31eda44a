// Reads the files of the user's project, and those that its test runner writes, up to a size limit.
import { ClusterError, TooLargeError, readLimitedSync } from '@corral/kit';

const projectFileBytesMax = 64 * 1024 * 1024;
/** Maven's debug log of a large build has tens of megabytes. */
export const outputBytesMax = 256 * 1024 * 1024;

/** Reads a manifest, a source file or a class file. Throws ClusterError E_FAILED above the limit, or the system's error. */
export function readProjectFile(path: string): Buffer {
  return read(path, projectFileBytesMax);
}

/** Reads a runner's stdout or report. Throws as `readProjectFile` does. */
export function readOutput(path: string): string {
  return read(path, outputBytesMax).toString();
}

/** Keeps a `catch` that tolerates a missing or incomplete file from hiding an oversized one. */
export function rethrowIfTooLarge(error: unknown): void {
  if (error instanceof ClusterError && error.cause instanceof TooLargeError) throw error;
}

function read(path: string, bytesMax: number): Buffer {
  try {
    return readLimitedSync(path, bytesMax);
  } catch (cause) {
    if (!(cause instanceof TooLargeError)) throw cause;
    throw new ClusterError('E_FAILED', `cannot read ${path}: ${cause.message}`, {
      cause,
      remedies: ['make the file smaller, or use --list, with which Corral does not read it'],
    });
  }
}
