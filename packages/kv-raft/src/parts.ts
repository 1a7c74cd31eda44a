// A second entry point, which exports a member's components for programs that supply their own
// clock, network and disk (@corral/sim). To run a complete server, use index.ts.

// The member
export { MemberLifecycle } from './member-lifecycle.js';
export { EtcdServer } from './member/etcd-server.js';
export { peerSilenceTimeoutMs } from './member/requests/failover.js';
export { findPublisher } from './member/membership/known-peers.js';
export { encodeChangeContext } from './member/state/members.js';
export type { Backend, Member, MemberOutcome, WriteOutcome } from './member/common/backend.js';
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
export { DiskError } from './disk/errors.js';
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
