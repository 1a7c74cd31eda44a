// A running member of a scenario, and the checks of its reads, votes and match indexes. A crash
// discards all of its state except the disk.
import type { Message, NodeId, RaftNode, Ready } from '../index.js';
import type { CheckResults, MemberView } from '../testing/index.js';
import type { Disk } from './disk.js';

type PendingRead = {
  /** The highest index that any member had applied when the read began. */
  readonly minIndex: number;
  /** The messages that were in flight when the read began. They prove nothing about the leader. */
  readonly oldMessages: ReadonlySet<Message>;
  /** The members that the leader has heard from since the read began. */
  readonly confirmers: Set<NodeId>;
  isConfirmed: boolean;
};

export class Member {
  readonly core: RaftNode;
  readonly view: MemberView;
  readonly disk: Disk;
  /** Readys whose saves have not completed. */
  readonly unsaved: Ready[] = [];
  readonly reads = new Map<number, PendingRead>();
  isDiskHeld = false;
  isBatching = false;
  wakeToken: number | undefined;
  readonly #results: CheckResults;

  constructor(core: RaftNode, view: MemberView, disk: Disk, results: CheckResults) {
    [this.core, this.view, this.disk, this.#results] = [core, view, disk, results];
  }

  /** `via` is the member that forwarded the read, or this member. */
  beginRead(id: number, via: NodeId, minIndex: number, inFlight: readonly Message[]): void {
    const confirmers = new Set([this.view.id, via]);
    this.reads.set(id, {
      minIndex,
      oldMessages: new Set(inFlight),
      confirmers,
      isConfirmed: false,
    });
    this.#countConfirmers();
  }

  step(message: Message): void {
    const { core, view } = this;
    for (const { oldMessages, confirmers } of this.reads.values()) {
      if (!oldMessages.has(message)) confirmers.add(message.from);
    }
    this.#countConfirmers();
    const isStale = message.term < core.term;
    const isBehind =
      message.kind === 'voteRequest' &&
      (message.lastTerm - core.lastTerm || message.lastIndex - core.lastIndex) < 0;
    const isMatchingSnapshot =
      message.kind === 'snapshot' && this.#termAt(message.meta.index) === message.meta.term;
    const before = isStale || isBehind || isMatchingSnapshot ? core.status() : undefined;
    core.step(message);
    if (before === undefined) return;
    const { role, vote, commit, lastIndex } = core.status();
    const source = `${message.kind} of term ${message.term} from ${message.from}`;
    if (
      isStale &&
      (role !== before.role || commit !== before.commit || lastIndex !== before.lastIndex)
    )
      this.#results.warn('a stale message has no effect', `${view.id} acts on a ${source}`);
    if (isMatchingSnapshot && !this.isBatching && lastIndex < before.lastIndex)
      this.#results.warn(
        'entries are removed only on a conflict',
        `${view.id} cuts its log for a matching ${source}`,
      );
    if (isBehind && vote === message.from && (vote !== before.vote || core.term !== before.term))
      this.#results.warn('a vote needs a current log', `${view.id} grants the ${source}`);
  }

  checkReads({ reads, failedReads }: Ready): void {
    const { id } = this.view;
    this.#countConfirmers();
    for (const { id: readId, index } of reads) {
      const { minIndex = 0, isConfirmed } = this.reads.get(readId) ?? {};
      const text = `${id} serves a read at index ${index} in term ${this.core.term}`;
      const describe = (): string => `${text}, but entry ${minIndex} was applied before it began`;
      this.#results.expect(index >= minIndex, 'reads are linearizable', describe, minIndex);
      if (isConfirmed === false) this.#results.warn('a majority confirms a read', text);
    }
    for (const read of [...reads, ...failedReads]) {
      const describe = (): string => `${id} finishes read ${read.id}, which is not pending`;
      this.#results.expect(this.reads.delete(read.id), 'a read finishes only once', describe);
    }
  }

  checkMatchIndexes(disks: ReadonlyMap<NodeId, Disk>): void {
    const { core, view } = this;
    if (core.role !== 'leader' || this.isBatching) return;
    for (const [peer, { match }] of core.status().progress) {
      const disk = disks.get(peer);
      // A member in a later term may have replaced the entries that it acknowledged.
      if (disk === undefined || disk.hardState.term > core.term) continue;
      const term = this.#termAt(match);
      const isSaved = term === undefined ? disk.lastIndex >= match : disk.holds(match, term);
      if (match === 0 || (isSaved && disk.hardState.term === core.term)) continue;
      const detail = `${view.id} believes that ${peer} has acknowledged entry ${match} in term ${core.term}`;
      this.#results.warn('a match index is true', detail, match);
    }
  }

  /** A majority of the voters at any time since a read began confirms it. */
  #countConfirmers(): void {
    const { voters } = this.core;
    for (const read of this.reads.values()) {
      read.isConfirmed ||= read.confirmers.intersection(voters).size > voters.size / 2;
    }
  }

  #termAt(index: number): number | undefined {
    return this.view.terms[index] ?? this.disk.at(index)?.term;
  }
}
