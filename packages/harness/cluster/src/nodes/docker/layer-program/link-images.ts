// Gives a booting node its images without starting Docker or copying a layer.
import type { DataRoot } from './data-root.js';
import type { LinkRequest } from './protocol.js';
import type { StoreDirectory } from './store-directory.js';

/** Returns whether the node has all the requested images afterwards. If not, they have to be copied. */
export function linkImages(
  store: StoreDirectory,
  root: DataRoot,
  { holder, images, keepsExisting }: LinkRequest,
): boolean {
  if (root.listDrivers().some((driver) => driver !== 'overlay2')) return false;
  const results = images.map(({ name, id }) => {
    const currentId = root.findImage(name);
    // If only the node has the image, keep it. The node must be able to restart after the image was removed
    // from the host.
    if (id === undefined) return currentId !== undefined;
    if (currentId !== undefined && (keepsExisting || root.isCopyOf(currentId, id))) return true;
    return store.link(root, name, { holder, imageId: id });
  });
  return results.every(Boolean);
}
