// Implements `corral cp`. The destination path follows the rules of cp(1) and `docker cp`.
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { ClusterError } from '@corral/kit';
import type { FileSide } from './access.js';
import { mapArchive } from './tar-entries.js';

export type Place = {
  readonly side: FileSide;
  /** An absolute path. A trailing `/.` means the contents of the directory. */
  readonly path: string;
};

/**
 * Copies a file, a symlink (without following it) or a directory. If the target is an existing
 * directory, the source is copied into it under its own name, and `SRC/.` copies the contents of
 * SRC. Otherwise the target is the name of the copy. Throws ClusterError E_FAILED.
 */
export async function copyFiles(from: Place, to: Place): Promise<void> {
  const archive = await archiveFor(from, to);
  await archive.target.side.unpack(archive.target.path, archive.stream);
}

/**
 * Returns a tar archive of the source under its own name, or of the contents of SRC for `SRC/.`.
 * Throws ClusterError.
 */
export async function packFiles(from: Place): Promise<Readable> {
  const { folder, name } = await inspect(from);
  return from.side.pack(folder, name);
}

/** Extracts a tar archive into an existing directory. Throws ClusterError E_FAILED. */
export async function unpackFiles(archive: Readable, to: Place): Promise<void> {
  if ((await to.side.kindOf(to.path, { follow: true })) !== 'folder') {
    throw failed(
      `${nameOf(to)} is not a directory: an archive can only be extracted into a directory`,
    );
  }
  await to.side.unpack(to.path, archive);
}

async function archiveFor(
  from: Place,
  to: Place,
): Promise<{ readonly target: Place; readonly stream: Readable }> {
  const { folder, name: own, isFolder } = await inspect(from);
  const there = await to.side.kindOf(to.path, { follow: true });
  if (there === 'folder') return { target: to, stream: await from.side.pack(folder, own) };
  if (there !== undefined && isFolder) {
    throw failed(
      `${nameOf(to)} is not a directory: cannot overwrite it with the directory ${nameOf(from)}`,
    );
  }
  const parent = { side: to.side, path: posix.dirname(withoutEnd(to.path)) };
  if ((await parent.side.kindOf(parent.path, { follow: true })) !== 'folder') {
    throw failed(`no such directory: ${nameOf(parent)}`);
  }
  if (isFolder) {
    return { target: to, stream: await from.side.pack(posix.join(folder, own), '.') };
  }
  if (to.path.endsWith('/')) throw failed(`no such directory: ${nameOf(to)}`);
  const stream = await from.side.pack(folder, own);
  const name = posix.basename(to.path);
  return { target: parent, stream: mapArchive(stream, (header) => ({ ...header, name })) };
}

/** Returns the directory to run tar in, and the name to archive there. */
async function inspect(
  from: Place,
): Promise<{ readonly folder: string; readonly name: string; readonly isFolder: boolean }> {
  const path = withoutEnd(from.path);
  // A trailing slash requires a directory, and follows a symlink to one.
  const follow = /\/\.?$/.test(from.path);
  const kind = await from.side.kindOf(path, { follow });
  if (kind === undefined) throw failed(`no such file or directory: ${nameOf(from)}`);
  if (follow && kind !== 'folder') throw failed(`${nameOf({ ...from, path })} is not a directory`);
  const isContent = path === '/' || from.path.endsWith('/.');
  return isContent
    ? { folder: path, name: '.', isFolder: true }
    : { folder: posix.dirname(path), name: posix.basename(path), isFolder: kind === 'folder' };
}

/** Normalizes a path and removes a trailing `/` or `/.`. */
function withoutEnd(path: string): string {
  const normal = posix.normalize(path.replace(/\/\.$/, '/')).replace(/\/+$/, '');
  return normal === '' ? '/' : normal;
}

function nameOf({ side, path }: Place): string {
  return `${side.prefix}${path}`;
}

function failed(message: string): ClusterError {
  return new ClusterError('E_FAILED', message);
}
