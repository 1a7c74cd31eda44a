// A proxy between an application and etcd that injects one fault into a chosen request.
export { Witness } from './etcd/witness.js';
export { LinkWitness } from './etcd/link-witness.js';
export type { LocalEnd } from './etcd/local-end.js';
export { WitnessError } from './run/witness-error.js';
export type { Tls } from './etcd/links/member-proxy.js';
export { FaithfulProxy, FaithfulProxy as SideDoor } from './etcd/faithful-proxy.js';
export { freePort } from './machine/ports.js';
export { learn, namedBy } from './names/vocabulary.js';
export type { NextFailure } from './run/awaited-failures.js';
export { outageMs } from './run/run.js';
export type { Vocabulary } from './names/vocabulary.js';
export { haveCommonKeys } from './names/key-ranges.js';
export { casesOf, racesOf, similarCasesOf } from './etcd/names/cases.js';
export { conditionUnmet } from './etcd/names/seen.js';
export type { EtcdSeen } from './etcd/names/seen.js';
export { classOf, failureKinds, injectedMark } from './names/seen.js';
export type { Failure, FailureKind, ProtocolName, Seen, Sort } from './names/seen.js';
