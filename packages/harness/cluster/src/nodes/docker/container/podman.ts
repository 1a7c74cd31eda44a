// Handles the differences between Podman's Docker-compatible API and Docker's.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { seccompProfile } from './node-container.js';

/**
 * Adapts a node's container options to Podman, which differs from Docker in two ways. It reads
 * the seccomp profile from a file, and it does not label the volumes that it creates implicitly.
 */
export async function adaptForPodman(
  engine: Pick<Engine, 'docker'>,
  options: Docker.ContainerCreateOptions,
  { clusterDir }: { readonly clusterDir: string },
): Promise<Docker.ContainerCreateOptions> {
  const { HostConfig: config = {} } = options;
  await createPodmanVolumes(engine, options);
  const profilePath = join(clusterDir, 'system-calls.json');
  writeFileSync(profilePath, JSON.stringify(seccompProfile));
  const securityOptions = (config.SecurityOpt as readonly string[] | undefined) ?? [];
  return {
    ...options,
    HostConfig: {
      ...config,
      SecurityOpt: securityOptions.map((option) =>
        option.startsWith('seccomp=') ? `seccomp=${profilePath}` : option,
      ),
    },
  };
}

/** Creates a container's volumes in advance, so that they have their labels. */
export async function createPodmanVolumes(
  engine: Pick<Engine, 'docker'>,
  { HostConfig: config = {} }: Docker.ContainerCreateOptions,
): Promise<void> {
  for (const { Type: type, Source: name, VolumeOptions: volume } of config.Mounts ?? []) {
    if (type === 'volume') {
      await engine.docker
        .createVolume({ Name: name, Labels: volume?.Labels ?? {} })
        .catch((error: unknown) => {
          // Podman accepts an existing volume, unless another node creates that shared volume at the same time.
          if (!engineErrorMessage(error).includes('volume already exists')) throw error;
        });
    }
  }
}
