// A proxy between an application and etcd that injects one fault into a chosen request.
export { FaultProxy } from './etcd/witness.js';
export { InlineFaultProxy } from './etcd/link-witness.js';
export type { InMemorySocket } from './etcd/local-end.js';
export { WitnessError } from './run/witness-error.js';
export type { ProxyTlsOptions } from './etcd/links/member-proxy.js';
export { PassThroughProxy, PassThroughProxy as SideDoor } from './etcd/faithful-proxy.js';
export { findFreePort } from './machine/ports.js';
export { learnVocabulary, applyVocabulary } from './names/vocabulary.js';
export type { PendingFault } from './run/awaited-failures.js';
export { outageMs } from './run/run.js';
export type { KeyVocabulary } from './names/vocabulary.js';
export { haveCommonKeys } from './names/key-ranges.js';
export { selectFaults, selectRaceFaults, selectSimilarFaults } from './etcd/names/cases.js';
export { conditionUnmet } from './etcd/names/seen.js';
export type { EtcdRequestRecord } from './etcd/names/seen.js';
export { getRequestClass, requestFaultKinds, injectedMark } from './names/seen.js';
export type {
  RequestFault,
  RequestFaultKind,
  ProtocolName,
  RecordedRequest,
  RequestType,
} from './names/seen.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `FaultProxy`. */
  FaultProxy as Witness,
} from './etcd/witness.js';
export {
  /** @deprecated Use `InlineFaultProxy`. */
  InlineFaultProxy as LinkWitness,
} from './etcd/link-witness.js';
export type {
  /** @deprecated Use `InMemorySocket`. */
  InMemorySocket as LocalEnd,
} from './etcd/local-end.js';
export type {
  /** @deprecated Use `ProxyTlsOptions`. */
  ProxyTlsOptions as Tls,
} from './etcd/links/member-proxy.js';
export {
  /** @deprecated Use `PassThroughProxy`. */
  PassThroughProxy as FaithfulProxy,
} from './etcd/faithful-proxy.js';
export {
  /** @deprecated Use `findFreePort`. */
  findFreePort as freePort,
} from './machine/ports.js';
export {
  /** @deprecated Use `learnVocabulary`. */
  learnVocabulary as learn,
  /** @deprecated Use `applyVocabulary`. */
  applyVocabulary as namedBy,
  /** @deprecated Use `KeyVocabulary`. */
  type KeyVocabulary as Vocabulary,
} from './names/vocabulary.js';
export type {
  /** @deprecated Use `PendingFault`. */
  PendingFault as NextFailure,
} from './run/awaited-failures.js';
export {
  /** @deprecated Use `selectFaults`. */
  selectFaults as casesOf,
  /** @deprecated Use `selectRaceFaults`. */
  selectRaceFaults as racesOf,
  /** @deprecated Use `selectSimilarFaults`. */
  selectSimilarFaults as similarCasesOf,
} from './etcd/names/cases.js';
export type {
  /** @deprecated Use `EtcdRequestRecord`. */
  EtcdRequestRecord as EtcdSeen,
} from './etcd/names/seen.js';
export {
  /** @deprecated Use `getRequestClass`. */
  getRequestClass as classOf,
  /** @deprecated Use `requestFaultKinds`. */
  requestFaultKinds as failureKinds,
  /** @deprecated Use `RequestFault`. */
  type RequestFault as Failure,
  /** @deprecated Use `RequestFaultKind`. */
  type RequestFaultKind as FailureKind,
  /** @deprecated Use `RecordedRequest`. */
  type RecordedRequest as Seen,
  /** @deprecated Use `RequestType`. */
  type RequestType as Sort,
} from './names/seen.js';
