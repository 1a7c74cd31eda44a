// Implements `corral cp`. The destination path follows the rules of cp(1) and `docker cp`.
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { ClusterError } from '@corral/kit';
import type { FileAccess } from './access.js';
import { mapArchive } from './tar-transform.js';

type FileLocation = {
  /** The file system that contains `path`: a node's or the host's. */
  readonly side: FileAccess;
  /** An absolute path. A trailing `/.` means the contents of the directory. */
  readonly path: string;
};

/**
 * Copies a file, a symlink (without following it) or a directory. If the target is an existing
 * directory, the source is copied into it under its own name, and `SRC/.` copies the contents of
 * SRC. Otherwise the target is the name of the copy. Throws ClusterError E_FAILED.
 */
export async function copyFiles(from: FileLocation, to: FileLocation): Promise<void> {
  const archive = await prepareCopy(from, to);
  await archive.target.side.unpack(archive.target.path, archive.stream);
}

/**
 * Returns a tar archive of the source under its own name, or of the contents of SRC for `SRC/.`.
 * Throws ClusterError.
 */
export async function packFiles(from: FileLocation): Promise<Readable> {
  const { dir, name } = await resolveSource(from);
  return from.side.pack(dir, name);
}

/** Extracts a tar archive into an existing directory. Throws ClusterError E_FAILED. */
export async function unpackFiles(archive: Readable, to: FileLocation): Promise<void> {
  if ((await to.side.kindOf(to.path, { follow: true })) !== 'folder') {
    throw copyError(
      `${formatLocation(to)} is not a directory: an archive can only be extracted into a directory`,
    );
  }
  await to.side.unpack(to.path, archive);
}

async function prepareCopy(
  from: FileLocation,
  to: FileLocation,
): Promise<{ readonly target: FileLocation; readonly stream: Readable }> {
  const { dir, name: sourceName, isDirectory } = await resolveSource(from);
  const targetKind = await to.side.kindOf(to.path, { follow: true });
  if (targetKind === 'folder') return { target: to, stream: await from.side.pack(dir, sourceName) };
  if (targetKind !== undefined && isDirectory) {
    throw copyError(
      `${formatLocation(to)} is not a directory: cannot overwrite it with the directory ${formatLocation(from)}`,
    );
  }
  const parent = { side: to.side, path: posix.dirname(trimDirectorySuffix(to.path)) };
  if ((await parent.side.kindOf(parent.path, { follow: true })) !== 'folder') {
    throw copyError(`no such directory: ${formatLocation(parent)}`);
  }
  if (isDirectory) {
    return { target: to, stream: await from.side.pack(posix.join(dir, sourceName), '.') };
  }
  if (to.path.endsWith('/')) throw copyError(`no such directory: ${formatLocation(to)}`);
  const stream = await from.side.pack(dir, sourceName);
  const name = posix.basename(to.path);
  return { target: parent, stream: mapArchive(stream, (header) => ({ ...header, name })) };
}

/** Returns the directory to run tar in, and the name to archive there. */
async function resolveSource(
  from: FileLocation,
): Promise<{ readonly dir: string; readonly name: string; readonly isDirectory: boolean }> {
  const path = trimDirectorySuffix(from.path);
  // If the path ends in `/` or `/.`, follow a symlink there, and require that it is a directory.
  const follow = /\/\.?$/.test(from.path);
  const kind = await from.side.kindOf(path, { follow });
  if (kind === undefined) throw copyError(`no such file or directory: ${formatLocation(from)}`);
  if (follow && kind !== 'folder')
    throw copyError(`${formatLocation({ ...from, path })} is not a directory`);
  const copiesContents = path === '/' || from.path.endsWith('/.');
  return copiesContents
    ? { dir: path, name: '.', isDirectory: true }
    : { dir: posix.dirname(path), name: posix.basename(path), isDirectory: kind === 'folder' };
}

function trimDirectorySuffix(path: string): string {
  const normalized = posix.normalize(path.replace(/\/\.$/, '/')).replace(/\/+$/, '');
  return normalized === '' ? '/' : normalized;
}

function formatLocation({ side, path }: FileLocation): string {
  return `${side.prefix}${path}`;
}

function copyError(message: string): ClusterError {
  return new ClusterError('E_FAILED', message);
}
