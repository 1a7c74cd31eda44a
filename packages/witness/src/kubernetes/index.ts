// The fault proxy for Kubernetes API servers. It has a separate entry point, so that etcd users do
// not load it.
export { KubernetesWitness } from './witness.js';
export type { OpenFront } from './witness.js';
export { bypass } from './bypass.js';
export { trustingFlags } from './links/api-server.js';
export type { ApiServerAddress } from './links/api-server.js';
export { unavailable } from './links/statuses.js';
export { casesOf, isInDoubt } from './names/cases.js';
export { isOfTest, rolesOf } from './names/roles.js';
export type { Roles } from './names/roles.js';
export type { ObjectChange } from './names/changes.js';
export type { KubernetesSeen } from './names/seen.js';
export { isAside } from './names/seen.js';
export { faultEndIn, isOfInformer, testWritesIn, watchesEndIn } from './names/times.js';
export { settledMs } from './run/pauses.js';
export type { Pause } from './run/pauses.js';
export { freePort } from '../machine/ports.js';
