// Checks that a Docker daemon in a virtual machine sees the sources of `--mount`. No API lists the
// directories that the host shares with it, so a short-lived container tries each source.
import { readdirSync } from 'node:fs';
import { posix } from 'node:path';
import { createContainer, engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { tryOrUndefined } from '@corral/kit';
import { mountError } from '../../../model/mounts/mount-error.js';
import type { MountRule } from '../../../model/plan/cluster-plan.js';
import { removeContainer } from '../engine/removal.js';
import { readOnlyMount } from './mounted-dirs.js';

const probePath = '/source';

/** Throws ClusterError E_CONFIG if containers cannot see the source of one of the mounts. */
export async function requireSharedSources(
  engine: Engine,
  mounts: readonly MountRule[],
): Promise<void> {
  const { findNodeImage } = await import('@corral/images');
  const image = await findNodeImage(engine);
  // Skip the check if there is no node image. That can happen in a dry run, which builds none.
  if (image === undefined) return;
  for (const mount of mounts) {
    const problem = await probeSource(engine, image, mount.source).catch(engineErrorMessage);
    if (problem === undefined) continue;
    throw mountError(
      mount,
      `Docker's virtual machine cannot see it (${problem})`,
      'add it to the shared directories (in Docker Desktop: Settings > Resources > File sharing)',
      'use a directory in your home directory, which most engines share',
    );
  }
}

/**
 * Mounts `source` in a temporary container. Returns undefined if the container sees it, and otherwise the
 * problem.
 */
async function probeSource(
  engine: Engine,
  image: string,
  source: string,
): Promise<string | undefined> {
  // Look for an entry inside `source`, because the virtual machine may have a different directory at the same
  // path.
  const [entry = ''] = tryOrUndefined(() => readdirSync(source)) ?? [];
  const container = await createContainer(engine, {
    Image: image,
    Entrypoint: ['stat'],
    Cmd: [posix.join(probePath, entry)],
    HostConfig: { NetworkMode: 'none', Mounts: [readOnlyMount(source, probePath)] },
  });
  try {
    await container.start();
    const { StatusCode: code } = (await container.wait()) as { readonly StatusCode: number };
    return code === 0 ? undefined : 'it has other files at that path';
  } finally {
    await removeContainer(engine, container.id);
  }
}
