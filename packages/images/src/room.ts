// Whether there is room for an image: asked before anything is made, and heard in what those say who
// ran out of it all the same.
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { ClusterError } from '@corral/kit';
import type { Engine } from './engine/engine.js';

const mebibyte = 1_048_576;
/** Programs and Node, with the context that the engine unpacks first. */
const imageBytes = 400 * mebibyte;
/** A Debian with an engine in it. */
const rootBytes = 700 * mebibyte;
const remedies = ['corral image rm --all', 'corral gc'] as const;

/** Throws ClusterError E_DISK_LOW. Of an engine on another machine nothing is known. */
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

/** E_DISK_LOW where what was `output` tells of a full disk, else E_IMAGE_BUILD as it is given. */
export function buildError(
  message: string,
  said: string,
  options: ConstructorParameters<typeof ClusterError>[2],
): ClusterError {
  const isFull = /no space left on device|ENOSPC/i.test(said);
  if (!isFull) return new ClusterError('E_IMAGE_BUILD', message, options);
  return new ClusterError('E_DISK_LOW', message, { ...options, remedies: [...remedies, 'df -h'] });
}

/** Exported for its test. */
export function requireRoom(folder: string, free: number | undefined, wanted: number): void {
  if (free === undefined || free >= wanted) return;
  const [have, need] = [free, wanted].map((bytes) => Math.round(bytes / mebibyte));
  throw new ClusterError(
    'E_DISK_LOW',
    `only ${have} MiB free in the directory where images are built (${folder}), ${need} MiB required`,
    { remedies: [...remedies, `df -h ${folder}`] },
  );
}

/** Undefined where it cannot be known: the engine may keep its folder to itself. */
async function freeBytes(folder: string): Promise<number | undefined> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize;
  } catch {
    return undefined;
  }
}
