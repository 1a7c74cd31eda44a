// Reads and writes the data root of a Docker daemon that is not running. This depends on Docker's private
// layout for the overlay2 driver, so shared-layers.slow.test.ts compares its files with those that the node
// image's Docker writes. (layer/filestore.go and daemon/graphdriver/overlay2 in moby/moby)
//
// Some scripts also read that data root, such as the node's `compose`. Search for /var/lib/docker to find them.
import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { idMapDirName } from './protocol.js';

/** A layer at its position in an image. Both IDs are digests of the form `sha256:HEX`. */
export type Layer = {
  readonly diffId: string;
  /** Identifies the layer together with all layers below it. (OCI image specification, "Layer ChainID") */
  readonly chainId: string;
};

type Repositories = { readonly Repositories: Record<string, Record<string, string>> };

/** The files that describe a layer's content. Docker needs the second one to rebuild the layer's archive. */
const contentFiles = ['size', 'tar-split.json.gz'];

export function toLayers(diffIds: readonly string[]): readonly Layer[] {
  const layers: Layer[] = [];
  for (const diffId of diffIds) {
    const parent = layers.at(-1)?.chainId;
    layers.push({ diffId, chainId: parent === undefined ? diffId : digest(`${parent} ${diffId}`) });
  }
  return layers;
}

/** Returns the layers that an image's configuration lists. */
export function parseLayers(config: Buffer): readonly Layer[] {
  const { rootfs } = JSON.parse(config.toString()) as { rootfs: { diff_ids?: string[] | null } };
  return toLayers(rootfs.diff_ids ?? []);
}

/** Returns the hexadecimal part of a digest. Throws for any other text, because the result becomes a path. */
export function toHex(id: string): string {
  const hex = /^(?:sha256:)?([0-9a-f]{64})$/.exec(id)?.[1];
  if (hex === undefined) throw new Error(`"${id}" is not a SHA-256 digest`);
  return hex;
}

export function digest(content: string | Buffer): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

export class DataRoot {
  readonly dir: string;

  constructor(dir: string) {
    this.dir = dir;
  }

  /** The storage drivers with which a Docker daemon has used this directory. */
  listDrivers(): readonly string[] {
    const dir = join(this.dir, 'image');
    return fs.existsSync(dir) ? fs.readdirSync(dir) : [];
  }

