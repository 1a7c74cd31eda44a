// Implements the peer `Transport` on the simulated network. It follows the real one (kv-raft's
// peer/ directory) in how it dials, handles lost connections, and sends snapshots on separate
// connections. Messages use the real wire encoding.
import type { Message, NodeId } from '@corral/raft';
import {
  decodeHostMessage,
  decodeMessage,
  encodeHostMessage,
  encodeMessage,
} from '@corral/kv-raft/parts';
import type {
  EncodedFrame,
  HostMessage,
  PeerAddress,
  PeerDownReason,
  PeerStats,
  SnapshotFiles,
  Transport,
  TransportEvents,
} from '@corral/kv-raft/parts';
import type { Network, Socket } from '../network/network.js';
import type { SimProcess } from '../time/process.js';
import { sendSnapshot } from './snapshot-transfer.js';

type TransportOptions = {
  readonly self: NodeId;
  readonly host: string;
  readonly process: SimProcess;
  readonly network: Network;
  readonly events: TransportEvents;
  readonly snapshots: SnapshotFiles;
  /**
   * Returns the result of connecting to `host`: a member's transport, `refused`, or `silent` (the
   * attempt times out).
   */
  readonly listener: (host: string) => SimTransport | 'refused' | 'silent';
  /** The timeout for a connection attempt. */
  readonly timeoutMs: number;
  /** Called for each Raft message before it is sent. */
  readonly onSend: (message: Message) => void;
  /** Called for each frame that arrives from another member. */
  readonly onReceive: (from: NodeId) => void;
};

type Peer = {
  readonly id: NodeId;
  host: string | undefined;
  /**
   * Whether this peer is known to have run before. The handshake passes this on to the peer, which
   * can then detect that it has lost its data.
   */
  hasStarted: boolean;
  socket: Socket | undefined;
  isDialing: boolean;
  redialDelayMs: number;
  /**
   * Whether the peer closed the last connection itself. If a new one is then refused, the peer's
   * process is gone.
   */
  closedByPeer: boolean;
  /** Whether the last connection timed out, in which case the peer may still be running. */
  timedOut: boolean;
};

const redialFirstMs = 5;
const redialMaxMs = 100;

export class SimTransport implements Transport {
  readonly #options: TransportOptions;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #snapshotsInFlight = new Set<NodeId>();
  #removed: ReadonlySet<NodeId> = new Set();
  #closed = false;

