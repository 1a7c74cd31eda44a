// Names that earlier releases of `@corral/witness` exported.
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
