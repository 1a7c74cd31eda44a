// Tracks how long each peer has been connected, as etcd would count it. This member may close and
// redial the connection to a paused or partitioned peer, whereas etcd keeps it open for minutes. So
// such a gap does not reset the uptime.
import type { Clock } from '@corral/kit';
import type { NodeId } from '@corral/raft';
import type { PeerDownReason } from '../../peer/transport.js';

/**
 * How long an etcd connection survives a silent peer. TCP closes it after nine unanswered
 * keep-alive probes, sent 30 s apart.
 */
export const tcpKeepAliveTimeoutMs = 300_000;

export class ConnectionUptime {
  readonly #clock: Clock;
  readonly #graceMs: number;
  readonly #peers = new Map<NodeId, { readonly since: number; silentSince: number }>();

  /**
   * `silenceMs` is the transport's silence timeout. When the transport reports a peer as silent,
   * that much time has already passed.
   */
  constructor(clock: Clock, silenceMs: number) {
    this.#clock = clock;
    this.#graceMs = tcpKeepAliveTimeoutMs - silenceMs;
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

  /** Returns how long the peer has been connected, or undefined if it is disconnected. */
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
