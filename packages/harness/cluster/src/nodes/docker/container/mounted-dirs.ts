// The two host directories that are mounted into a container: one for development code, and one for
// its initial files. If the Docker daemon runs in a virtual machine, they are copied instead. Such a
// daemon sees only some of the host's directories, and may see a change late.
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirs } from '@corral/kit';
import type Docker from 'dockerode';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { replaceDirectory } from '../archive/upload.js';
import { createTar } from '../archive/tar.js';
import type { ArchiveFile } from '../archive/tar.js';

export const mountPoints = { dev: '/usr/lib/corral/dev', initialFiles: '/usr/lib/corral/given' };

export class MountedDirs {
  /** The host directory for development code, which is built from a working tree. */
  readonly dev: string;
  /** Holds `files.tar`, which the container extracts at its first start (see `take-given` in docker/node). */
  readonly #initialFilesDir: string;
  readonly #isCopied: boolean;

  constructor(dir: string, { isEngineInVm = false }: Pick<ClusterPlan, 'isEngineInVm'> = {}) {
    this.#isCopied = isEngineInVm;
    this.dev = join(dir, 'dev');
    this.#initialFilesDir = join(dir, 'given');
  }

  get mounts(): Docker.MountConfig {
    if (this.#isCopied) return [];
    return [
      readOnlyMount(this.dev, mountPoints.dev),
      readOnlyMount(this.#initialFilesDir, mountPoints.initialFiles),
    ];
  }

  /**
   * Creates both directories on the host. Docker refuses to start a container if its mount sources are
   * missing, for example because the cluster's directory was lost.
   */
  create(): void {
    for (const path of [this.dev, this.#initialFilesDir]) {
      makeDirs(path);
      // Make the directory readable for everyone, because programs on the node may run as other users.
      chmodSync(path, 0o755);
    }
  }

  /** Copies both directories into a new container. Does nothing if the directories are mounted. */
  async syncAll(container: Docker.Container): Promise<void> {
    if (this.#isCopied)
      await replaceDirectory(container, this.#initialFilesDir, mountPoints.initialFiles);
    await this.syncDev(container);
  }

  /**
   * Copies the development code into the container. Call this whenever the code may have changed. Does
   * nothing if the directory is mounted.
   */
  async syncDev(container: Docker.Container): Promise<void> {
    if (!this.#isCopied) return;
    this.create();
    await replaceDirectory(container, this.dev, mountPoints.dev);
  }

  async writeInitialFiles(files: readonly ArchiveFile[]): Promise<void> {
    writeFileSync(join(this.#initialFilesDir, 'files.tar'), await createTar(files), {
      mode: 0o644,
    });
  }
}

export function readOnlyMount(source: string, target: string): Docker.MountConfig[number] {
  return { Type: 'bind', Source: source, Target: target, ReadOnly: true };
}
