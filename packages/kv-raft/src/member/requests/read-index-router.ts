// Routes ReadIndex requests. A follower sends them to the leader. The leader passes them to its
// Raft core, both for local clients and for those of other members.
import type { NodeId, RaftNode } from '@corral/raft';
import type { ReadQueue } from './read-barrier.js';
import type { Transport } from '../../peer/transport.js';

type ReadIndexRouterOptions = {
  readonly core: Pick<RaftNode, 'leader' | 'role' | 'requestRead'>;
  readonly transport: Pick<Transport, 'connected' | 'sendHost'>;
  readonly reads: Iterable<Pick<ReadQueue, 'confirm' | 'fail'>>;
};

export class ReadIndexRouter {
  readonly #options: ReadIndexRouterOptions;
  /**
   * Pending requests by the core's read ID. `from` is the requesting peer, and is undefined for a
   * local request.
   */
  readonly #pending = new Map<number, { readonly from?: NodeId; readonly round: number }>();
  #nextId = 1;

  constructor(options: ReadIndexRouterOptions) {
    this.#options = options;
  }

  /**
   * Requests a read index from the leader, which may be this member. `round` identifies the
   * request. Returns false if no leader is available.
   */
  requestReadIndex(round: number): boolean {
    const { core, transport } = this.#options;
    const { leader, role } = core;
    if (role === 'leader') return this.#requestFromCore({ round });
    if (leader === undefined || !transport.connected(leader)) return false;
    transport.sendHost(leader, { kind: 'readIndex', round });
    return true;
  }

  /**
   * Handles a ReadIndex request from a peer. A peer only sends one to the member that it considers
   * the leader, so the core may count it toward the quorum (see `askerConfirms`).
   */
  onPeerRequest(from: NodeId, round: number): void {
    if (!this.#requestFromCore({ from, round })) this.#respond(from, round, undefined);
  }

  /** Handles the core's response to a ReadIndex request. `index` is undefined if the request failed. */
  onCoreResult(id: number, index: number | undefined): void {
    const request = this.#pending.get(id);
    if (request === undefined) return;
    this.#pending.delete(id);
    const { from, round } = request;
    if (from !== undefined) this.#respond(from, round, index);
    else this.onLeaderResponse(round, index);
  }

  /** Handles the leader's response to a request from this member. `index` is undefined if the request failed. */
  onLeaderResponse(round: number, index: number | undefined): void {
    for (const reads of this.#options.reads) {
      if (index === undefined) reads.fail(round);
      else reads.confirm(round, index);
    }
  }

  #requestFromCore(request: { readonly from?: NodeId; readonly round: number }): boolean {
    const id = this.#nextId++;
    this.#pending.set(id, request);
    if (this.#options.core.requestRead(id, request.from).ok) return true;
    this.#pending.delete(id);
    return false;
  }

  #respond(to: NodeId, round: number, index: number | undefined): void {
    this.#options.transport.sendHost(to, { kind: 'readIndexAnswer', round, index });
  }
}
