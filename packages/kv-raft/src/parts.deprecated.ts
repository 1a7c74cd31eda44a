// Names that earlier releases of `@corral/kv-raft/parts` exported.
export {
  /** @deprecated Use `MemberLifecycle`. */
  MemberLifecycle as MemberLife,
  /** @deprecated Use `MemberLifecycleOptions`. */
  type MemberLifecycleOptions as MemberLifeOptions,
} from './member-lifecycle.js';
export {
  /** @deprecated Use `peerSilenceTimeoutMs`. */
  peerSilenceTimeoutMs as silenceMsOf,
} from './member/requests/failover.js';
export {
  /** @deprecated Use `findPublisher`. */
  findPublisher as publisherIn,
} from './member/membership/known-peers.js';
export {
  /** @deprecated Use `toFileContent`. */
  toFileContent as contentOf,
} from './disk/disk-fs.js';
export type {
  /** @deprecated Use `SnapshotFiles`. */
  SnapshotFiles as SnapshotBytes,
} from './peer/transport.js';
export {
  /** @deprecated Use `createV3Components`. */
  createV3Components as prepareV3,
} from './api/v3/v3-api.js';
export type {
  /** @deprecated Use `EncodedFrame`. */
  EncodedFrame as Encoded,
} from './peer/codec.js';
