// Resolves paths inside a directory that acts as a root file system. Symbolic links are resolved as
// under chroot(2), so no path or link can escape the directory.
import { lstatSync, readlinkSync } from 'node:fs';
import { posix, resolve } from 'node:path';

/** The programs in a root see the host's `source` at `path`. The host sees an empty mount point. */
export type BindMount = {
  readonly source: string;
  readonly path: string;
  readonly isWritable: boolean;
};

type ResolveOptions = {
  readonly followLast?: boolean;
  /** A path in one of these mounts resolves to its source, outside the root. Never delete such a path. */
  readonly mounts?: readonly BindMount[] | undefined;
};

const linksMax = 40;

/**
 * Returns the host path of `path` inside `root`. `..` is normalized first and cannot climb above
 * the root. Symbolic links stay inside the root, and absolute ones start from it. A link in the
 * last component is followed unless `followLast` is false. Throws if there are too many links.
 * (path_resolution(7))
 */
export function resolveInRoot(
  root: string,
  path: string,
  { followLast = true, mounts = [] }: ResolveOptions = {},
): string {
  const base = resolve(root);
  const toHostPath = (parts: readonly string[]): string => {
    const inside = `/${parts.join('/')}`;
    const mount = mounts.find((candidate) => `${inside}/`.startsWith(`${candidate.path}/`));
    if (mount !== undefined) return mount.source + inside.slice(mount.path.length);
    // `join` would normalize the whole path again for each component, which costs more than its lstat.
    return parts.length === 0 ? base : base === '/' ? inside : base + inside;
  };
  const pending = splitPath(posix.normalize(`/${path}`));
  let resolved: string[] = [];
  let linkCount = 0;
  while (pending.length > 0) {
    const part = pending.shift() ?? '';
    if (part === '..') {
      resolved.pop();
      continue;
    }
    const hostPath = toHostPath([...resolved, part]);
    const link = pending.length > 0 || followLast ? readLinkTarget(hostPath) : undefined;
    if (link === undefined) {
      resolved.push(part);
      continue;
    }
    linkCount += 1;
    if (linkCount > linksMax) throw new Error(`${path}: more than ${linksMax} symbolic links`);
    if (link.startsWith('/')) resolved = [];
    pending.unshift(...splitPath(link));
  }
  return toHostPath(resolved);
}

/** Whether anything exists at `path`, even a dangling symbolic link. */
export function pathExists(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    return false;
  }
}

/**
 * Whether `name` is a valid single file name. It must be 1 to 255 characters long, not be "." or
 * "..", and contain no slash or NUL.
 */
export function isFileName(name: string): boolean {
  return name !== '' && name !== '.' && name !== '..' && !/[/\0]/.test(name) && name.length < 256;
}

function splitPath(path: string): string[] {
  return path.split('/').filter((part) => part !== '' && part !== '.');
}

/** Returns the target of a symbolic link, or undefined if the path is not a link. */
export function readLinkTarget(hostPath: string): string | undefined {
  try {
    // Call lstat first, to avoid an exception for a missing path. Most unit paths do not exist, and
    // creating an error costs more than the system call.
    const stats = lstatSync(hostPath, { throwIfNoEntry: false });
    return stats?.isSymbolicLink() === true ? readlinkSync(hostPath) : undefined;
  } catch {
    return undefined;
  }
}
