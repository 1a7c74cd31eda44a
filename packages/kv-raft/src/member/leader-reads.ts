// The read indexes that the leader confirms: it asks its core for its own clients and for those of other members;
// a follower asks the leader.
import type { NodeId, RaftNode } from '@corral/raft';
import type { Reads } from './read-barrier.js';
import type { Transport } from '../peer/transport.js';

export type LeaderReadsOptions = {
  readonly core: Pick<RaftNode, 'leader' | 'role' | 'requestRead'>;
  readonly transport: Pick<Transport, 'connected' | 'sendHost'>;
  /** Those of this member's clients. */
  readonly reads: Iterable<Pick<Reads, 'confirm' | 'fail'>>;
};

export class LeaderReads {
  readonly #options: LeaderReadsOptions;
  /** By the core's read id: a round of the member that asks; undefined is this one. */
  readonly #asked = new Map<number, { readonly from?: NodeId; readonly round: number }>();
  #nextId = 1;

  constructor(options: LeaderReadsOptions) {
    this.#options = options;
  }

  /** Asks whoever leads to confirm a round; false when nobody can be asked now. */
  ask(round: number): boolean {
    const { core, transport } = this.#options;
    const { leader, role } = core;
    if (role === 'leader') return this.#askCore({ round });
    if (leader === undefined || !transport.connected(leader)) return false;
    transport.sendHost(leader, { kind: 'readIndex', round });
    return true;
  }

  /** Another member asks this one, which it takes for its leader: the core counts on that (`askerConfirms`). */
  askedBy(from: NodeId, round: number): void {
    if (!this.#askCore({ from, round })) this.#answer(from, round, undefined);
  }

  /** The core's answer: the index that a read must have applied, or undefined for "failed". */
  answered(id: number, index: number | undefined): void {
    const asked = this.#asked.get(id);
    if (asked === undefined) return;
    this.#asked.delete(id);
    const { from, round } = asked;
    if (from !== undefined) this.#answer(from, round, index);
    else this.confirmed(round, index);
  }

  /** What the leader says to a question of this member; undefined for "failed". */
  confirmed(round: number, index: number | undefined): void {
    for (const reads of this.#options.reads) {
      if (index === undefined) reads.fail(round);
      else reads.confirm(round, index);
    }
  }

  #askCore(asked: { readonly from?: NodeId; readonly round: number }): boolean {
    const id = this.#nextId++;
    this.#asked.set(id, asked);
    if (this.#options.core.requestRead(id, asked.from).ok) return true;
    this.#asked.delete(id);
    return false;
  }

  #answer(to: NodeId, round: number, index: number | undefined): void {
    this.#options.transport.sendHost(to, { kind: 'readIndexAnswer', round, index });
  }
}
