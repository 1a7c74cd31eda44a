// An in-memory network in which all members are connected until a test partitions them. Messages
// are delivered in order, each in its own `setImmediate` callback. They pass through the real
// codec, so members never share objects.
import type { Message, NodeId } from '@corral/raft';
import {
  decodeHostMessage,
  decodeMessage,
  encodeHostMessage,
  encodeMessage,
} from '../../../src/peer/codec.js';
import type { EncodedFrame } from '../../../src/peer/codec.js';
import type {
  HostMessage,
  PeerAddress,
  PeerDownReason,
  PeerStats,
  SnapshotFiles,
  Transport,
  TransportEvents,
} from '../../../src/peer/transport.js';

type Member = { readonly transport: MemoryTransport; readonly events: TransportEvents };

export class MemoryNetwork {
  readonly #members = new Map<NodeId, Member>();
  readonly #isolated = new Set<NodeId>();
  shouldDrop: (message: Message | HostMessage, from: NodeId, to: NodeId) => boolean = () => false;
  /**
   * Members that are partitioned while their connections stay open. Messages to and from them are
   * delayed until the partition heals.
   */
  #stalled: ReadonlySet<NodeId> = new Set();
  #delayed: (() => void)[] = [];

  join(self: NodeId, events: TransportEvents, snapshots: SnapshotFiles): MemoryTransport {
    const transport = new MemoryTransport(this, self, snapshots);
    this.#members.set(self, { transport, events });
    return transport;
  }

