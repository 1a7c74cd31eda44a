// Tracks how long each peer has been connected, as etcd would see it. etcd's connections survive
// for a while when the peer is paused or partitioned, whereas this member may close them sooner and
// redial.
import type { Clock } from '@corral/kit';
import type { NodeId } from '@corral/raft';
import type { PeerDownReason } from '../../peer/transport.js';

/** etcd's connections close after nine unanswered TCP keep-alive probes, sent 30 s apart. */
export const silenceMsMax = 300_000;

export class ConnectionUptime {
  readonly #clock: Clock;
  readonly #graceMs: number;
  readonly #peers = new Map<NodeId, { readonly since: number; silentSince: number }>();

  /** `silenceMs` is how long a peer has already been silent when the transport reports it as silent. */
  constructor(clock: Clock, silenceMs: number) {
    this.#clock = clock;
    this.#graceMs = silenceMsMax - silenceMs;
  }

  onPeerUp(id: NodeId): void {
    const since = this.#findConnection(id)?.since ?? this.#clock.now();
    this.#peers.set(id, { since, silentSince: Infinity });
  }

  onPeerDown(id: NodeId, reason: PeerDownReason): void {
    const peer = this.#peers.get(id);
    if (reason !== 'silent') this.#peers.delete(id);
    else if (peer !== undefined) peer.silentSince = Math.min(peer.silentSince, this.#clock.now());
  }

  /** Returns undefined if the peer is not connected. */
  uptimeMs(id: NodeId): number | undefined {
    const peer = this.#findConnection(id);
    return peer && this.#clock.now() - peer.since;
  }

  #findConnection(id: NodeId): { readonly since: number } | undefined {
    const peer = this.#peers.get(id);
    if (peer === undefined) return undefined;
    return this.#clock.now() - peer.silentSince >= this.#graceMs ? undefined : peer;
  }
}
