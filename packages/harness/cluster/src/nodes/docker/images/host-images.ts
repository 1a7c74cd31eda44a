// Looks up the user's images in the host's Docker. Never pulls one.
import { engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import type { ImageRule } from '../../../model/plan/cluster-plan.js';

/** Throws ClusterError unless every image can be copied to nodes. */
export async function requireHostImages(
  engine: Engine,
  rules: readonly ImageRule[],
): Promise<void> {
  for (const { image } of rules) {
    const id = await findHostImageId(engine, image);
    if (id === undefined) throw missingImageError(engine, image);
    // `docker load` restores no registry digest, and an ID may differ between engines.
    const isId = /^(sha256:)?[0-9a-f]{12,}$/.test(image) && id.includes(image);
    if (isId || image.includes('@')) {
      const message = `cannot load ${image}: nodes find an image by its tag, not by its ID or digest`;
      throw new ClusterError('E_CONFIG', message, {
        remedies: [`give it a tag, and load that: docker tag ${image} NAME:TAG`],
      });
    }
  }
}

export async function findHostImageId(engine: Engine, image: string): Promise<string | undefined> {
  try {
    return (await engine.docker.getImage(image).inspect()).Id;
  } catch (error) {
    if (engineStatusCode(error) === 404) return undefined;
    const message = `cannot look up the image ${image}: ${engineErrorMessage(error)}`;
    throw new ClusterError('E_FAILED', message, { cause: error });
  }
}

export function missingImageError(engine: Engine, image: string): ClusterError {
  return new ClusterError(
    'E_IMAGE_MISSING',
    `cannot load ${image}: the Docker daemon at ${engine.address} has no such image`,
    { remedies: [`run "docker build -t ${image} ." or "docker pull ${image}" first`] },
  );
}
