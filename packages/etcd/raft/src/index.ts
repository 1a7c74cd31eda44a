// The exports for hosts of the Raft core.

// The node
export { RaftNode } from './node.js';
// Messages and log data
export type {
  Append,
  Entry,
  HardState,
  MembershipChange,
  Message,
  NodeId,
  Recovered,
  SnapshotMeta,
  Term,
  VoteRequest,
} from './messages.js';
// Effects
export type {
  FailedRead,
  AcceptedProposal,
  ReadState,
  Ready,
  Rejection,
  Role,
  SoftState,
  Status,
} from './ready.js';
// Configuration
export { defaultConfig, validateConfig } from './config.js';
export type { RaftConfig } from './config.js';
// Errors
export { RaftError } from './errors.js';