  constructor(options: TransportOptions) {
    this.#options = options;
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#options.onSend(message);
      if (message.kind === 'snapshot') this.#sendSnapshot(message);
      else this.#write(message.to, encodeMessage(message));
    }
  }

  sendHost(to: NodeId, message: HostMessage): void {
    this.#write(to, encodeHostMessage(message));
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#closed) return;
    const peerIds = new Set(peers.map(({ id }) => id));
    for (const [id, peer] of this.#peers) {
      if (peerIds.has(id)) continue;
      this.#peers.delete(id);
      peer.socket?.close();
    }
    for (const { id, peerUrls, hasStarted = false } of peers) {
      const peer = this.#getOrCreatePeer(id);
      peer.hasStarted = hasStarted;
      const previousHost = peer.host;
      peer.host = peerUrls[0] === undefined ? undefined : new URL(peerUrls[0]).hostname;
      if (previousHost === undefined && peer.host !== undefined) this.#dial(peer);
    }
  }

  setRemoved(ids: ReadonlySet<NodeId>): void {
    this.#removed = ids;
  }

  connected(node: NodeId): boolean {
    return this.#peers.get(node)?.socket !== undefined;
  }

  stats(): readonly PeerStats[] {
    return [];
  }

  close(): Promise<void> {
    this.#closed = true;
    for (const peer of this.#peers.values()) peer.socket?.close();
    return Promise.resolve();
  }

  #getOrCreatePeer(id: NodeId): Peer {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      const initial = {
        id,
        host: undefined,
        hasStarted: false,
        socket: undefined,
        isDialing: false,
      };
      peer = { ...initial, redialDelayMs: redialFirstMs, closedByPeer: false, timedOut: false };
      this.#peers.set(id, peer);
    }
    return peer;
  }

  #write(to: NodeId, { type, parts }: EncodedFrame): void {
    const socket = this.#peers.get(to)?.socket;
    if (socket !== undefined) socket.send(type, Buffer.concat(parts));
  }

  /** Connects to a peer, which takes one round trip. */
  #dial(peer: Peer): void {
    const { process, network, listener, host } = this.#options;
    if (this.#closed || peer.isDialing || peer.socket !== undefined || peer.host === undefined)
      return;
    const target = peer.host;
    peer.isDialing = true;
    const completeDial = (): void => {
      if (!peer.isDialing) return;
      const isReachable = network.isLinkUp(host, target) && network.isLinkUp(target, host);
      const remote = isReachable ? listener(target) : 'silent';
      if (remote === 'silent') {
        process.after(this.#options.timeoutMs, () => this.#onDialFailed(peer, false));
      } else if (remote === 'refused') {
        this.#onDialFailed(peer, true);
      } else {
        this.#handshake(peer, remote);
      }
    };
    process.after(network.delay() + network.delay(), completeDial);
  }

  #handshake(peer: Peer, remote: SimTransport): void {
    const { self, host, process, network, events } = this.#options;
    const rejection = remote.checkConnection(self, peer.id);
    if (rejection !== undefined) {
      if (rejection === 'removed') events.onRemoved();
      this.#onDialFailed(peer, false);
      return;
    }
    const handlers = this.#createSocketHandlers(peer.id);
    const [socket, remoteSocket] = network.connect(
      { host, process, ...handlers },
      {
        host: remote.#options.host,
        process: remote.#options.process,
        ...remote.#createSocketHandlers(self),
      },
    );
    // The remote side accepts without a network delay, since the dial has already taken a round trip.
    const { hasStarted } = peer;
    remote.#options.process.after(0, () => remote.#accept(self, remoteSocket, hasStarted));
    peer.isDialing = false;
    if (remote.#peers.get(self)?.hasStarted === true) events.onStartedBefore();
    this.#adopt(peer, socket);
  }

  /** Returns the reason to reject a connection from `from`, or undefined to accept it. */
  checkConnection(from: NodeId, to: NodeId): 'removed' | 'other' | undefined {
    if (this.#closed || to !== this.#options.self) return 'other';
    return this.#removed.has(from) ? 'removed' : undefined;
  }

  #accept(from: NodeId, socket: Socket, hasStarted: boolean): void {
    if (socket.closed) return;
    if (hasStarted) this.#options.events.onStartedBefore();
    const peer = this.#getOrCreatePeer(from);
    peer.isDialing = false;
    const oldSocket = peer.socket;
    peer.socket = undefined;
    if (oldSocket !== undefined) {
      oldSocket.close();
      this.#options.events.onPeerDown(from, 'lost');
    }
    this.#adopt(peer, socket);
  }

  #adopt(peer: Peer, socket: Socket): void {
    const oldSocket = peer.socket;
    peer.socket = socket;
    peer.closedByPeer = false;
    peer.timedOut = false;
    peer.redialDelayMs = redialFirstMs;
    oldSocket?.close();
    this.#options.events.onPeerUp(peer.id);
  }

  #createSocketHandlers(id: NodeId): {
    onFrame(type: number, payload: Buffer): void;
    onClose(closedByPeer: boolean): void;
  } {
    const getPeer = (): Peer | undefined => this.#peers.get(id);
    return {
      onFrame: (type, payload) => this.#onFrame(id, type, payload),
      onClose: (closedByPeer) => {
        const peer = getPeer();
        if (peer?.socket?.closed !== true || this.#closed) return;
        peer.socket = undefined;
        peer.closedByPeer = closedByPeer;
        peer.timedOut = !closedByPeer;
        this.#reportPeerDown(peer, closedByPeer ? 'lost' : 'silent');
        this.#dial(peer);
      },
    };
  }

  #onFrame(from: NodeId, type: number, payload: Buffer): void {
    const { events, self, onReceive } = this.#options;
    onReceive(from);
    const message = decodeMessage(type, payload, { from, to: self });
    if (message !== undefined) {
      events.onMessage(message);
      return;
    }
    const hostMessage = decodeHostMessage(type, payload);
    if (hostMessage !== undefined) events.onHostMessage(from, hostMessage);
  }

  #onDialFailed(peer: Peer, isRefused: boolean): void {
    if (!peer.isDialing) return;
    peer.isDialing = false;
    const isProcessGone = isRefused && peer.closedByPeer;
    peer.closedByPeer = false;
    if (isProcessGone) this.#reportPeerDown(peer, 'refused');
    if (isRefused && peer.timedOut) {
      peer.timedOut = false;
      this.#reportPeerDown(peer, 'lost');
    }
    this.#options.process.after(peer.redialDelayMs, () => this.#dial(peer), 'timer');
    peer.redialDelayMs = Math.min(redialMaxMs, 2 * peer.redialDelayMs);
  }

  #reportPeerDown(peer: Peer, reason: PeerDownReason): void {
    if (this.#peers.get(peer.id) === peer) this.#options.events.onPeerDown(peer.id, reason);
  }

  #sendSnapshot(message: Message & { readonly kind: 'snapshot' }): void {
    const { network, events, listener, host, self } = this.#options;
    const { to, meta } = message;
    const target = this.#peers.get(to)?.host;
    const remote = target === undefined ? 'silent' : listener(target);
    const isReachable =
      target !== undefined && network.isLinkUp(host, target) && typeof remote === 'object';
    if (
      !isReachable ||
      this.#snapshotsInFlight.has(to) ||
      remote.checkConnection(self, to) !== undefined
    ) {
      queueMicrotask(() => events.onSnapshotSent(to, false));
      return;
    }
    this.#snapshotsInFlight.add(to);
    const onStored = (): void => remote.#options.events.onSnapshot(self, message);
    sendSnapshot({ network, from: this.#options, to: remote.#options, meta, onStored }, (ok) => {
      this.#snapshotsInFlight.delete(to);
      if (!this.#closed) events.onSnapshotSent(to, ok);
    });
  }
}
