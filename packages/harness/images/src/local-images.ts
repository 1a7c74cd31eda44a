// Lists, removes and loads Corral's images on the Docker daemon. They are recognized by both label
// and name. The label alone is not enough, because users' images that are derived from Corral's
// inherit it.
import type { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { ClusterError } from '@corral/kit';
import type { Engine } from './engine/engine.js';
import { engineErrorMessage, engineStatusCode } from './engine/engine.js';
import { readEngineInfo, usesContainerdStore } from './engine/engine-info.js';
import { shortenImageReference } from './engine/image-reference.js';
import { isLocalAlias } from './local-aliases.js';
import { followProgress } from './progress-stream.js';
import { contentLabel, imageLabel, imageTargets, repositoryName, rootImageName } from './names.js';
import type { ImageTarget } from './names.js';
import { contentHash, findInstallDir } from './sources.js';

export type StoredImage = {
  /** The build target, such as "node", or "root" for the Debian that node images are built on. */
  readonly name: string;
  readonly id: string;
  /** The image's tags in the form corral/NAME:TAG, sorted. */
  readonly references: readonly string[];
  /** The content hash from the image's label, if it has one. */
  readonly content: string | undefined;
  readonly bytes: number;
  /** When the image was created, in ISO 8601 format. */
  readonly createdAt: string;
  /** Whether the current source tree would build this same image. */
  readonly current: boolean;
};

export type RemovedImage = { readonly references: readonly string[]; readonly bytes: number };

/** An image loaded from an archive. `current` is true if it matches the current source tree. */
type LoadedImage = { readonly reference: string; readonly current: boolean };

type InspectedImage = {
  readonly id: string;
  readonly bytes: number;
  readonly labels: Readonly<Record<string, string>>;
};

/** Returns an image's ID, size and labels, or `undefined` if the Docker daemon has no such image. */
export async function inspectImage(
  engine: Engine,
  reference: string,
): Promise<InspectedImage | undefined> {
  try {
    const info = await engine.docker.getImage(reference).inspect();
    // `Labels` is null for an image without labels, although the types say otherwise.
    const config = info.Config as { readonly Labels?: Record<string, string> | null } | null;
    return { id: info.Id, bytes: info.Size, labels: config?.Labels ?? {} };
  } catch (error) {
    if (engineStatusCode(error) === 404) return undefined;
    throw error;
  }
}

/**
 * Inspects the image that matches the current source tree, or returns `undefined` if there is none.
 * An image that was transferred with `docker save corral/NAME:latest` has lost its content hash
 * tag. It is recognized by its label, and the tag is restored.
 */
export async function inspectCurrentImage(
  engine: Engine,
  target: ImageTarget,
  tag = contentHash(target, findInstallDir()),
): Promise<InspectedImage | undefined> {
  const repo = repositoryName(target);
  const tagged = await inspectImage(engine, `${repo}:${tag}`);
  if (tagged !== undefined) return tagged;
  const latest = await inspectImage(engine, `${repo}:latest`);
  if (latest?.labels[contentLabel] !== tag) return undefined;
  await engine.docker.getImage(latest.id).tag({ repo, tag });
  return latest;
}

/**
 * Returns the size that `listImages` and `docker images` report for one of Corral's images. With containerd's
 * image store, an inspection counts only the archives of the layers, and leaves out their unpacked copies.
 */
export async function measureImage(
  engine: Engine,
  { id, bytes }: Pick<InspectedImage, 'id' | 'bytes'>,
): Promise<number> {
  if (!usesContainerdStore(await readEngineInfo(engine))) return bytes;
  const summaries = await listSummaries(engine);
  return summaries.find(({ Id }) => Id === id)?.Size ?? bytes;
}

export async function removeIfUntagged(engine: Engine, id: string): Promise<void> {
  try {
    const image = engine.docker.getImage(id);
    const { RepoTags: tags } = await image.inspect();
    if (tags.length === 0) await image.remove();
  } catch {
    // The image is already gone, or another image or a container uses it.
  }
}

export async function listImages(engine: Engine): Promise<readonly StoredImage[]> {
  return toStoredImages(await listSummaries(engine));
}

function listSummaries(engine: Engine): Promise<readonly Docker.ImageInfo[]> {
  return engine.docker.listImages({ filters: { label: [imageLabel] } });
}

function toStoredImages(summaries: readonly Docker.ImageInfo[]): readonly StoredImage[] {
  // Cache the content hash of each target. Computing a hash reads all of the target's code, and a target may
  // have dozens of images.
  const currentHashes = new Map<string, string | undefined>();
  const images = summaries.flatMap((image): StoredImage[] => {
    const labels = image.Labels as Readonly<Record<string, string>>;
    const name = labels[imageLabel] ?? '';
    const tags = (image.RepoTags as readonly string[] | null) ?? [];
    const localTags = tags.map(shortenImageReference);
    const references = localTags.filter((tag) => tag.startsWith('corral/')).sort();
    if (references.length === 0) return [];
    const content = labels[contentLabel];
    const currentHash = currentHashes.getOrInsertComputed(name, currentContentHash);
    return [
      {
        name,
        id: image.Id,
        references,
        content,
        bytes: image.Size,
        createdAt: new Date(image.Created * 1000).toISOString(),
        current: content !== undefined && content === currentHash,
      },
    ];
  });
  const sortKey = (image: StoredImage): string => `${image.name}\0${image.createdAt}`;
  return images.sort((a, b) =>
    a.name === b.name ? (sortKey(a) < sortKey(b) ? 1 : -1) : sortKey(a) < sortKey(b) ? -1 : 1,
  );
}

/**
 * Removes all of Corral's images, or those selected by target, tag, reference or ID. Root images
 * are removed last, because the others are built on them. Throws ClusterError E_IMAGE_MISSING if a
 * name matches no image, and E_FAILED if a container uses one.
 */
export async function removeImages(
  engine: Engine,
  selection: { readonly all: true } | { readonly names: readonly string[] },
): Promise<readonly RemovedImage[]> {
  const summaries = await listSummaries(engine);
  const images = toStoredImages(summaries);
  const names = 'all' in selection ? undefined : selection.names;
  for (const name of names ?? []) {
    if (images.some((image) => matchesName(image, name))) continue;
    throw new ClusterError('E_IMAGE_MISSING', `no Corral image is named ${name}`, {
      details: { known: images.flatMap(({ references }) => references) },
      remedies: ['corral image ls  # lists the images'],
    });
  }
  const selected = images.filter(
    (image) => names === undefined || names.some((name) => matchesName(image, name)),
  );
  const ordered = [
    ...selected.filter(({ name }) => name !== rootImageName),
    ...selected.filter(({ name }) => name === rootImageName),
  ];
  const removed: RemovedImage[] = [];
  for (const image of ordered) {
    // A build that was killed leaves the alias of its base image behind, which would keep that image.
    const aliases =
      summaries.find(({ Id }) => Id === image.id)?.RepoTags?.filter(isLocalAlias) ?? [];
    for (const reference of [...aliases, ...image.references]) await removeTag(engine, reference);
    removed.push({ references: image.references, bytes: image.bytes });
  }
  return removed;
}

/**
 * Loads the images in `archive` into the Docker daemon. Throws ClusterError E_FAILED if `archive` is not the
 * output of `docker save`.
 */
export async function loadImage(
  engine: Engine,
  archive: Readable,
): Promise<readonly LoadedImage[]> {
  const names: string[] = [];
  try {
    const response = await engine.docker.loadImage(archive);
    await followProgress(response, ({ stream = '' }) => {
      // Split the names at commas, because Podman lists all images on one line.
      names.push(...(/^Loaded image: (\S+)/.exec(stream)?.[1]?.split(',') ?? []));
    });
  } catch (error) {
    throw createLoadError(engineErrorMessage(error), error);
  }
  if (names.length === 0) throw createLoadError('it contains no tagged image', undefined);
  const loaded: LoadedImage[] = [];
  for (const name of names) {
    const reference = shortenImageReference(name);
    // In an archive from Podman, names have a prefix such as `localhost/`. Docker treats such a name as a
    // different repository, so also tag the image without the prefix.
    if (reference !== name && !engine.isPodman) {
      const [repo = '', tag = 'latest'] = reference.split(':');
      await engine.docker.getImage(name).tag({ repo, tag });
    }
    loaded.push({ reference, current: await isCurrentImage(engine, reference) });
  }
  return loaded;
}

/**
 * Returns whether a loaded image matches the current source tree, judging by its tag or its content
 * hash label. If only the label matches, the tag that `docker save` omitted is restored.
 */
async function isCurrentImage(engine: Engine, reference: string): Promise<boolean> {
  const [, name = '', tag = ''] = /^corral\/([^:]+):(.*)$/.exec(reference) ?? [];
  const target = imageTargets.find((candidate) => candidate === name);
  const hash = currentContentHash(name);
  if (target === undefined || hash === undefined) return false;
  if (tag === hash) return true;
  if ((await inspectImage(engine, reference))?.labels[contentLabel] !== hash) return false;
  return (await inspectCurrentImage(engine, target)) !== undefined;
}

function createLoadError(reason: string, cause: unknown): ClusterError {
  return new ClusterError('E_FAILED', `cannot load an image from the archive: ${reason}`, {
    cause,
    remedies: ['docker save -o FILE.tar corral/node:latest  # creates a suitable archive'],
  });
}

function matchesName(image: StoredImage, name: string): boolean {
  return (
    image.name === name ||
    image.references.some((candidate) => candidate === name || candidate.endsWith(`:${name}`)) ||
    image.id === name
  );
}

/**
 * Returns the content hash that the image `name` would have if it were built now. Returns `undefined` if
 * `name` is not an image target, or if this installation cannot build images.
 */
function currentContentHash(name: string): string | undefined {
  const target = imageTargets.find((candidate) => candidate === name);
  if (target === undefined) return undefined;
  try {
    return contentHash(target, findInstallDir());
  } catch (error) {
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}

async function removeTag(engine: Engine, reference: string): Promise<void> {
  try {
    await engine.docker.getImage(reference).remove();
  } catch (error) {
    if (engineStatusCode(error) === 404) return;
    if (engineStatusCode(error) !== 409) throw error;
    throw new ClusterError('E_FAILED', `cannot remove ${reference}: ${engineErrorMessage(error)}`, {
      cause: error,
      remedies: [
        'corral ls  # shows the clusters',
        'corral down NAME  # removes the cluster that uses the image',
      ],
    });
  }
}
