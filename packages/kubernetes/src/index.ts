// The package's public API.

// Testing operators
export { findBinaries } from './control-plane/binaries.js';
export type { KubernetesBinaries } from './control-plane/binaries.js';
export { mayDownloadAssets } from './control-plane/project-assets.js';
export { Testbed } from './testbed.js';
// The control plane on its own
export { ControlPlane } from './control-plane/control-plane.js';
export { KubernetesApiError } from './control-plane/api.js';
export type { ApiWatchEvent, KubernetesApi, KubernetesObject } from './control-plane/api.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `findBinaries`. */
  findBinaries as findPrograms,
  /** @deprecated Use `KubernetesBinaries`. */
  type KubernetesBinaries as Programs,
} from './control-plane/binaries.js';
export type {
  /** @deprecated Use `ApiWatchEvent`. */
  ApiWatchEvent as Change,
} from './control-plane/api.js';
export {
  /** @deprecated Use `KubernetesApiError`. */
  KubernetesApiError as Refusal,
} from './control-plane/api.js';
