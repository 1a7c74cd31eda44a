// Detects that this process, or the whole system, has run out of file descriptors. That state passes, and says nothing
// about the file, socket or process that an operation was meant to reach.
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { systemErrorCode } from '../errors/errors.js';

/** Also looks at the causes of `error`. */
export function isOutOfDescriptors(error: unknown): boolean {
  if (['EMFILE', 'ENFILE'].includes(systemErrorCode(error) ?? '')) return true;
  return error instanceof Error && isOutOfDescriptors(error.cause);
}

/** Like `tryOrUndefined`, but throws if no descriptor is free. Use it where undefined means that something is gone. */
export function tryUnlessExhausted<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch (error) {
    if (isOutOfDescriptors(error)) throw error;
    return undefined;
  }
}

export function hasFreeDescriptors(count: number): boolean {
  const fds: number[] = [];
  try {
    while (fds.length < count) fds.push(openSync('/dev/null', 'r'));
    return true;
  } catch (error) {
    return !isOutOfDescriptors(error);
  } finally {
    for (const fd of fds) closeSync(fd);
  }
}

/**
 * Returns the result of `spawn`, or throws EMFILE if it lacked descriptors. In that case, Node returns a child without
 * its streams, and later emits an error that would end this process.
 */
export function requireSpawned<T extends ChildProcess>(child: T): T {
  if ((child as Partial<ChildProcess>).stdio !== undefined) return child;
  child.on('error', () => undefined);
  const error = new Error(`EMFILE: too many open files, spawn '${child.spawnfile}'`);
  throw Object.assign(error, { code: 'EMFILE' });
}
