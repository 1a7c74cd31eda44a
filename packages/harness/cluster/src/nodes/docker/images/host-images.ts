// Looks up the user's images in the host's Docker. Never pulls one.
import type Docker from 'dockerode';
import { engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { requestEngine } from '@corral/images';
import { ClusterError } from '@corral/kit';
import type { ImageRule, PlanWarning } from '../../../model/plan/cluster-plan.js';
import type { HostImage } from '../layer-program/protocol.js';

/** Docker 28 and later list the manifests if they use containerd's image store. An attestation has no `ImageData`. */
type Manifest = NonNullable<Docker.ImageInspectInfo['Manifests']>[number];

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

/** Returns the host's current build of an image, or undefined if there is none. Throws like `inspectHostImage`. */
export async function findHostImage(
  engine: Engine,
  name: string,
  platform?: string,
): Promise<HostImage | undefined> {
  const info = await inspectHostImage(engine, name, platform);
  if (info === undefined) return undefined;
  const image = { name, id: info.Id, diffIds: info.RootFS.Layers ?? [] };
  // With containerd's image store, the ID is the digest of an index, to which BuildKit adds an attestation with
  // the time of the build. The image's own manifest stays the same after an unchanged rebuild.
  const manifest = findManifest(info, info.Architecture, info.Variant);
  return manifest?.ImageData === undefined
    ? image
    : { ...image, id: manifest.ID, indexId: info.Id, platform: manifest.ImageData.Platform };
}

/**
 * With a `platform` such as linux/amd64, an image that the host has only for other platforms counts as missing. Throws
 * ClusterError E_FAILED, or E_DOCKER_OLD if the engine cannot select that platform.
 */
export async function inspectHostImage(
  engine: Engine,
  image: string,
  platform?: string,
): Promise<Docker.ImageInspectInfo | undefined> {
  const info = await requestImage(engine, image, { manifests: true });
  const [, name, variant] = platform?.toLowerCase().split('/') ?? [];
  if (info === undefined || name === undefined) return info;
  const architecture = name.replace('x86_64', 'amd64').replace('aarch64', 'arm64');
  const manifest = findManifest(info, architecture, variant);
  const isDefault = manifest === findManifest(info, info.Architecture, info.Variant);
  if (architecture === info.Architecture && isDefault) return info;
  if (manifest === undefined && !(await hidesPlatform(engine, info, architecture)))
    return undefined;
  // Docker rejects a request for both the manifests and a platform, and ignores the platform before version 28.1.
  const selected =
    manifest &&
    (await requestImage(engine, image, { platform: JSON.stringify(manifest.ImageData?.Platform) }));
  if (selected?.Architecture !== architecture)
    throw oldEngineError(engine, `${image} for ${platform}`);
  return { ...selected, Id: info.Id, Manifests: info.Manifests };
}

/** `subject` names an image that is not for the engine's own platform. */
export function oldEngineError(engine: Engine, subject: string, cause?: unknown): ClusterError {
  return new ClusterError(
    'E_DOCKER_OLD',
    `cannot load ${subject}: with containerd's image store, selecting another platform than the engine's own needs Docker 28.1 (API 1.49), but ${engine.address} is used with API ${engine.settings?.['DOCKER_API_VERSION'] ?? engine.apiVersion}`,
    { cause, remedies: ['upgrade Docker', "use an image for the engine's own platform"] },
  );
}

export function missingImageError(engine: Engine, image: string, platform?: string): ClusterError {
  return new ClusterError(
    'E_IMAGE_MISSING',
    `cannot load ${image}: the Docker daemon at ${engine.address} has no such image${platform === undefined ? '' : ` for ${platform}`}`,
    { remedies: [`run "docker build -t ${image} ." or "docker pull ${image}" first`] },
  );
}

async function requestImage(
  engine: Engine,
  image: string,
  query: Readonly<Record<string, unknown>>,
): Promise<Docker.ImageInspectInfo | undefined> {
  try {
    const request = { method: 'GET', path: `/images/${image}/json`, query } as const;
    return (await requestEngine(engine, request)) as Docker.ImageInspectInfo;
  } catch (error) {
    if (engineStatusCode(error) === 404) return undefined;
    const message = `cannot look up the image ${image}: ${engineErrorMessage(error)}`;
    throw new ClusterError('E_FAILED', message, { cause: error });
  }
}

function findManifest(
  { Manifests: manifests }: Docker.ImageInspectInfo,
  architecture: string,
  variant: string | undefined,
): Manifest | undefined {
  const candidates = (manifests ?? []).filter(
    ({ Available, ImageData }) => Available && ImageData?.Platform.architecture === architecture,
  );
  return (
    candidates.find(({ ImageData }) => ImageData?.Platform.variant === variant) ?? candidates[0]
  );
}

/** Before version 28, containerd's image store would still show the present platform after a pull of a foreign one. */
async function hidesPlatform(
  { docker }: Engine,
  info: Docker.ImageInspectInfo,
  architecture: string,
): Promise<boolean> {
  if (Array.isArray(info.Manifests) || (await docker.version()).Arch === architecture) return false;
  const { DriverStatus: status } = (await docker.info()) as { readonly DriverStatus?: unknown };
  return String(status).includes('io.containerd.snapshotter');
}
