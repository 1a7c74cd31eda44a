// The layer store, for Corral's other packages.
export { findEngine } from '@corral/images/engine';
export { listSharedLayers, removeSharedLayers } from '../nodes/docker/images/shared-layers.js';
export type { SharedImage, SharedLayers } from '../nodes/docker/images/shared-layers.js';