  leave(self: NodeId, reason: PeerDownReason = 'lost'): void {
    this.#members.delete(self);
    for (const [, { transport }] of this.#members) transport.updateConnection(self, reason);
  }

  /** Disconnects a member from all others, or reconnects it. */
  isolate(id: NodeId, isolated = true, reason: PeerDownReason = 'lost'): void {
    if (isolated) this.#isolated.add(id);
    else this.#isolated.delete(id);
    for (const [a, { transport }] of this.#members) {
      for (const b of this.#members.keys())
        if (a === id || b === id) transport.updateConnection(b, reason);
    }
  }

  /** Holds back all messages to and from these members. Call it with an empty list to deliver the held messages. */
  stall(ids: Iterable<NodeId>): void {
    this.#stalled = new Set(ids);
    if (this.#stalled.size === 0)
      for (const deliver of this.#delayed.splice(0)) setImmediate(deliver);
  }

  isStalled(id: NodeId): boolean {
    return this.#stalled.has(id);
  }

  /** Calls `deliver` in the next event-loop iteration, or once the partition heals if either member is stalled. */
  scheduleDelivery(from: NodeId, to: NodeId, deliver: () => void): void {
    if (this.#stalled.has(from) || this.#stalled.has(to)) this.#delayed.push(deliver);
    else setImmediate(deliver);
  }

  /** Returns `other` if it is running, neither member is isolated, and it accepts `self` as a peer. */
  findReachable(self: NodeId, other: NodeId): Member | undefined {
    if (this.#isolated.has(self) || this.#isolated.has(other) || self === other) return undefined;
    const member = this.#members.get(other);
    return member?.transport.acceptsPeer(self) === true ? member : undefined;
  }

  events(self: NodeId): TransportEvents | undefined {
    return this.#members.get(self)?.events;
  }

  onPeersChanged(self: NodeId): void {
    for (const [id, { transport }] of this.#members) {
      if (id !== self) transport.updateConnection(self, 'lost');
    }
  }
}

export class MemoryTransport implements Transport {
  readonly #network: MemoryNetwork;
  readonly #self: NodeId;
  readonly #snapshots: SnapshotFiles;
  readonly #peers = new Set<NodeId>();
  readonly #connectedPeers = new Set<NodeId>();
  #startedPeers: ReadonlySet<NodeId> = new Set();
  #removed: ReadonlySet<NodeId> = new Set();

  constructor(network: MemoryNetwork, self: NodeId, snapshots: SnapshotFiles) {
    this.#network = network;
    this.#self = self;
    this.#snapshots = snapshots;
  }

  acceptsPeer(id: NodeId): boolean {
    return this.#peers.has(id) && !this.#removed.has(id);
  }

  /** Whether this member knows that `id` has run before. The real transport reports that in its handshake. */
  hasPeerStarted(id: NodeId): boolean {
    return this.#startedPeers.has(id);
  }

  /** Reports the connection to `id` as up or down if its state has changed. */
  updateConnection(id: NodeId, reason: PeerDownReason): void {
    const other = this.#peers.has(id) ? this.#network.findReachable(this.#self, id) : undefined;
    const isReachable = other !== undefined;
    if (isReachable === this.#connectedPeers.has(id)) return;
    if (isReachable) this.#connectedPeers.add(id);
    else this.#connectedPeers.delete(id);
    const events = this.#network.events(this.#self);
    setImmediate(() => {
      if (other?.transport.hasPeerStarted(this.#self) === true) events?.onStartedBefore();
      if (isReachable) events?.onPeerUp(id);
      else events?.onPeerDown(id, reason);
    });
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.kind === 'snapshot') void this.#sendSnapshot(message);
      else this.#deliver(message.to, message, encodeMessage(message));
    }
  }

  sendHost(to: NodeId, message: HostMessage): void {
    this.#deliver(to, message, encodeHostMessage(message));
  }

  setPeers(peers: readonly PeerAddress[]): void {
    const ids = peers.map(({ id }) => id);
    this.#startedPeers = new Set(peers.filter(({ hasStarted }) => hasStarted).map(({ id }) => id));
    const affectedIds = new Set([...this.#peers, ...ids]);
    this.#peers.clear();
    for (const id of ids) this.#peers.add(id);
    for (const id of affectedIds) this.updateConnection(id, 'lost');
    this.#network.onPeersChanged(this.#self);
  }

  setRemoved(ids: ReadonlySet<NodeId>): void {
    this.#removed = ids;
  }

  connected(node: NodeId): boolean {
    return this.#connectedPeers.has(node);
  }

  isSilent(node: NodeId): boolean {
    return this.#network.isStalled(node);
  }

  stats(): readonly PeerStats[] {
    return [];
  }

  close(): Promise<void> {
    this.#peers.clear();
    this.#connectedPeers.clear();
    this.#network.leave(this.#self);
    return Promise.resolve();
  }

  #deliver(to: NodeId, message: Message | HostMessage, { type, parts }: EncodedFrame): void {
    if (!this.#connectedPeers.has(to) || this.#network.shouldDrop(message, this.#self, to)) return;
    const payload = Buffer.concat(parts);
    this.#network.scheduleDelivery(this.#self, to, () => {
      const member = this.#network.findReachable(this.#self, to);
      if (member === undefined) return;
      const raftMessage = decodeMessage(type, payload, { from: this.#self, to });
      if (raftMessage !== undefined) member.events.onMessage(raftMessage);
      const hostMessage = raftMessage === undefined ? decodeHostMessage(type, payload) : undefined;
      if (hostMessage !== undefined) member.events.onHostMessage(this.#self, hostMessage);
    });
  }

  async #sendSnapshot(message: Message & { readonly kind: 'snapshot' }): Promise<void> {
    const { to, meta } = message;
    const member = this.#connectedPeers.has(to)
      ? this.#network.findReachable(this.#self, to)
      : undefined;
    const dropped = this.#network.shouldDrop(message, this.#self, to);
    if (member !== undefined && !dropped) {
      const writer = await member.transport.#snapshots.create(meta);
      for await (const chunk of this.#snapshots.read(meta)) await writer.write(Buffer.from(chunk));
      await writer.finish();
      member.events.onSnapshot(this.#self, message);
    }
    this.#network.events(this.#self)?.onSnapshotSent(to, member !== undefined && !dropped);
  }
}
