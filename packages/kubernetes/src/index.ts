// The names that other packages may use.

// for tests of operators
export { findPrograms } from './control-plane/programs.js';
export type { Programs } from './control-plane/programs.js';
export { Testbed } from './testbed.js';
// the control plane alone
export { ControlPlane } from './control-plane/control-plane.js';
export { Refusal } from './control-plane/api.js';
export type { Change, KubernetesApi, KubernetesObject } from './control-plane/api.js';
