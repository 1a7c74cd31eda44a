// Lets a shim tell the supervisor why it rejected a call. The shim writes the reason to a file
// named after the calling unit's invocation ID, so that ordinary program output is never mistaken
// for a rejection.
import {
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import type { Mount } from '../../../model/state/mounts.js';
import { ensureDirInRoot, runtimeDir, bindReadWrite } from './mount-points.js';

const dirName = 'refused';
const bytesMax = 400;

/**
 * A shell function for shims that prints a reason, records it for the supervisor, and exits with 1.
 * Calls from outside a unit have no invocation ID, and are not recorded.
 */
export const rejectShellFunction = `refuse() {
  echo "$1" >&2
  { echo "$1" >"${runtimeDir}/${dirName}/$INVOCATION_ID"; } 2>/dev/null
  exit 1
}`;

/**
 * Creates the empty directory in which shims record their rejections, and returns its mount. Every user of
 * the node may write to the directory, but only its owner may list it.
 */
export function prepareRejectionsMount(nodeDir: string): Mount {
  const dir = join(nodeDir, 'inside', dirName);
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { recursive: true });
  chmodSync(dir, 0o1733);
  mkdirSync(join(nodeDir, 'inside', 'own', dirName), { recursive: true });
  return bindReadWrite(dir, join(ensureDirInRoot(join(nodeDir, 'root'), runtimeDir), dirName));
}

/**
 * Reads and deletes the rejection file of a unit's invocation. The file is untrusted, because a unit can put
 * anything there, including a symlink.
 */
export function takeRejection(nodeDir: string, invocationId: string): string | undefined {
  if (invocationId === '') return undefined;
  const path = join(nodeDir, 'inside', dirName, invocationId);
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  const fd = tryOrUndefined(() => openSync(path, flags));
  if (fd === undefined) return undefined;
  try {
    if (!fstatSync(fd).isFile()) return undefined;
    const buffer = Buffer.alloc(bytesMax);
    const text = buffer.toString('utf8', 0, readSync(fd, buffer, 0, bytesMax, 0));
    const line = (text.split('\n')[0] ?? '').replace(/\p{Cc}/gu, '?');
    return line === '' ? undefined : line;
  } finally {
    closeSync(fd);
    rmSync(path, { recursive: true, force: true });
  }
}
