// Re-exports the image API of `@corral/images` for code that imports it from this package.
export {
  buildImages,
  connectEngine,
  findNodeImage,
  imageReference,
  imageTargets,
  listImages,
  loadImage,
  nodeImageReference,
  removeImages,
} from '@corral/images';
export type {
  BuildOptions,
  BuildStep,
  BuiltImage,
  Engine,
  ImageTarget,
  LoadedImage,
  RemovedImage,
  StoredImage,
} from '@corral/images';
