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
export type { EtcdRequestRecord, KeyWrite, RequestCaller } from './etcd/requests/request-record.js';
export { getRequestClass, requestFaultKinds, injectedMark } from './requests/types.js';
export type {
  RequestFault,
  RequestFaultKind,
  ProtocolName,
  RecordedRequest,
  RequestType,
} from './requests/types.js';
