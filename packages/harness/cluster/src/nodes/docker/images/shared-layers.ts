// Lists and removes the images in the layer store. A lease protects an image for as long as its cluster has
// a network or a node in Docker, so a cluster that is killed or deleted by hand releases its images too.
import { findNodeImage, imageLabel, requestEngine } from '@corral/images';
import { engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { clusterLabel, leaseHolderLabel } from '../engine/labels.js';
import { layerVolume } from '../engine/layer-volume.js';
import { findHostImage } from './host-images.js';
import type { StoreContents, StoredImage } from '../layer-program/protocol.js';
import { withLayerStore } from './layer-store.js';
import { measureImages, measureStore, planRemoval } from './removal-plan.js';

export type SharedImage = {
  /** The name and the ID of the `HostImage` that was stored. */
  readonly name: string;
  readonly id: string;
  /** The size of the image's layers, including those that other images have too. */
  readonly bytes: number;
  /** When a cluster last started to use the image, in ISO 8601 format. */
  readonly usedAt: string;
  /** The running and stopped clusters that use the image. */
  readonly clusters: readonly string[];
};

/** `bytes` is the size of the whole store. `images` starts with the most recently used one. */
export type SharedLayers = { readonly bytes: number; readonly images: readonly SharedImage[] };

type LayerRemoval = {
  readonly freedBytes: number;
  readonly removed: readonly SharedImage[];
  readonly kept: readonly SharedImage[];
};

/**
 * Which of the images that no cluster uses are removed. `excess` selects those above the store's limit, and
 * `stale` also selects those that the host no longer has.
 */
type RemovalScope = 'excess' | 'stale' | 'all';

type RemovalOptions = {
  readonly dryRun?: boolean;
  readonly signal?: AbortSignal;
  /** The image for the temporary container that opens the store. */
  readonly nodeImage?: string;
};

/** The cluster names by lease holder. */
type Holders = ReadonlyMap<string, string>;

/** Returns undefined if the engine has no layer store. Throws ClusterError E_FAILED. */
export async function listSharedLayers(engine: Engine): Promise<SharedLayers | undefined> {
  if (!(await hasStore(engine))) return undefined;
  const nodeImage = await findAnyNodeImage(engine);
  if (nodeImage === undefined) return { bytes: await measureVolume(engine), images: [] };
  const contents = await withLayerStore({ engine, nodeImage, purpose: 'read' }, (run) =>
    run('list', null),
  );
  const images = describeImages(contents, await listHolders(engine), contents.images);
  return { bytes: measureStore(contents), images };
}

/**
 * Removes images that no cluster uses, and what interrupted fills have left. Removes the volume if that
 * leaves it empty. Throws ClusterError E_FAILED, for example if a fill keeps the store locked for long.
 */
export async function removeSharedLayers(
  engine: Engine,
  scope: RemovalScope,
  { dryRun = false, signal, nodeImage: givenImage }: RemovalOptions = {},
): Promise<LayerRemoval> {
  const nothing = { freedBytes: 0, removed: [], kept: [] };
  if (!(await hasStore(engine))) return nothing;
  const nodeImage = givenImage ?? (await findAnyNodeImage(engine));
  // Without a node image, no program can open the store, but no node can be using it either.
  if (nodeImage === undefined) {
    const freedBytes = await measureVolume(engine);
    return dryRun || (await removeStore(engine)) ? { ...nothing, freedBytes } : nothing;
  }
  const purpose = dryRun ? 'read' : 'remove';
  // A boot waits for the removal of the excess, which the next fill can do just as well.
  const access = { engine, nodeImage, purpose, waitsForLock: scope !== 'excess', signal } as const;
  const removal = await withLayerStore(access, async (run) => {
    const contents = await run('list', null);
    // List the holders only now. A cluster has its network before it takes a lease, which needs the lock.
    const holders = await listHolders(engine);
    const worthKeeping = await listWorthKeeping(engine, scope, contents.images);
    const plan = planRemoval(contents, new Set(holders.keys()), (image) =>
      worthKeeping.includes(image),
    );
    if (!dryRun) await run('remove', { imageIds: plan.imageIds, leases: plan.leases });
    return {
      freedBytes: plan.freedBytes,
      removed: describeImages(contents, holders, plan.removedImages),
      kept: describeImages(contents, holders, plan.keptImages),
    };
  });
  if (!dryRun && removal.kept.length === 0) await removeStore(engine);
  return removal;
}

async function hasStore({ docker }: Engine): Promise<boolean> {
  try {
    await docker.getVolume(layerVolume).inspect();
    return true;
  } catch (error) {
    if (engineStatusCode(error) === 404) return false;
    throw error;
  }
}

/**
 * Prefers the image of this build, because the owner of another image cannot remove it while a container uses it.
 * The next choice is a tagged image of Corral's, because users' images that are derived from one have its label too.
 */
async function findAnyNodeImage(engine: Engine): Promise<string | undefined> {
  const currentImage = await findNodeImage(engine);
  if (currentImage !== undefined) return currentImage;
  const images = await engine.docker.listImages({ filters: { label: [`${imageLabel}=node`] } });
  const ownImage = images.find(({ RepoTags: tags }) =>
    tags?.some((tag) => tag.includes('corral/node:')),
  );
  return (ownImage ?? images[0])?.Id;
}

async function measureVolume(engine: Engine): Promise<number> {
  type Usages = readonly {
    readonly Name: string;
    readonly UsageData?: { readonly Size: number };
  }[];
  // API 1.52 moved the volumes to `VolumeUsage`, which lists them only in a verbose response.
  const request = { method: 'GET', path: '/system/df', query: { verbose: true } } as const;
  const usage = (await requestEngine(engine, request)) as {
    readonly Volumes?: Usages | null;
    readonly VolumeUsage?: { readonly Items?: Usages };
  };
  const volumes = usage.VolumeUsage?.Items ?? usage.Volumes;
  return Math.max(0, volumes?.find(({ Name }) => Name === layerVolume)?.UsageData?.Size ?? 0);
}

/** Returns false if a container mounts the volume, in which case the engine keeps it. */
async function removeStore({ docker }: Engine): Promise<boolean> {
  try {
    await docker.getVolume(layerVolume).remove();
    return true;
  } catch (error) {
    if ([404, 409].includes(engineStatusCode(error) ?? 0)) return false;
    throw error;
  }
}

/**
 * Both kinds of resources count. A new cluster has only its network at first, and `docker network prune`
 * removes the network of a stopped one.
 */
async function listHolders({ docker }: Engine): Promise<Holders> {
  const filters = JSON.stringify({ label: [leaseHolderLabel] });
  const networks = await docker.listNetworks({ filters });
  const containers = await docker.listContainers({ all: true, filters });
  return new Map(
    [...networks, ...containers].map(({ Labels: labels = {} }) => [
      labels[leaseHolderLabel] ?? '',
      labels[clusterLabel] ?? '',
    ]),
  );
}

async function listWorthKeeping(
  engine: Engine,
  scope: RemovalScope,
  images: readonly StoredImage[],
): Promise<readonly StoredImage[]> {
  if (scope !== 'stale') return scope === 'excess' ? images : [];
  // The host does not find an image by the digest of a manifest in its index, so try the name too.
  const isOnHost = async ({ name, id }: StoredImage): Promise<boolean> =>
    (await findHostImage(engine, id)) !== undefined ||
    (await findHostImage(engine, name))?.id === id;
  const results = await Promise.all(images.map(isOnHost));
  return images.filter((_, index) => results[index]);
}

function describeImages(
  contents: StoreContents,
  holders: Holders,
  images: readonly StoredImage[],
): readonly SharedImage[] {
  return images
    .toSorted((a, b) => b.usedAt - a.usedAt)
    .map((image) => ({
      name: image.name,
      id: image.id,
      bytes: measureImages(contents, [image]),
      usedAt: new Date(image.usedAt).toISOString(),
      clusters: contents.leases
        .filter(({ imageId }) => imageId === image.id)
        .flatMap(({ holder }) => holders.get(holder) ?? [])
        .sort(),
    }));
}
