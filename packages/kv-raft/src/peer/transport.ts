// The interface through which a member talks to its peers. A message may be lost, but is never
// altered. `PeerTransport` is the real implementation, and the tests and the simulator have
// in-memory ones.
import type { Message, NodeId, SnapshotMeta } from '@corral/raft';
import type { SnapshotWriter } from '../disk/storage.js';

/**
 * A message that is not part of Raft: a client request that is forwarded to the leader, or the
 * response to one. Requests carry IDs so that they take effect at most once (R26 in
 * mutants/RULES.md).
 */
export type HostMessage =
  /** Asks the leader to append commands. Each is the data of one log entry, and contains its request ID. */
  | { readonly kind: 'propose'; readonly commands: readonly Uint8Array[] }
  /** Like `propose`, but relayed by a follower that was mistaken for the leader. Rejections are not reported. */
  | { readonly kind: 'handOn'; readonly commands: readonly Uint8Array[] }
  /** The leader rejected the commands with these request IDs, and appended none of them. */
  | {
      readonly kind: 'proposalRefused';
      readonly requestIds: readonly number[];
      readonly reason: string;
    }
  | { readonly kind: 'proposeChange'; readonly requestId: number; readonly change: Uint8Array }
  // The leader's response to `proposeChange`. It is sent only if the change is rejected.
  | {
      readonly kind: 'changeAnswer';
      readonly requestId: number;
      readonly error: { readonly code: string; readonly message: string } | undefined;
    }
  /** Requests a read index from the leader. `round` is an ID that the response repeats. */
  | { readonly kind: 'readIndex'; readonly round: number }
  // The response to `readIndex`. `index` is undefined if the request failed.
  | {
      readonly kind: 'readIndexAnswer';
      readonly round: number;
      readonly index: number | undefined;
    };

/** Why a peer connection closed. Quick failover uses this as evidence that the leader is gone. */
export type PeerDownReason =
  /** The peer closed the connection, and the next dial got ECONNREFUSED, so its process has exited. */
  | 'refused'
  /** This side closed the connection after a long silence. The peer may be paused or partitioned. */
  | 'silent'
  /** The peer reset or closed the connection, or a previously silent peer turned out to have exited. */
  | 'lost';

export interface TransportEvents {
  onMessage(message: Message): void;
  onHostMessage(from: NodeId, message: HostMessage): void;
  /** Part of a large message has arrived, but not all of it. */
  onPart(from: NodeId): void;
  /** A snapshot from the leader has been written to disk completely, but is not installed yet. */
  onSnapshot(from: NodeId, message: Message & { readonly kind: 'snapshot' }): void;
  onSnapshotSent(to: NodeId, arrived: boolean): void;
  /** A peer reports that this member has started before. Called before any message from that peer. */
  onStartedBefore(): void;
  /** A peer has connected. `level` is its `formatLevel`, and is omitted by transports that do not check versions. */
  onPeerUp(node: NodeId, level?: number): void;
  onPeerDown(node: NodeId, reason: PeerDownReason): void;
  /** A peer reports that this member has been removed from the cluster. */
  onRemoved(): void;
}

export type PeerAddress = {
  readonly id: NodeId;
  readonly peerUrls: readonly string[];
  /**
   * Whether the peer has run before. This is sent in the handshake, so that the peer can detect
   * that it has lost its data.
   */
  readonly hasStarted?: boolean;
};

/** Network counters per peer, for /v2/stats. */
export type PeerStats = {
  readonly id: NodeId;
  readonly up: boolean;
  readonly sentMessages: number;
  readonly sentBytes: number;
  readonly receivedMessages: number;
  readonly receivedBytes: number;
  readonly failures: number;
};

export interface Transport {
  /** Sends messages to the connected peers, and drops the rest. Each peer's messages are flushed together. */
  send(messages: readonly Message[]): void;
  sendHost(to: NodeId, message: HostMessage): void;
  /** Sets the current members, excluding this one. Connections to any other IDs are closed. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Sets the IDs of removed members, which are told about their removal when they connect. */
  setRemoved(ids: ReadonlySet<NodeId>): void;
  /** Rejects peers whose `formatLevel` is below `level`, and disconnects those that are already connected. */
  requireLevel?(level: number): void;
  connected(node: NodeId): boolean;
  /** Whether the peer is connected but has sent nothing for an election timeout. */
  isSilent?(node: NodeId): boolean;
  stats(): readonly PeerStats[];
  close(): Promise<void>;
}

export interface SnapshotFiles {
  read(meta: SnapshotMeta): AsyncIterable<Uint8Array>;
  create(meta: SnapshotMeta): Promise<SnapshotWriter>;
}
