// Checks for enough disk space before a build starts, and recognizes a full disk in the output of a
// build that ran out of space anyway.
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { ClusterError } from '@corral/kit';
import type { Engine } from './engine/engine.js';

const mebibyte = 1_048_576;
/**
 * The disk space needed for Corral's programs and Node, including the build context, which the
 * Docker daemon unpacks first.
 */
const imageBytes = 400 * mebibyte;
/** The disk space needed for the root image, a Debian system with Docker installed. */
const rootBytes = 700 * mebibyte;
const cleanupRemedies = ['corral image rm --all', 'corral gc'] as const;

/**
 * Throws ClusterError E_DISK_LOW if there is too little space for a build. The disk of a remote
 * Docker daemon cannot be checked.
 */
export async function checkDiskSpace(
  engine: Engine,
  { buildsRoot }: { readonly buildsRoot: boolean },
): Promise<void> {
  if (buildsRoot) requireFreeSpace(tmpdir(), await freeBytes(tmpdir()), rootBytes);
  if (!engine.isLocal) return;
  const { DockerRootDir: dir } = (await engine.docker.info()) as {
    readonly DockerRootDir: string;
  };
  requireFreeSpace(dir, await freeBytes(dir), imageBytes + (buildsRoot ? rootBytes : 0));
}

/**
 * Creates the error for a failed build step. It is E_DISK_LOW, with cleanup remedies, if `output`
 * mentions a full disk, and E_IMAGE_BUILD otherwise.
 */
export function createBuildError(
  message: string,
  output: string,
  options: ConstructorParameters<typeof ClusterError>[2],
): ClusterError {
  const isDiskFull = /no space left on device|ENOSPC/i.test(output);
  if (!isDiskFull) return new ClusterError('E_IMAGE_BUILD', message, options);
  return new ClusterError('E_DISK_LOW', message, {
    ...options,
    remedies: [...cleanupRemedies, 'df -h'],
  });
}

/** Throws ClusterError E_DISK_LOW if the free space is known and too small. Exported for tests. */
export function requireFreeSpace(
  dir: string,
  availableBytes: number | undefined,
  requiredBytes: number,
): void {
  if (availableBytes === undefined || availableBytes >= requiredBytes) return;
  const [availableMiB, requiredMiB] = [availableBytes, requiredBytes].map((bytes) =>
    Math.round(bytes / mebibyte),
  );
  throw new ClusterError(
    'E_DISK_LOW',
    `only ${availableMiB} MiB free in the directory where images are built (${dir}), ${requiredMiB} MiB required`,
    { remedies: [...cleanupRemedies, `df -h ${dir}`] },
  );
}

/**
 * Returns `undefined` if the free space is unknown, for example because only the Docker daemon may
 * access its directory.
 */
async function freeBytes(dir: string): Promise<number | undefined> {
  try {
    const { bavail, bsize } = await statfs(dir);
    return bavail * bsize;
  } catch {
    return undefined;
  }
}
