// A second entry point, which exports a member's components for programs that supply their own
// clock, network and disk (@corral/sim). To run a complete server, use index.ts. This entry was
// formerly named "@corral/kv-raft/host".

// The member
export { MemberLifecycle } from './member-lifecycle.js';
export type { MemberLifecycleOptions } from './member-lifecycle.js';
export { EtcdServer } from './member/etcd-server.js';
export type { EtcdServerOptions } from './member/etcd-server-options.js';
export { peerSilenceTimeoutMs } from './member/requests/failover.js';
export { findPublisher } from './member/membership/known-peers.js';
export { encodeChangeContext } from './member/state/members.js';
export type {
  Backend,
  Member,
  MemberOutcome,
  RequestFailure,
  WriteOutcome,
} from './member/common/backend.js';
export { createApp } from './api/v2/app.js';
export type { App } from './api/v2/app.js';
export { createV3Components } from './api/v3/v3-api.js';
export { BcryptHasher } from './auth/hasher.js';
export { readV3Settings } from './config/v3-settings.js';
export type { V3Machine } from './api/v3/machine/v3-machine.js';

// The data directory
export { createMember, openMember } from './disk/data-dir.js';
export type { DataDirOptions, NewMember } from './disk/data-dir.js';
export { toFileContent } from './disk/disk-fs.js';
export type { DiskFile, DiskFs } from './disk/disk-fs.js';
export { DiskError, StorageFailure } from './disk/errors.js';
export type { RecoveredState, SaveBatch, SnapshotWriter, Storage } from './disk/storage.js';

// The peer protocol
export {
  decodeHostMessage,
  decodeMessage,
  encodeHostMessage,
  encodeMessage,
} from './peer/codec.js';
export type { EncodedFrame } from './peer/codec.js';
export type {
  HostMessage,
  PeerAddress,
  PeerDownReason,
  PeerStats,
  SnapshotFiles,
  Transport,
  TransportEvents,
} from './peer/transport.js';

// Deprecated aliases for names that earlier releases exported.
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
