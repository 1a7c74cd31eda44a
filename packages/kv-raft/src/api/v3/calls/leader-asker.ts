// Sends lease requests to the leader the way etcd does (3.5, `LeaseRenew` in
// etcdserver/v3_server.go). A request is retried if the leader exits or steps down, or if the
// connection to it is lost and restored. A request to an unresponsive leader waits until it times
// out.
import { setMaxListeners } from 'node:events';
import type { Clock } from '@corral/kit';
import type { Backend, RequestFailure } from '../../../member/backend.js';
import { requestMsMax } from '../../../member/limits.js';
import { refusal } from './refusals.js';

/** The delay before a retry, and the interval between checks on a leader that has not responded yet. */
const pauseMs = 50;

/** Failures which mean that the leader is unreachable or has stepped down. */
export const ofLeader: readonly RequestFailure[] = [
  'E_RAFT_LEADER_CHANGED',
  'E_RAFT_TIMEOUT',
  'E_RAFT_TIMEOUT_LEADER_FAILED',
  'E_RAFT_TIMEOUT_CONNECTION_LOST',
  'E_RAFT_NEVER_SENT',
  'E_RAFT_DROPPED',
];

export class LeaderAsker {
  readonly #backend: Backend;
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #end = new AbortController();
  /** The leader that a request last observed, and when it was first observed. */
  #known: { readonly leader: string | undefined; readonly since: number };

  constructor(backend: Backend, clock: Clock, electionMs: number) {
    this.#backend = backend;
    this.#clock = clock;
    this.#electionMs = electionMs;
    this.#known = { leader: undefined, since: clock.now() };
    setMaxListeners(0, this.#end.signal);
  }

  /** Calls `send` until it succeeds or times out. `send` returns undefined if it failed because of the leader. */
  async ask<Answer>(send: () => Promise<Answer | undefined>): Promise<Answer> {
    const deadline = this.#clock.now() + requestMsMax(this.#electionMs);
    while (this.#clock.now() < deadline) {
      const leader = await this.#leader(deadline);
      const answer = await this.#askOne(leader, send, deadline);
      if (answer !== undefined) return answer;
      await this.#sleep(pauseMs);
    }
    throw refusal('timedOut');
  }

  close(): void {
    this.#end.abort();
  }

  /** While there is no leader, checks once per election timeout. */
  async #leader(deadline: number): Promise<string> {
    for (;;) {
      const { leaderId } = this.#backend.raft;
      if (leaderId !== undefined) return leaderId;
      const leftMs = deadline - this.#clock.now();
      await this.#sleep(Math.min(this.#electionMs, leftMs));
      if (leftMs <= this.#electionMs) throw refusal('noLeader');
    }
  }

  /** Resolves to undefined if the request should be retried or the deadline has passed. */
  #askOne<Answer>(
    leader: string,
    send: () => Promise<Answer | undefined>,
    deadline: number,
  ): Promise<Answer | undefined> {
    if (this.#isLost(leader)) return Promise.resolve(undefined);
    const link = this.#backend.linkTo(leader);
    return new Promise((resolve) => {
      const looking = this.#clock.every(pauseMs, () => look(), { background: true });
      const settle = (answer?: Promise<Answer | undefined>): void => {
        looking.cancel();
        resolve(answer);
      };
      const look = (): void => {
        const now = this.#backend.linkTo(leader);
        // A request in flight is lost with its connection.
        const isBack = typeof now === 'number' && now !== link;
        if (isBack || this.#isLost(leader) || this.#clock.now() >= deadline) settle();
      };
      const answer = send();
      answer.then(
        (it) => it !== undefined && settle(answer),
        () => settle(answer),
      );
    });
  }

  /**
   * True if the leader's process has exited, or if it is reachable and no longer the leader. An
   * unresponsive leader does not count as lost.
   */
  #isLost(leader: string): boolean {
    const backend = this.#backend;
    const { leaderId } = backend.raft;
    const now = this.#clock.now();
    if (leaderId !== this.#known.leader) this.#known = { leader: leaderId, since: now };
    if (leader === backend.memberId) return leaderId !== leader;
    const link = backend.linkTo(leader);
    if (typeof link !== 'number') return link === 'ended';
    // The connection to a paused member still appears to be up for one election timeout.
    return leaderId !== leader && now - this.#known.since > this.#electionMs;
  }

  async #sleep(ms: number): Promise<void> {
    await this.#clock.sleep(ms, { signal: this.#end.signal }).catch(() => {
      throw refusal('serverStopped');
    });
  }
}
