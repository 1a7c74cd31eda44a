// The requests and responses of the layer program (main.ts), which both the host and the program use.

/** The mount point of the layer store. It is below /usr, from which an upgrade copies nothing. */
export const storeDir = '/usr/lib/corral/layers';

/**
 * A directory on a node with one file per image, which maps the image's ID on the host to its ID on the
 * node. The IDs differ if the host uses containerd's image store, as Docker Desktop does.
 */
export const idMapDirName = 'corral-image-ids';

/** The platform object of the OCI image specification. */
type ImagePlatform = {
  readonly os: string;
  readonly architecture: string;
  readonly variant?: string | undefined;
};

/** One build of an image in the host's Docker. */
export type HostImage = {
  readonly name: string;
  /** Identifies the build. If the host has an index for the image, this is the digest of the manifest in it. */
  readonly id: string;
  /** The digest of that index, by which the host finds the image. */
  readonly indexId?: string;
  /** The platform of that manifest. The host needs it to export an image whose index has several. */
  readonly platform?: ImagePlatform;
  /** The digests of the image's uncompressed layers, starting with the lowest. */
  readonly diffIds: readonly string[];
};

/**
 * A record that a cluster needs an image. The `holder` identifies the cluster, and `imageId` is the image's
 * ID on the host.
 */
export type Lease = { readonly holder: string; readonly imageId: string };

export type StoredImage = Pick<HostImage, 'name' | 'id'> & {
  /** The keys of the image's layers in `StoreContents.layerBytes`. */
  readonly layers: readonly string[];
  /** When a cluster last leased the image, in milliseconds since the epoch. */
  readonly usedAt: number;
};

export type StoreContents = {
  readonly images: readonly StoredImage[];
  readonly leases: readonly Lease[];
  readonly layerBytes: Readonly<Record<string, number>>;
  /** The size of the files that an unfinished fill has written. */
  readonly unfinishedBytes: number;
};

export type Removal = { readonly imageIds: readonly string[]; readonly leases: readonly Lease[] };

export type LinkRequest = {
  readonly holder: string;
  /** An image has no `id` if the host lacks it. */
  readonly images: readonly { readonly name: string; readonly id: string | undefined }[];
  /** If true, an image that the node already has is not replaced by the host's build. */
  readonly keepsExisting: boolean;
};

export type LayerCommands = {
  /** Leases an image, which need not be stored yet. `storedLayerCount` counts from the lowest layer. */
  readonly lease: (request: { readonly holder: string; readonly image: HostImage }) => {
    readonly isStored: boolean;
    readonly storedLayerCount: number;
  };
  /** Stores the image whose archive is on stdin, and returns the size of all layers in the store. */
  readonly fill: (image: HostImage) => number;
  readonly list: (request: null) => StoreContents;
  /** Removes images and leases, and then all files that no remaining image needs. */
  readonly remove: (removal: Removal) => null;
  /** Runs on a node. Returns whether the node has all the images afterwards. */
  readonly link: (request: LinkRequest) => boolean;
};
