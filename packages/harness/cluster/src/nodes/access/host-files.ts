// Packs and unpacks files with the host's tar, either on the host itself or under a node's root
// directory.
import { spawnSync } from 'node:child_process';
import { lstatSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import type { Readable } from 'node:stream';
import { dirname, join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ClusterError, makeDirs, startProcess } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { FileKind, FileAccess } from './access.js';
import { rethrowSpawnError } from './run-on-host.js';
import { inspectArchive } from './tar-transform.js';

/**
 * GNU tar's exit code if a file changed while it was being read. The archive is still complete.
 * (tar(1), exit status)
 */
const fileChangedExitCode = 1;

/**
 * Gives access to the files below the host directory `root`. Symlinks are resolved as they would be on the
 * node, so no path escapes `root`.
 */
export function createFileAccess(root: string, prefix: string): FileAccess {
  const resolvePath = (path: string, followLast: boolean): string =>
    resolveInRoot(root, path, { followLast });
  return {
    prefix,
    kindOf: (path, { follow }) => Promise.resolve(readFileKind(resolvePath(path, follow))),
    pack: (dir, name) =>
      Promise.resolve(runTarPack(resolvePath(dir, true), name, `${prefix}${dir}`)),
    unpack: async (dir, archive) => {
      const target = resolvePath(dir, true);
      makeDirs(target);
      const safeArchive =
        root === '/' ? archive : rejectEscapingEntries(archive, root, target, prefix);
      await runTarUnpack(target, safeArchive, `${prefix}${dir}`);
    },
  };
}

export const tarPackCommand = (dir: string, name: string): readonly string[] => [
  'tar',
  '-C',
  dir,
  '-cf',
  '-',
  '--',
  name,
];
/** Returns the GNU tar command that extracts stdin into `dir`. Existing directories keep their metadata. */
export const tarUnpackCommand = (dir: string): readonly string[] => [
  'tar',
  '-C',
  dir,
  '--no-same-owner',
  '--no-overwrite-dir',
  '-xpf',
  '-',
];

/**
 * The equivalent of `tarPackCommand` for bsdtar, the tar of macOS. Without the two `--no-` flags, bsdtar
 * would archive extended attributes, and add a `._NAME` entry for each file that has them. A name such as
 * `@FILE` or `-C` gets the prefix `./`, because bsdtar reads it as an instruction even after `--`.
 */
const bsdPackCommand = (dir: string, name: string): readonly string[] => [
  'tar',
  '-C',
  dir,
  '--no-xattrs',
  '--no-mac-metadata',
  '-cf',
  '-',
  name.replace(/^[@-]/, './$&'),
];
/**
 * The equivalent of `tarUnpackCommand` for bsdtar, which lacks `--no-overwrite-dir`. bsdtar keeps the modes
 * of existing directories only with `--no-same-permissions`, which makes it apply the umask.
 */
const bsdUnpackCommand = (dir: string): readonly string[] => [
  'tar',
  '-C',
  dir,
  '--no-same-owner',
  '--no-same-permissions',
  '-xf',
  '-',
];

/** Whether the host resolves the symlink to a different file than the node would. */
export function escapesRoot(root: string, link: string): boolean {
  const target = resolveInRoot(root, `/${relative(root, link)}`);
  return resolveInRoot('/', link) !== resolveInRoot('/', target);
}

/** Whether the host's `tar` is bsdtar. Checks `tar --version`, because a Mac may have GNU tar first on its PATH. */
function isBsdTar(): boolean {
  if (process.platform === 'linux') return false;
  const { status, stdout } = spawnSync('tar', ['--version'], { encoding: 'utf8' });
  return status === 0 && stdout.startsWith('bsdtar');
}

/** Converts tar's exit code and stderr to an error. Returns undefined if tar succeeded. */
export function toTarError(
  exitCode: number,
  stderr: string,
  displayPath: string,
  direction: 'pack' | 'unpack',
  isBsd = false,
): ClusterError | undefined {
  if (exitCode === 0 || (direction === 'pack' && !isBsd && exitCode === fileChangedExitCode))
    return undefined;
  const line = stderr.trim().split('\n')[0] ?? '';
  const reason = line === '' ? `tar exited with ${exitCode}` : line;
  const verb = direction === 'pack' ? 'read' : 'write';
  return new ClusterError('E_FAILED', `cannot ${verb} ${displayPath}: ${reason}`);
}

function readFileKind(path: string): FileKind | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  if (stats.isSymbolicLink()) return 'link';
  if (stats.isDirectory()) return 'folder';
  return stats.isFile() ? 'file' : 'other';
}

function runTarPack(dir: string, name: string, displayPath: string): Readable {
  const isBsd = isBsdTar();
  const out = new PassThrough();
  const command = (isBsd ? bsdPackCommand : tarPackCommand)(dir, name);
  const { child, exited } = startProcess(command, { stdio: ['ignore', 'pipe', 'pipe'] });
  let stderr = '';
  child.stderr.on('data', (data: Buffer) => (stderr += data.toString()));
  child.stdout.pipe(out, { end: false });
  exited.catch(rethrowSpawnError(command)).then(
    ({ code }) => {
      const tarError = toTarError(code ?? 128, stderr, displayPath, 'pack', isBsd);
      return tarError === undefined ? out.end() : out.destroy(tarError);
    },
    (error: unknown) => out.destroy(error as Error),
  );
  out.once('close', () => child.kill());
  return out;
}

/**
 * Passes the archive through, but fails at an entry that tar would write outside `root` through an
 * existing symlink.
 */
function rejectEscapingEntries(
  archive: Readable,
  root: string,
  dir: string,
  prefix: string,
): Readable {
  /** Symlinks that tar will replace with a directory from the archive. */
  const replacedLinks: string[] = [];
  const isLink = (path: string): boolean =>
    lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return inspectArchive(archive, (header) => {
    const path = join(dir, header.name, '.');
    if (replacedLinks.some((replacedLink) => path.startsWith(`${replacedLink}/`))) return;
    for (let parent = dirname(path); parent.length > dir.length; parent = dirname(parent)) {
      if (!isLink(parent) || !escapesRoot(root, parent)) continue;
      const link = `${prefix}/${relative(root, parent)}`;
      const message = `cannot write ${prefix}/${relative(root, path)}: ${link} is a symlink that points outside the node`;
      throw new ClusterError('E_FAILED', message);
    }
    if (header.type === 'directory' && isLink(path)) replacedLinks.push(path);
  });
}

async function runTarUnpack(dir: string, archive: Readable, displayPath: string): Promise<void> {
  const command = (isBsdTar() ? bsdUnpackCommand : tarUnpackCommand)(dir);
  const { child, exited } = startProcess(command, { stdio: ['pipe', 'ignore', 'pipe'] });
  let stderr = '';
  child.stderr.on('data', (data: Buffer) => (stderr += data.toString()));
  const inputSent = pipeline(archive, child.stdin).then(
    () => undefined,
    (error: unknown) => error,
  );
  const [{ code }, inputError] = await Promise.all([
    exited.catch(rethrowSpawnError(command)),
    inputSent,
  ]);
  // If the input archive failed, report that error. Any other pipeline error means that tar closed
  // its stdin early, and then tar's own message is more useful.
  if (inputError instanceof ClusterError) throw inputError;
  const tarError = toTarError(code ?? 128, stderr, displayPath, 'unpack');
  if (tarError !== undefined) throw tarError;
}
