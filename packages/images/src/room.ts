// Checks for enough disk space before a build starts, and recognizes a full disk in the output of a
// build that ran out of space anyway.
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { ClusterError } from '@corral/kit';
import type { Engine } from './engine/engine.js';

const mebibyte = 1_048_576;
/** Space for the programs and Node, including the build context that the Docker daemon unpacks first. */
const imageBytes = 400 * mebibyte;
/** Space for a Debian root image with Docker installed. */
const rootBytes = 700 * mebibyte;
const remedies = ['corral image rm --all', 'corral gc'] as const;

/**
 * Throws ClusterError E_DISK_LOW if there is too little space for a build. The disk of a remote
 * Docker daemon cannot be checked.
 */
export async function checkRoom(
  engine: Engine,
  { makesRoot }: { readonly makesRoot: boolean },
): Promise<void> {
  if (makesRoot) requireRoom(tmpdir(), await freeBytes(tmpdir()), rootBytes);
  if (!engine.isLocal) return;
  const { DockerRootDir: folder } = (await engine.docker.info()) as {
    readonly DockerRootDir: string;
  };
  requireRoom(folder, await freeBytes(folder), imageBytes + (makesRoot ? rootBytes : 0));
}

/**
 * Returns an E_DISK_LOW error with cleanup remedies if `output` mentions a full disk, and otherwise
 * E_IMAGE_BUILD with `options` unchanged.
 */
export function buildError(
  message: string,
  said: string,
  options: ConstructorParameters<typeof ClusterError>[2],
): ClusterError {
  const isFull = /no space left on device|ENOSPC/i.test(said);
  if (!isFull) return new ClusterError('E_IMAGE_BUILD', message, options);
  return new ClusterError('E_DISK_LOW', message, { ...options, remedies: [...remedies, 'df -h'] });
}

/** Throws ClusterError E_DISK_LOW if the free space is known and too small. Exported for tests. */
export function requireRoom(folder: string, free: number | undefined, wanted: number): void {
  if (free === undefined || free >= wanted) return;
  const [have, need] = [free, wanted].map((bytes) => Math.round(bytes / mebibyte));
  throw new ClusterError(
    'E_DISK_LOW',
    `only ${have} MiB free in the directory where images are built (${folder}), ${need} MiB required`,
    { remedies: [...remedies, `df -h ${folder}`] },
  );
}

/**
 * Returns `undefined` if the free space is unknown, for example because only the Docker daemon may
 * access its directory.
 */
async function freeBytes(folder: string): Promise<number | undefined> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize;
  } catch {
    return undefined;
  }
}
