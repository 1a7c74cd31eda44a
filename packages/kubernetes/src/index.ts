// The package's public API.

// Testing operators
export { findPrograms } from './control-plane/programs.js';
export type { Programs } from './control-plane/programs.js';
export { Testbed } from './testbed.js';
// The control plane on its own
export { ControlPlane } from './control-plane/control-plane.js';
export { Refusal } from './control-plane/api.js';
export type { Change, KubernetesApi, KubernetesObject } from './control-plane/api.js';
