// Reads the files of the user's project, and those that its test runner writes, up to a size limit.
import { dirname } from 'node:path';
import { ClusterError, TooLargeError, readLimitedSync } from '@corral/kit';

const projectFileBytesMax = 64 * 1024 * 1024;
/** The size limit for a runner's output. It is high because Maven's debug log can have tens of megabytes. */
export const outputBytesMax = 256 * 1024 * 1024;

/**
 * Reads a manifest, a source file or a class file. Throws ClusterError E_FAILED if the file is too large. Other
 * file system errors are thrown unchanged.
 */
export function readProjectFile(path: string): Buffer {
  return read(path, projectFileBytesMax);
}

/** Reads a file with a runner's stdout or report. Throws the same errors as `readProjectFile`. */
export function readOutput(path: string): string {
  return read(path, outputBytesMax).toString();
}

/** Reads the events that a plug-in has appended to a file, one JSON value per line. A missing file has none. */
export function readEvents(path: string): readonly unknown[] {
  try {
    // Drop the text after the last newline, because a running or killed process may leave an incomplete line.
    const lines = readOutput(path).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as unknown);
  } catch (error) {
    rethrowIfTooLarge(error);
    return [];
  }
}

/**
 * Rethrows the error if it is about a file that is too large. Call this in a `catch` that ignores other read
 * errors.
 */
export function rethrowIfTooLarge(error: unknown): void {
  if (error instanceof ClusterError && error.cause instanceof TooLargeError) throw error;
}

/** Returns `dir` and all its parent directories, innermost first. */
export function listAncestors(dir: string): readonly string[] {
  const parent = dirname(dir);
  return parent === dir ? [dir] : [dir, ...listAncestors(parent)];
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
