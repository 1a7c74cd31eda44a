// The files of the layer store:
//
//   layers/CHAIN_ID/     an unpacked layer, which never changes
//   images/HOST_ID       an image's name and configuration; the file's time is that of its last use
//   leases/HASH          a lease
//   work/                the files of the fill in progress, and the layers that are being removed
//
// Everything is written in work/ and then renamed, and an image's file exists only while all its layers do.
// The callers hold the locks that layer-store.ts describes.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { DataRoot, digest, parseLayers, toHex, toLayers } from './data-root.js';
import type { Layer } from './data-root.js';
import type { HostImage, Lease, Removal, StoreContents, StoredImage } from './protocol.js';

type FillSteps = {
  /** Makes a Docker daemon load the image into `root`, which has the layers that are already stored. */
  readonly load: (root: DataRoot) => void;
  /** Writes all files in the file system of `dir` to the disk. */
  readonly sync: (dir: string) => void;
};

/** `config` is in Base64, because an image's ID is the digest of its exact bytes. */
type ImageFile = Pick<HostImage, 'name' | 'id'> & { readonly config: string };

export class StoreDirectory {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  lease(lease: Lease): void {
    // Only root may enter the layers, because they hold other projects' files and setuid programs.
    for (const name of ['layers', 'images', 'leases'])
      fs.mkdirSync(join(this.#dir, name), { recursive: true, mode: 0o700 });
    // A symlink is created atomically, so concurrent leases need no lock, and none is ever half written.
    try {
      fs.symlinkSync(JSON.stringify(lease), this.#leasePath(lease));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    const now = new Date();
    if (this.hasImage(lease.imageId)) fs.utimesSync(this.#imagePath(lease.imageId), now, now);
  }

  hasImage(id: string): boolean {
    return fs.existsSync(this.#imagePath(id));
  }

  /** Returns the lowest layers of an image, up to the first one that is not stored. */
  listStoredLayers({ diffIds }: HostImage): readonly Layer[] {
    const layers = toLayers(diffIds);
    const missingIndex = layers.findIndex((layer) => !fs.existsSync(this.#locate(layer)));
    return missingIndex === -1 ? layers : layers.slice(0, missingIndex);
  }

  fill(image: HostImage, { load, sync }: FillSteps): void {
    if (this.hasImage(image.id)) return;
    const workDir = this.#emptyWorkDir();
    try {
      const root = new DataRoot(join(workDir, 'docker'));
      root.linkLayers(this.listStoredLayers(image), (layer) => this.#locate(layer));
      load(root);
      const [config, ...others] = root.readConfigs();
      if (config === undefined || others.length > 0)
        throw new Error('the archive does not hold exactly one image');
      const newLayers = parseLayers(config).filter((layer) => !fs.existsSync(this.#locate(layer)));
      const stage = ({ chainId }: Layer): string => join(workDir, toHex(chainId));
      for (const layer of newLayers) root.moveLayer(layer, stage(layer));
      const file: ImageFile = { name: image.name, id: image.id, config: config.toString('base64') };
      fs.writeFileSync(join(workDir, 'image'), JSON.stringify(file));
      // Without this, a crash of the host could leave a layer in the store whose files are empty.
      sync(workDir);
      for (const layer of newLayers) fs.renameSync(stage(layer), this.#locate(layer));
      fs.renameSync(join(workDir, 'image'), this.#imagePath(image.id));
    } finally {
      this.#emptyWorkDir();
    }
  }

  /**
   * Adds a stored image to `root` under `name`. Returns false if the image is not stored or not leased,
   * because its layers could then be removed at any time.
   */
  link(root: DataRoot, name: string, lease: Lease): boolean {
    const isLeased = fs.lstatSync(this.#leasePath(lease), { throwIfNoEntry: false }) !== undefined;
    if (!isLeased || !this.hasImage(lease.imageId)) return false;
    const config = Buffer.from(this.#readImage(lease.imageId).config, 'base64');
    root.linkLayers(parseLayers(config), (layer) => this.#locate(layer));
    root.addImage(name, lease.imageId, config);
    return true;
  }

  list(): StoreContents {
    const readLease = (name: string): Lease =>
      JSON.parse(fs.readlinkSync(join(this.#dir, 'leases', name))) as Lease;
    return {
      images: this.#listImages(),
      leases: this.#listNames('leases').map(readLease),
      layerBytes: this.measureLayers(),
      unfinishedBytes: measureTree(join(this.#dir, 'work')),
    };
  }

  measureLayers(): StoreContents['layerBytes'] {
    const readSize = (name: string): number =>
      Number(fs.readFileSync(join(this.#dir, 'layers', name, 'size'), 'utf8'));
    return Object.fromEntries(this.#listNames('layers').map((name) => [name, readSize(name)]));
  }

  remove({ imageIds, leases }: Removal): void {
    for (const lease of leases) fs.unlinkSync(this.#leasePath(lease));
    for (const id of imageIds) fs.unlinkSync(this.#imagePath(id));
    const neededLayers = new Set(this.#listImages().flatMap(({ layers }) => layers));
    const workDir = this.#emptyWorkDir();
    for (const name of this.#listNames('layers').filter((layer) => !neededLayers.has(layer)))
      fs.renameSync(join(this.#dir, 'layers', name), join(workDir, name));
    this.#emptyWorkDir();
  }

  #listImages(): readonly StoredImage[] {
    return this.#listNames('images').map((hex) => {
      const { name, id, config } = this.#readImage(hex);
      const layers = parseLayers(Buffer.from(config, 'base64')).map(({ chainId }) =>
        toHex(chainId),
      );
      return { name, id, layers, usedAt: fs.statSync(this.#imagePath(id)).mtimeMs };
    });
  }

  #readImage(id: string): ImageFile {
    return JSON.parse(fs.readFileSync(this.#imagePath(id), 'utf8')) as ImageFile;
  }

  #emptyWorkDir(): string {
    const dir = join(this.#dir, 'work');
    fs.rmSync(dir, { recursive: true, force: true });
    fs.mkdirSync(dir, { mode: 0o700 });
    return dir;
  }

  #listNames(subdir: string): readonly string[] {
    const dir = join(this.#dir, subdir);
    return fs.existsSync(dir) ? fs.readdirSync(dir) : [];
  }

  #locate({ chainId }: Layer): string {
    return join(this.#dir, 'layers', toHex(chainId));
  }

  #imagePath(id: string): string {
    return join(this.#dir, 'images', toHex(id));
  }

  #leasePath({ holder, imageId }: Lease): string {
    return join(this.#dir, 'leases', toHex(digest(`${holder} ${imageId}`)));
  }
}

/** Adds up the sizes of the files below `path`. A fill may be running, so entries may disappear meanwhile. */
function measureTree(path: string): number {
  try {
    const stats = fs.lstatSync(path);
    if (!stats.isDirectory()) return stats.size;
    return fs.readdirSync(path).reduce((sum, name) => sum + measureTree(join(path, name)), 0);
  } catch {
    return 0;
  }
}
