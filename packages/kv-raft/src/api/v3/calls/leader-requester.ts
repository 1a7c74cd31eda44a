// Sends lease requests to the leader the way etcd does (3.5, `LeaseRenew` in
// etcdserver/v3_server.go). A request is retried if the leader exits or steps down, or if the
// connection to it is lost and restored. A request to an unresponsive leader waits until it times
// out.
import { setMaxListeners } from 'node:events';
import type { Clock } from '@corral/kit';
import type { Backend, RequestFailure } from '../../../member/common/backend.js';
import { requestTimeoutMs } from '../../../member/common/limits.js';
import { etcdError } from './errors.js';

/** The delay before a retry, and the interval between checks on a leader that has not responded yet. */
const retryIntervalMs = 50;

/** The failures that mean that the leader is unreachable or has stepped down. */
export const leaderFailures: readonly RequestFailure[] = [
  'E_RAFT_LEADER_CHANGED',
  'E_RAFT_TIMEOUT',
  'E_RAFT_TIMEOUT_LEADER_FAILED',
  'E_RAFT_TIMEOUT_CONNECTION_LOST',
  'E_RAFT_NEVER_SENT',
  'E_RAFT_DROPPED',
];

export class LeaderRequester {
  readonly #backend: Backend;
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #shutdown = new AbortController();
  /** The leader that was seen at the most recent check, and the time when it was first seen. */
  #observedLeader: { readonly leader: string | undefined; readonly since: number };

  constructor(backend: Backend, clock: Clock, electionMs: number) {
    this.#backend = backend;
    this.#clock = clock;
    this.#electionMs = electionMs;
    this.#observedLeader = { leader: undefined, since: clock.now() };
    setMaxListeners(0, this.#shutdown.signal);
  }

  /**
   * Calls `send` until it succeeds or times out. `send` returns undefined to request a retry after
   * a leader failure.
   */
  async request<Response>(send: () => Promise<Response | undefined>): Promise<Response> {
    const deadline = this.#clock.now() + requestTimeoutMs(this.#electionMs);
    while (this.#clock.now() < deadline) {
      const leader = await this.#waitForLeader(deadline);
      const response = await this.#tryLeader(leader, send, deadline);
      if (response !== undefined) return response;
      await this.#sleep(retryIntervalMs);
    }
    throw etcdError('timedOut');
  }

  close(): void {
    this.#shutdown.abort();
  }

  /** Waits until there is a leader and returns its ID. It polls once per election timeout. */
  async #waitForLeader(deadline: number): Promise<string> {
    for (;;) {
      const { leaderId } = this.#backend.raft;
      if (leaderId !== undefined) return leaderId;
      const remainingMs = deadline - this.#clock.now();
      await this.#sleep(Math.min(this.#electionMs, remainingMs));
      if (remainingMs <= this.#electionMs) throw etcdError('noLeader');
    }
  }

  /** Makes one attempt. Resolves to undefined if the request should be retried or the deadline has passed. */
  #tryLeader<Response>(
    leader: string,
    send: () => Promise<Response | undefined>,
    deadline: number,
  ): Promise<Response | undefined> {
    if (this.#isLeaderLost(leader)) return Promise.resolve(undefined);
    const connectionState = this.#backend.linkTo(leader);
    return new Promise((resolve) => {
      const timer = this.#clock.every(retryIntervalMs, () => check(), { background: true });
      const settle = (response?: Promise<Response | undefined>): void => {
        timer.cancel();
        resolve(response);
      };
      const check = (): void => {
        const currentConnectionState = this.#backend.linkTo(leader);
        // After a reconnect, retry: the request may have been lost with the old connection.
        const hasReconnected =
          typeof currentConnectionState === 'number' && currentConnectionState !== connectionState;
        if (hasReconnected || this.#isLeaderLost(leader) || this.#clock.now() >= deadline) settle();
      };
      const response = send();
      response.then(
        (value) => value !== undefined && settle(response),
        () => settle(response),
      );
    });
  }

  /**
   * Returns whether `leader` can no longer serve the request: its process has exited, or it is
   * reachable but has stepped down. An unresponsive leader does not count as lost.
   */
  #isLeaderLost(leader: string): boolean {
    const backend = this.#backend;
    const { leaderId } = backend.raft;
    const now = this.#clock.now();
    if (leaderId !== this.#observedLeader.leader)
      this.#observedLeader = { leader: leaderId, since: now };
    if (leader === backend.memberId) return leaderId !== leader;
    const connectionState = backend.linkTo(leader);
    if (typeof connectionState !== 'number') return connectionState === 'ended';
    // The connection to a paused member looks healthy for one election timeout, so wait that long
    // before concluding that the old leader is reachable.
    return leaderId !== leader && now - this.#observedLeader.since > this.#electionMs;
  }

  async #sleep(ms: number): Promise<void> {
    await this.#clock.sleep(ms, { signal: this.#shutdown.signal }).catch(() => {
      throw etcdError('serverStopped');
    });
  }
}
