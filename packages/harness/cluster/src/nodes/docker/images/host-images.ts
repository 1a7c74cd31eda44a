// Looks up the user's images in the host's Docker. Never pulls one.
import type Docker from 'dockerode';
import { engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { requestEngine } from '@corral/images/internal';
import { ClusterError } from '@corral/kit';
import type { ImageRule, PlanWarning } from '../../../model/plan/cluster-plan.js';
import type { HostImage } from '../layer-program/protocol.js';

/** Docker 28 and later list the manifests if they use containerd's image store. An attestation has no `ImageData`. */
type IndexedImageInfo = Docker.ImageInspectInfo & {
  readonly Manifests?:
    | readonly {
        readonly ID: string;
        readonly Available: boolean;
        readonly ImageData?: { readonly Platform: { readonly architecture: string } };
      }[]
    | null;
};

/**
 * Returns a warning for each image that is for another architecture. Throws ClusterError unless every
 * image can be copied to nodes.
 */
export async function requireHostImages(
  engine: Engine,
  rules: readonly ImageRule[],
): Promise<readonly PlanWarning[]> {
  const warnings: PlanWarning[] = [];
  for (const image of new Set(rules.map((rule) => rule.image))) {
    const info = await inspectHostImage(engine, image);
    if (info === undefined) throw missingImageError(engine, image);
    const { Id: id, Architecture: imageArch } = info;
    // Reject references by digest or ID, which may not work on a node. `docker load` restores no registry
    // digest, and an image's ID may differ between engines.
    const isId = /^(sha256:)?[0-9a-f]{12,}$/.test(image) && id.includes(image);
    if (isId || image.includes('@')) {
      const message = `cannot load ${image}: nodes find an image by its tag, not by its ID or digest`;
      throw new ClusterError('E_CONFIG', message, {
        remedies: [`give it a tag, and load that: docker tag ${image} NAME:TAG`],
      });
    }
    const { Arch: nodeArch } = await engine.docker.version();
    // Skip the warning if the image reports no architecture, which can happen with containerd's image store.
    if (imageArch && imageArch !== nodeArch) {
      warnings.push({
        text:
          `${image} is for ${imageArch}, but the nodes are ${nodeArch}, so it may fail with ` +
          `"exec format error": build or pull it with --platform linux/${nodeArch}`,
      });
    }
  }
  return warnings;
}

/** Returns the host's current build of an image, or undefined if there is none. Throws ClusterError E_FAILED. */
export async function findHostImage(engine: Engine, name: string): Promise<HostImage | undefined> {
  const info = await inspectHostImage(engine, name);
  if (info === undefined) return undefined;
  const image = { name, id: info.Id, diffIds: info.RootFS.Layers ?? [] };
  // With containerd's image store, the ID is the digest of an index, to which BuildKit adds an attestation with
  // the time of the build. The image's own manifest stays the same after an unchanged rebuild.
  const manifestId = (info as IndexedImageInfo).Manifests?.find(
    ({ Available, ImageData }) =>
      Available && ImageData?.Platform.architecture === info.Architecture,
  )?.ID;
  return manifestId === undefined ? image : { ...image, id: manifestId, indexId: info.Id };
}

export async function inspectHostImage(
  engine: Engine,
  image: string,
): Promise<Docker.ImageInspectInfo | undefined> {
  try {
    const request = {
      method: 'GET',
      path: `/images/${image}/json`,
      query: { manifests: true },
    } as const;
    return (await requestEngine(engine, request)) as Docker.ImageInspectInfo;
  } catch (error) {
    if (engineStatusCode(error) === 404) return undefined;
    const message = `cannot look up the image ${image}: ${engineErrorMessage(error)}`;
    throw new ClusterError('E_FAILED', message, { cause: error });
  }
}

export function missingImageError(engine: Engine, image: string, platform?: string): ClusterError {
  return new ClusterError(
    'E_IMAGE_MISSING',
    `cannot load ${image}: the Docker daemon at ${engine.address} has no such image${platform === undefined ? '' : ` for ${platform}`}`,
    { remedies: [`run "docker build -t ${image} ." or "docker pull ${image}" first`] },
  );
}
