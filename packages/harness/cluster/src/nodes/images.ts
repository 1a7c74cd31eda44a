// Re-exports the image API of `@corral/images` for code that imports it from this package.
export {
  buildImages,
  connectEngine,
  imageTargets,
  listImages,
  loadImage,
  nodeImageReference,
  removeImages,
} from '@corral/images';
export type { BuiltImage, Engine, ImageTarget, RemovedImage, StoredImage } from '@corral/images';
