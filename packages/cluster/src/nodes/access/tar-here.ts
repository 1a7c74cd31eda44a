// Packs and unpacks files with the host's tar, either on the host itself or under a node's root
// directory.
import { spawn } from 'node:child_process';
import { lstatSync, mkdirSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import type { Readable } from 'node:stream';
import { dirname, join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ClusterError } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { FileKind, FileSide } from './access.js';
import { leadsOut } from '../process/environment/node-paths.js';
import { programError } from './run-here.js';
import { watchArchive } from './tar-entries.js';

/**
 * tar's exit code if a file changed while it was being read. The archive is still complete.
 * (tar(1), exit status)
 */
const changedMeanwhile = 1;

/**
 * Returns access to the files under `root`. Symlinks are resolved as they would be on the node, so
 * no path escapes `root`.
 */
export function filesBelow(root: string, prefix: string): FileSide {
  const place = (path: string, followLast: boolean): string =>
    resolveInRoot(root, path, { followLast });
  return {
    prefix,
    kindOf: (path, { follow }) => Promise.resolve(kindOf(place(path, follow))),
    pack: (folder, name) =>
      Promise.resolve(packed(place(folder, true), name, `${prefix}${folder}`)),
    unpack: async (folder, archive) => {
      const target = place(folder, true);
      mkdirSync(target, { recursive: true });
      const stays = root === '/' ? archive : checked(archive, root, target, prefix);
      await unpack(target, stays, `${prefix}${folder}`);
    },
  };
}

/** The GNU tar command that writes an archive to stdout. */
export const packWords = (folder: string, name: string): readonly string[] => [
  'tar',
  '-C',
  folder,
  '-cf',
  '-',
  '--',
  name,
];
/** The GNU tar command that extracts an archive from stdin. It preserves the metadata of existing directories. */
export const unpackWords = (folder: string): readonly string[] => [
  'tar',
  '-C',
  folder,
  '--no-same-owner',
  '--no-overwrite-dir',
  '-xpf',
  '-',
];

/** Converts tar's exit code and stderr to an error. Returns undefined if tar succeeded. */
export function tarFailure(
  exitCode: number,
  said: string,
  what: string,
  direction: 'pack' | 'unpack',
): ClusterError | undefined {
  if (exitCode === 0 || (direction === 'pack' && exitCode === changedMeanwhile)) return undefined;
  const line = said.trim().split('\n')[0] ?? '';
  const why = line === '' ? `tar exited with ${exitCode}` : line;
  const verb = direction === 'pack' ? 'read' : 'write';
  return new ClusterError('E_FAILED', `cannot ${verb} ${what}: ${why}`);
}

function kindOf(place: string): FileKind | undefined {
  const stats = lstatSync(place, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  if (stats.isSymbolicLink()) return 'link';
  if (stats.isDirectory()) return 'folder';
  return stats.isFile() ? 'file' : 'other';
}

function packed(folder: string, name: string, what: string): Readable {
  const out = new PassThrough();
  const [file = '', ...words] = packWords(folder, name);
  const child = spawn(file, words, { stdio: ['ignore', 'pipe', 'pipe'] });
  let said = '';
  child.stderr.on('data', (data: Buffer) => (said += data.toString()));
  child.stdout.pipe(out, { end: false });
  child.once('error', (error) => out.destroy(programError('tar', 'on this machine', error)));
  child.once('close', (code) => {
    const failure = tarFailure(code ?? 128, said, what, 'pack');
    if (failure === undefined) out.end();
    else out.destroy(failure);
  });
  // Kill tar if the consumer stops reading.
  out.once('close', () => child.kill());
  return out;
}

/**
 * Passes the archive through, but fails at an entry that tar would write outside `root` through an
 * existing symlink.
 */
function checked(archive: Readable, root: string, folder: string, prefix: string): Readable {
  /** Symlinks that tar will replace with a directory from the archive. */
  const replaced: string[] = [];
  const isLink = (path: string): boolean =>
    lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return watchArchive(archive, (header) => {
    const path = join(folder, header.name, '.');
    if (replaced.some((one) => path.startsWith(`${one}/`))) return;
    for (let parent = dirname(path); parent.length > folder.length; parent = dirname(parent)) {
      if (!isLink(parent) || !leadsOut(root, parent)) continue;
      const link = `${prefix}/${relative(root, parent)}`;
      const message = `cannot write ${prefix}/${relative(root, path)}: ${link} is a symlink that points outside the node`;
      throw new ClusterError('E_FAILED', message);
    }
    if (header.type === 'directory' && isLink(path)) replaced.push(path);
  });
}

async function unpack(folder: string, archive: Readable, what: string): Promise<void> {
  const [file = '', ...words] = unpackWords(folder);
  const child = spawn(file, words, { stdio: ['pipe', 'ignore', 'pipe'] });
  let said = '';
  child.stderr.on('data', (data: Buffer) => (said += data.toString()));
  const ended = new Promise<number>((resolve, reject) => {
    child.once('error', (error) => reject(programError('tar', 'on this machine', error)));
    child.once('close', (code) => resolve(code ?? 128));
  });
  const fed = pipeline(archive, child.stdin).then(
    () => undefined,
    (error: unknown) => error,
  );
  const [exitCode, broken] = await Promise.all([ended, fed]);
  // Prefer the error of a failed input archive. If the write failed because tar closed its stdin
  // early, tar's own message is more useful.
  if (broken instanceof ClusterError) throw broken;
  const failure = tarFailure(exitCode, said, what, 'unpack');
  if (failure !== undefined) throw failure;
}
