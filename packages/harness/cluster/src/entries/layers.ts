// The layer store, for Corral's other packages. These exports may change in any release.
export { findEngine } from '@corral/images/engine';
export { listSharedLayers, removeSharedLayers } from '../nodes/docker/images/shared-layers.js';
export type { SharedImage, SharedLayers } from '../nodes/docker/images/shared-layers.js';
