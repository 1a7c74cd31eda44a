// Tracks linearizable reads on the leader (dissertation 6.4). A read is postponed until the leader
// has committed an entry in its term. It then joins the next heartbeat round, and is confirmed when
// a quorum replies.
// Heartbeats carry the round number, and replies echo it. Round numbers only increase, so a delayed
// reply cannot confirm a newer round.
import type { Index, NodeId } from './messages.js';
import type { FailedRead, ReadState } from './ready.js';

type Round = {
  readonly number: number;
  readonly index: Index;
  readonly ids: readonly number[];
  readonly acknowledged: Set<NodeId>;
};

export class ReadIndex {
  #postponed: number[] = [];
  #waiting: number[] = [];
  #rounds: Round[] = [];
  #lastRound = 0;
  #confirmedRound = 0;

  /** The latest outstanding round, or 0 if there is none. */
  get pendingRound(): number {
    return this.#rounds.at(-1)?.number ?? 0;
  }

  /** The latest confirmed round. */
  get confirmedRound(): number {
    return this.#confirmedRound;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  postpone(id: number): void {
    this.#postponed.push(id);
  }

  add(id: number): void {
    this.#waiting.push(id);
  }

  /** Called once an entry of the leader's term is committed. Postponed reads can then join a round. */
  releasePostponed(): void {
    if (this.#postponed.length === 0) return;
    this.#waiting.push(...this.#postponed);
    this.#postponed = [];
  }

  /** Starts a round for all waiting reads and returns its number. */
  startRound(commit: Index, self: NodeId): number {
    this.#lastRound += 1;
    const number = this.#lastRound;
    const acknowledged = new Set([self]);
    this.#rounds.push({ number, index: commit, ids: this.#waiting, acknowledged });
    this.#waiting = [];
    return number;
  }

  /**
   * Records that `from` replied to a heartbeat of `round`, and returns the reads that are now
   * confirmed. A round that reaches a quorum also confirms all earlier rounds.
   */
  acknowledge(
    from: NodeId,
    round: number,
    isQuorum: (ids: ReadonlySet<NodeId>) => boolean,
  ): readonly ReadState[] {
    let lastConfirmed = -1;
    for (const [i, pending] of this.#rounds.entries()) {
      if (pending.number > round) break;
      pending.acknowledged.add(from);
      if (isQuorum(pending.acknowledged)) lastConfirmed = i;
    }
    if (lastConfirmed < 0) return [];
    const confirmedRounds = this.#rounds.slice(0, lastConfirmed + 1);
    this.#confirmedRound = confirmedRounds.at(-1)?.number ?? this.#confirmedRound;
    this.#rounds = this.#rounds.slice(lastConfirmed + 1);
    return confirmedRounds.flatMap(toReadStates);
  }

  /** Confirms all outstanding and waiting reads. Used when the leader is the only voter. */
  confirmAll(commit: Index): readonly ReadState[] {
    const reads = [...this.#rounds, { ids: this.#waiting, index: commit }].flatMap(toReadStates);
    this.#rounds = [];
    this.#waiting = [];
    return reads;
  }

  /** Fails all pending reads, because this member is no longer the leader. */
  failAll(): readonly FailedRead[] {
    const ids = [...this.#postponed, ...this.#rounds.flatMap(({ ids }) => ids), ...this.#waiting];
    this.#postponed = [];
    this.#waiting = [];
    this.#rounds = [];
    return ids.map((id) => ({ id }));
  }
}

function toReadStates({ ids, index }: Pick<Round, 'ids' | 'index'>): readonly ReadState[] {
  return ids.map((id) => ({ id, index }));
}