  /** Returns the ID of the image with this name, or undefined if there is none. */
  findImage(name: string): string | undefined {
    const { repository, reference } = parseName(name);
    const id = this.#readRepositories().Repositories[repository]?.[reference];
    return id !== undefined && fs.existsSync(this.#configPath(id)) ? id : undefined;
  }

  /** Whether the image `id` in this directory is the image `hostId` of the host. */
  isCopyOf(id: string, hostId: string): boolean {
    const path = join(this.dir, idMapDirName, hostId);
    return id === hostId || (fs.existsSync(path) && fs.readFileSync(path, 'utf8').trim() === id);
  }

  /** Returns the configuration of each image. */
  readConfigs(): readonly Buffer[] {
    const dir = this.#metadataPath('imagedb/content/sha256');
    return fs.readdirSync(dir).map((name) => fs.readFileSync(join(dir, name)));
  }

  /** Adds an image whose layers are present, and moves the name to it. */
  addImage(name: string, hostId: string, config: Buffer): void {
    const id = digest(config);
    this.#writeAtomically(this.#configPath(id), config);
    this.#writeAtomically(join(this.dir, idMapDirName, hostId), `${id}\n`);
    const { repository, reference } = parseName(name);
    const { Repositories: repositories } = this.#readRepositories();
    repositories[repository] = { ...repositories[repository], [reference]: id };
    const text = JSON.stringify({ Repositories: repositories });
    this.#writeAtomically(this.#metadataPath('repositories.json'), text);
  }

  /**
   * Adds those of `layers` that are missing. Their files stay in the directories that `locate` returns, which
   * `moveLayer` has written.
   */
  linkLayers(layers: readonly Layer[], locate: (layer: Layer) => string): void {
    const lowerLinks: string[] = [];
    for (const [index, layer] of layers.entries()) {
      if (!fs.existsSync(this.#layerPath(layer)))
        this.#linkLayer(layer, layers[index - 1], lowerLinks, locate(layer));
      lowerLinks.unshift(`l/${fs.readFileSync(join(this.#findCacheDir(layer), 'link'), 'utf8')}`);
    }
  }

  /** Moves a layer's files into `dir`, which must be on the same file system. */
  moveLayer(layer: Layer, dir: string): void {
    fs.mkdirSync(dir, { recursive: true });
    fs.renameSync(join(this.#findCacheDir(layer), 'diff'), join(dir, 'diff'));
    for (const name of contentFiles) fs.renameSync(this.#layerPath(layer, name), join(dir, name));
  }

  #linkLayer(
    layer: Layer,
    parent: Layer | undefined,
    lowerLinks: readonly string[],
    source: string,
  ): void {
    // Use random names as Docker does. At its start, Docker finishes interrupted removals, and would delete
    // a directory whose name was used again.
    const cacheId = randomBytes(32).toString('hex');
    const link = randomBytes(13).toString('hex').toUpperCase();
    const cacheDir = join(this.dir, 'overlay2', cacheId);
    for (const dir of [join(this.dir, 'overlay2/l'), cacheDir]) makePrivateDir(dir);
    fs.symlinkSync(join(source, 'diff'), join(cacheDir, 'diff'));
    fs.symlinkSync(`../${cacheId}/diff`, join(this.dir, 'overlay2/l', link));
    fs.writeFileSync(join(cacheDir, 'link'), link);
    // This file makes Docker mount the layer read-only.
    fs.writeFileSync(join(cacheDir, 'committed'), '');
    if (parent !== undefined) {
      fs.writeFileSync(join(cacheDir, 'lower'), lowerLinks.join(':'));
      makePrivateDir(join(cacheDir, 'work'));
    }

    // The layer exists for Docker only after the rename, so a killed node never has half of one.
    const stagingDir = this.#metadataPath('layerdb/tmp', cacheId);
    for (const dir of [stagingDir, dirname(this.#layerPath(layer))]) makePrivateDir(dir);
    for (const name of contentFiles) fs.copyFileSync(join(source, name), join(stagingDir, name));
    fs.writeFileSync(join(stagingDir, 'diff'), layer.diffId);
    fs.writeFileSync(join(stagingDir, 'cache-id'), cacheId);
    if (parent !== undefined) fs.writeFileSync(join(stagingDir, 'parent'), parent.chainId);
    fs.renameSync(stagingDir, this.#layerPath(layer));
  }

  #findCacheDir(layer: Layer): string {
    return join(this.dir, 'overlay2', fs.readFileSync(this.#layerPath(layer, 'cache-id'), 'utf8'));
  }

  #readRepositories(): Repositories {
    const path = this.#metadataPath('repositories.json');
    if (!fs.existsSync(path)) return { Repositories: {} };
    return JSON.parse(fs.readFileSync(path, 'utf8')) as Repositories;
  }

  #writeAtomically(path: string, content: string | Buffer): void {
    const stagingPath = join(this.dir, 'corral-staging');
    makePrivateDir(dirname(path));
    fs.writeFileSync(stagingPath, content, { mode: 0o600 });
    fs.renameSync(stagingPath, path);
  }

  #configPath(id: string): string {
    return this.#metadataPath('imagedb/content/sha256', toHex(id));
  }

  #layerPath({ chainId }: Layer, file = ''): string {
    return this.#metadataPath('layerdb/sha256', toHex(chainId), file);
  }

  #metadataPath(...names: readonly string[]): string {
    return join(this.dir, 'image/overlay2', ...names);
  }
}

/** Converts a name to the form in which Docker stores it: with a tag, and without Docker Hub's prefixes. */
function parseName(name: string): { readonly repository: string; readonly reference: string } {
  const shortName = name.replace(/^(index\.)?docker\.io\//, '').replace(/^library\/(?!.*\/)/, '');
  const repository = shortName.replace(/:[^/]*$/, '');
  return { repository, reference: repository === shortName ? `${shortName}:latest` : shortName };
}

function makePrivateDir(dir: string): void {
  fs.mkdirSync(dir, { recursive: true, mode: 0o700 });
}
