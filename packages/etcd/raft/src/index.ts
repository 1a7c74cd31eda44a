// The public API for hosts of the Raft core.

// The node
export { RaftNode } from './node.js';
// Messages and log data
export type {
  Append,
  AppendReply,
  Entry,
  HardState,
  Heartbeat,
  HeartbeatReply,
  Index,
  InstallSnapshot,
  MembershipChange,
  Message,
  NodeId,
  Recovered,
  SnapshotMeta,
  Term,
  TimeoutNow,
  VoteReply,
  VoteRequest,
} from './messages.js';
// Effects
export type {
  FailedRead,
  ProgressStatus,
  AcceptedProposal,
  ReadState,
  Ready,
  Rejection,
  Role,
  SoftState,
  Status,
  WakeRequest,
} from './ready.js';
// Configuration
export { defaultConfig, validateConfig } from './config.js';
export type { RaftConfig, RandomSource } from './config.js';
// Errors
export { RaftError } from './errors.js';
export type { RaftErrorCode } from './errors.js';
