// A proxy between an application and etcd that injects one fault into a chosen request.
export { FaultProxy } from './etcd/fault-proxy.js';
export { InlineFaultProxy } from './etcd/inline-fault-proxy.js';
export type { InMemorySocket } from './etcd/in-memory-socket.js';
export type { HoldOptions } from './etcd/injection/request-hold.js';
export { WitnessError } from './injection/witness-error.js';
export type { ProxyTlsOptions } from './etcd/connections/member-proxy.js';
export { PassThroughProxy } from './etcd/pass-through-proxy.js';
export { findFreePort } from './host/ports.js';
export { learnVocabulary, applyVocabulary } from './requests/vocabulary.js';
export type { PendingFault } from './injection/pending-faults.js';
export { outageMs } from './injection/run.js';
export type { KeyVocabulary } from './requests/vocabulary.js';
export { haveCommonKeys, singleKeyRange } from './requests/key-ranges.js';
export type { KeyRange } from './requests/key-ranges.js';
export {
  selectFaults,
  selectRaceFaults,
  selectSimilarFaults,
} from './etcd/requests/select-faults.js';
export { digestValue } from './etcd/requests/digest.js';
export { conditionUnmet } from './etcd/requests/request-record.js';
export type { EtcdRequestRecord, KeyWrite } from './etcd/requests/request-record.js';
export { getRequestClass, requestFaultKinds, injectedMark } from './requests/types.js';
export type {
  RequestFault,
  RequestFaultKind,
  ProtocolName,
  RecordedRequest,
  RequestType,
} from './requests/types.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `FaultProxy`. */
  FaultProxy as Witness,
} from './etcd/fault-proxy.js';
export {
  /** @deprecated Use `InlineFaultProxy`. */
  InlineFaultProxy as LinkWitness,
} from './etcd/inline-fault-proxy.js';
export type {
  /** @deprecated Use `InMemorySocket`. */
  InMemorySocket as LocalEnd,
} from './etcd/in-memory-socket.js';
export type {
  /** @deprecated Use `ProxyTlsOptions`. */
  ProxyTlsOptions as Tls,
} from './etcd/connections/member-proxy.js';
export {
  /** @deprecated Use `PassThroughProxy`. */
  PassThroughProxy as FaithfulProxy,
  /** @deprecated Use `PassThroughProxy`. */
  PassThroughProxy as SideDoor,
} from './etcd/pass-through-proxy.js';
export {
  /** @deprecated Use `findFreePort`. */
  findFreePort as freePort,
} from './host/ports.js';
export {
  /** @deprecated Use `learnVocabulary`. */
  learnVocabulary as learn,
  /** @deprecated Use `applyVocabulary`. */
  applyVocabulary as namedBy,
  /** @deprecated Use `KeyVocabulary`. */
  type KeyVocabulary as Vocabulary,
} from './requests/vocabulary.js';
export type {
  /** @deprecated Use `PendingFault`. */
  PendingFault as NextFailure,
} from './injection/pending-faults.js';
export {
  /** @deprecated Use `selectFaults`. */
  selectFaults as casesOf,
  /** @deprecated Use `selectRaceFaults`. */
  selectRaceFaults as racesOf,
  /** @deprecated Use `selectSimilarFaults`. */
  selectSimilarFaults as similarCasesOf,
} from './etcd/requests/select-faults.js';
export type {
  /** @deprecated Use `EtcdRequestRecord`. */
  EtcdRequestRecord as EtcdSeen,
} from './etcd/requests/request-record.js';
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
} from './requests/types.js';
