// Decides what to remove from the layer store. Does no I/O.
import type { Removal, StoreContents, StoredImage } from '../layer-program/protocol.js';

/** The most space that the store may take for layers that no cluster uses. */
export const unusedBytesMax = 4 * 1024 ** 3;

type RemovalPlan = Removal & {
  readonly removedImages: readonly StoredImage[];
  readonly keptImages: readonly StoredImage[];
  readonly freedBytes: number;
};

/**
 * Keeps every image that one of `liveHolders` has leased. Of the others, keeps the most recently used ones
 * that `isWorthKeeping`, as long as they fit into `unusedBytesMax`.
 */
export function planRemoval(
  contents: StoreContents,
  liveHolders: ReadonlySet<string>,
  isWorthKeeping: (image: StoredImage) => boolean,
): RemovalPlan {
  const { images, leases } = contents;
  const keptImages = images.filter(({ id }) =>
    leases.some(({ holder, imageId }) => imageId === id && liveHolders.has(holder)),
  );
  const bytesMax = measureImages(contents, keptImages) + unusedBytesMax;
  const removedImages: StoredImage[] = [];
  const unusedImages = images.filter((image) => !keptImages.includes(image));
  for (const image of unusedImages.toSorted((a, b) => b.usedAt - a.usedAt)) {
    const fits = measureImages(contents, [...keptImages, image]) <= bytesMax;
    (fits && isWorthKeeping(image) ? keptImages : removedImages).push(image);
  }
  return {
    imageIds: removedImages.map(({ id }) => id),
    leases: leases.filter(({ holder }) => !liveHolders.has(holder)),
    removedImages,
    keptImages,
    freedBytes: measureStore(contents) - measureImages(contents, keptImages),
  };
}

/** Returns the size of the images' layers. A layer that several of them have counts once. */
export function measureImages(
  { layerBytes }: StoreContents,
  images: readonly StoredImage[],
): number {
  const layers = new Set(images.flatMap((image) => image.layers));
  return [...layers].reduce((sum, layer) => sum + (layerBytes[layer] ?? 0), 0);
}

export function measureStore({ layerBytes, unfinishedBytes }: StoreContents): number {
  return Object.values(layerBytes).reduce((sum, bytes) => sum + bytes, unfinishedBytes);
}
