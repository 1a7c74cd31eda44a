// The options of `EtcdServer`: the state recovered from disk, injected dependencies, and settings
// from flags.
import type { Clock, Logger } from '@corral/kit';
import type { RaftConfig, RaftNode } from '@corral/raft';
import type { Backend } from './common/backend.js';
import type { StateMachine } from './state/machine.js';
import type { MemberMetrics } from './common/member-metrics.js';
import type { FailoverMode } from '../config/failover.js';
import type { RecoveredState, Storage } from '../disk/storage.js';
import type { PeerAddress, Transport, TransportEvents } from '../peer/transport.js';

export type EtcdServerOptions = {
  readonly name: string;
  readonly advertiseClientUrls: readonly string[];
  readonly recovered: RecoveredState;
  /**
   * The peers that a joining member connects to, until its log contains the entry that adds it to
   * the cluster. Empty after a restart, as in etcd.
   */
  readonly seedPeers: readonly PeerAddress[];
  readonly storage: Storage;
  /** The server passes itself as `events`. */
  readonly makeTransport: (events: TransportEvents) => Transport;
  readonly raft: Omit<RaftConfig, 'id'>;
  /** Creates the Raft core, for callers that need to observe it. Defaults to a plain `RaftNode`. */
  readonly makeCore?: (...args: ConstructorParameters<typeof RaftNode>) => RaftNode;
  readonly tickMs: number;
  readonly snapshotCount: number;
  /** How many entries the log retains after a snapshot. Defaults to `catchUpEntries` in storage.ts. */
  readonly keptEntries?: number;
  readonly strictReconfigCheck: boolean;
  /** The maximum number of learners (`--max-learners`). Defaults to etcd's limit. */
  readonly learnersMax?: number | undefined;
  /** How quorum reads are served: with ReadIndex, or as one log entry per read, as in etcd 2.3. */
  readonly quorumRead: 'index' | 'log';
  readonly failover: FailoverMode;
  /** How many past events are kept so that a watch can start at an earlier index. Defaults to 1,000, as in etcd. */
  readonly historyMax?: number;
  /** The v3 state machine. Without it, this member tells its peers that it supports only v2. */
  readonly v3?: StateMachine | undefined;
  /** The etcd version that this member reports at /version. Defaults to 2.3. */
  readonly version?: string | undefined;
  /** Identifies this process's proposals. Must be unique across all members and all their restarts. */
  readonly session: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly setLogLevel: Backend['setLogLevel'];
  /** Runs a function after pending I/O has been handled, like `setImmediate`. */
  readonly defer: (run: () => void) => void;
  readonly onFatal: (error: unknown) => void;
  readonly onRemoved: () => void;
  readonly metrics?: MemberMetrics | undefined;
};
