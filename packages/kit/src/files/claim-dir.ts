// Reserves an output directory, so that two commands that run at once never write into the same one.
import { readdirSync, rmSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemErrorCode } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { makeDirs } from './make-dirs.js';

/** Disposing of a claim also removes the directories that it has created, if they are still empty. */
export type DirClaim = Disposable & { readonly kind: 'claimed'; readonly dir: string };

/** `reason` completes a sentence that starts with the directory. */
type Rejection = { readonly kind: 'rejected'; readonly reason: string };

const lockName = '.corral-lock';

/** Claims a new or empty directory, whose path must be absolute. Throws a system error if it cannot write there. */
export function claimDir(dir: string): DirClaim | Rejection {
  const topmostCreated = makeDirs(dir);
  const lock = join(dir, lockName);
  const findContent = (): Rejection | undefined => {
    const name = readdirSync(dir).find((entry) => entry !== lockName);
    return name === undefined
      ? undefined
      : { kind: 'rejected', reason: `is not empty (it contains ${name})` };
  };
  const content = findContent();
  if (content !== undefined) return content;
  try {
    writeFileSync(lock, '', { flag: 'wx' });
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') throw error;
    const reason = `is in use by another corral command (if that was killed, delete ${lock})`;
    return { kind: 'rejected', reason };
  }
  const release = (): void => {
    tryOrUndefined(() => rmSync(lock));
    if (topmostCreated !== undefined) removeEmptyDirs(dir, topmostCreated);
  };
  // Another command may have filled and released the directory since the first look.
  const lateContent = findContent();
  if (lateContent !== undefined) release();
  return lateContent ?? { kind: 'claimed', dir, [Symbol.dispose]: release };
}

function removeEmptyDirs(dir: string, top: string): void {
  tryOrUndefined(() => rmdirSync(dir));
  if (dir !== top) removeEmptyDirs(dirname(dir), top);
}
