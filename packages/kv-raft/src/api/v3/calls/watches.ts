// Tracks a member's Watch streams and other calls that wait for events, and ends them when the
// member stops. In the 'quick' failover mode, it also ends them after a long time without a leader,
// so that clients move to another member.
import type { WatchResponse } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Clock } from '@corral/kit';
import type { Caller } from './callers.js';
import type { StreamClient } from './calls.js';
import { etcdError } from './errors.js';
import type { V3Member } from './v3-member.js';
import { WaitingCalls } from './waiting-calls.js';
import { WatchStream } from './watch-call.js';

export type WatchStats = {
  readonly streams: number;
  readonly watchers: number;
  /** Watchers that are still catching up from the history. */
  readonly slowWatchers: number;
  /** Events that are queued because of backpressure. */
  readonly pendingEvents: number;
};

export class WatchRegistry {
  readonly #member: V3Member;
  readonly #streams = new Set<WatchStream>();
  readonly #waitingCalls = new WaitingCalls();
  readonly #timers: readonly { cancel(): void }[];
  readonly #leaderlessTimeoutMs: number;

  constructor(member: V3Member, clock: Clock, leaderlessTimeoutMs: number) {
    this.#member = member;
    this.#leaderlessTimeoutMs = leaderlessTimeoutMs;
    this.#timers = [
      clock.every(member.limits.watchProgressMs, () => this.#notifyIdleWatches(), {
        background: true,
      }),
      clock.every(leaderlessTimeoutMs / 3, () => this.#checkLeader(), { background: true }),
    ];
  }

  open(client: StreamClient<WatchResponse>, caller: Caller): WatchStream {
    const stream: WatchStream = new WatchStream(this.#member, client, caller, () => {
      this.#streams.delete(stream);
      unregister();
    });
    this.#streams.add(stream);
    const unregister = this.#waitingCalls.register(stream);
    return stream;
  }

  get stats(): WatchStats {
    const watchers = [...this.#streams].flatMap((stream) => stream.watchers);
    const pending = [...this.#streams].map(({ pendingEvents }) => pendingEvents);
    const slow = watchers.filter(({ isBehind }) => isBehind);
    return {
      streams: this.#streams.size,
      watchers: watchers.length,
      slowWatchers: slow.length,
      pendingEvents: pending.reduce((sum, count) => sum + count, 0),
    };
  }

  /** Registers another call that waits for events. Returns a function that unregisters it. */
  register(call: Parameters<WaitingCalls['register']>[0]): () => void {
    return this.#waitingCalls.register(call);
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel();
    // Send the waiting calls an error only in the 'quick' failover mode. In the 'etcd' mode, clients just lose
    // their connections.
    const { failover } = this.#member.backend;
    if (failover === 'quick') this.#waitingCalls.close(etcdError('serverStopped'));
  }

  #notifyIdleWatches(): void {
    for (const stream of this.#streams) stream.notifyIdleWatches();
  }

  #checkLeader(): void {
    const { backend } = this.#member;
    // Like etcd, keep watches open without a leader. `LeaderMonitor` ends those that require one.
    if (backend.failover === 'etcd') return;
    // Fail the waiting calls after too long without a leader, so that clients reconnect to another member.
    // Avoid the message "no leader", because it makes Go clients give up instead.
    if (backend.raft.leaderlessMs > this.#leaderlessTimeoutMs && backend.members().length > 1) {
      this.#waitingCalls.failAll(
        new GrpcError(grpcStatus.unavailable, 'etcdserver: lost the leader'),
      );
    }
  }
}
