// Checks the free disk space before a build, and recognizes a full disk in the output of a failed one.
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { ClusterError } from '@corral/kit';
import type { Engine } from './engine/engine.js';
import { readEngineInfo, runsInVm, usesContainerdStore } from './engine/engine-info.js';

const mebibyte = 1_048_576;
/** Space for Corral's programs and Node, including the unpacked build context. */
const imageBytes = 400 * mebibyte;
/** Space for the root image, a Debian system with Docker installed. */
const rootBytes = 700 * mebibyte;
const cleanupRemedies = ['corral image rm --all', 'corral gc'] as const;

/**
 * Throws ClusterError E_DISK_LOW if there is too little space for a build. The disk of a remote
 * Docker daemon, or of one in a virtual machine, cannot be checked.
 */
export async function checkDiskSpace(
  engine: Engine,
  { buildsRoot }: { readonly buildsRoot: boolean },
): Promise<void> {
  if (buildsRoot) requireFreeSpace(tmpdir(), await freeBytes(tmpdir()), rootBytes);
  if (!engine.isLocal) return;
  const info = await readEngineInfo(engine);
  if (runsInVm(info)) return;
  const { DockerRootDir: dir } = info;
  const copies = usesContainerdStore(info) ? 2 : 1;
  requireFreeSpace(dir, await freeBytes(dir), copies * (imageBytes + (buildsRoot ? rootBytes : 0)));
}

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
 * Returns the free space on the file system of `dir`. Returns `undefined` on failure, such as when only the
 * Docker daemon may access `dir`.
 */
async function freeBytes(dir: string): Promise<number | undefined> {
  const stats = await statfs(dir).catch(() => undefined);
  return stats && stats.bavail * stats.bsize;
}
