// The exports for Corral's other packages.

// The exports for testing operators.
export { findBinaries } from './control-plane/binaries.js';
export type { KubernetesBinaries } from './control-plane/binaries.js';
export { mayDownloadAssets } from './control-plane/project-assets.js';
export { Testbed } from './testbed.js';
// The exports for running a control plane on its own.
export { ControlPlane } from './control-plane/control-plane.js';
export { KubernetesApiError } from './control-plane/api.js';
export type { KubernetesApi, KubernetesObject } from './control-plane/api.js';
