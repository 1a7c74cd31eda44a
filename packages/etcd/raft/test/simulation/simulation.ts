// Simulates a whole cluster in one process. Members, network, clients and faults share one event
// heap in virtual time, and the seed determines everything. A run has two phases. While faults are
// injected, no invariant may be violated. After they are healed, the cluster must recover within a
// bounded time.
import { seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { Entry, MembershipChange, NodeId, RaftNode } from '../../src/index.js';
import {
  EventHeap,
  RaftChecker,
  CheckResults,
  Violation,
  mixHash,
} from '../../src/testing/index.js';
import type { TimedEvent } from '../../src/testing/index.js';
import { Member } from './member.js';
import { Nemesis } from './nemesis.js';
import { Network } from './network.js';
import type { Packet } from './network.js';
import { randomOptions } from './options.js';
import type { SimOptions } from './options.js';
import { Workload } from './workload.js';

export type RaftNodeClass = typeof RaftNode;

export type SimulationParams = {
  readonly seed: number;
  /** The core under test, either the real one or one with a planted bug. */
  readonly core: RaftNodeClass;
  /** Adjusts the options that the seed has chosen. */
  readonly adjustOptions?: (base: SimOptions) => SimOptions;
};

type SimEvent = TimedEvent & { readonly run: () => void };

const noBytes = new Uint8Array(0);

export class Simulation {
  readonly RaftNode: RaftNodeClass;
  readonly prng: Prng;
  readonly options: SimOptions;
  readonly verdicts = new CheckResults();
  readonly checker: RaftChecker;
  readonly network: Network;
  readonly members: readonly Member[];
  readonly workload: Workload;
  readonly nemesis: Nemesis;
  /** The highest index that any member has applied. */
  appliedMax = 0;
  now = 0;
  trace = 0;
  events = 0;
  readonly #heap = new EventHeap<SimEvent>();
  readonly #membersById = new Map<NodeId, Member>();
  /** Log index of each acknowledged command, keyed by command ID. */
  readonly #acknowledged = new Map<number, number>();
  #acknowledgedMax = 0;

  constructor({ seed, core, adjustOptions }: SimulationParams) {
    this.RaftNode = core;
    this.prng = seededPrng(seed);
    const base = randomOptions(this.prng.fork('options'));
    this.options = adjustOptions === undefined ? base : adjustOptions(base);
    this.checker = new RaftChecker(this.verdicts, this.options.core);
    this.network = new Network(
      {
        prng: this.prng.fork('network'),
        now: () => this.now,
        schedule: (time, run) => this.schedule(time, run),
        deliver: (packet) => this.#deliver(packet),
      },
      this.options.network,
    );
    const size = this.options.voters + this.options.spares;
    this.members = Array.from({ length: size }, (_, i) => new Member(this, `n${i + 1}`));
    for (const member of this.members) this.#membersById.set(member.id, member);
    this.workload = new Workload(this);
    this.nemesis = new Nemesis(this);
  }

  schedule(time: number, run: () => void): void {
    this.#heap.add({ at: time, order: 0, run });
  }

  /** Mixes a value into the trace hash, so that two runs of one seed can be compared. */
  addToTrace(value: number): void {
    this.trace = mixHash(this.trace, value);
  }

  member(id: NodeId): Member {
    return this.#membersById.get(id)!;
  }

  /** The leader with the highest term, if there is any leader. */
  get leader(): Member | undefined {
    let best: Member | undefined;
    for (const member of this.members) {
      if (member.isLeader && (best?.core?.term ?? -1) < member.core!.term) best = member;
    }
    return best;
  }

  onAcknowledged(id: number, index: number): void {
    this.verdicts.count('acknowledged');
    this.#acknowledged.set(id, index);
    this.#acknowledgedMax = Math.max(this.#acknowledgedMax, index);
  }

  isAcknowledged(id: number): boolean {
    return this.#acknowledged.has(id);
  }

  onMembershipApplied(member: Member, { kind, node }: MembershipChange): void {
    const target = this.member(node);
    const isAdded = kind === 'add' || kind === 'addLearner';
    if (isAdded && target.stopped) target.start();
    if (kind !== 'remove' || member !== target || !this.options.stopsRemoved) return;
    const { incarnation } = member;
    this.schedule(
      this.now + 100 + 3 * this.options.core.electionTicks * this.options.tickMs,
      () => {
        const core = this.leader?.core;
        if (incarnation !== member.incarnation || core === undefined) return;
        if (core.voters.has(node) || core.learners.has(node)) return;
        member.crash();
        member.stopped = true;
      },
    );
  }

  /** Runs both phases. Throws a `Violation` if an invariant is broken. */
  run(): void {
    this.#boot();
    this.workload.start();
    this.nemesis.start();
    this.#runUntil(this.options.faultPhaseMs);
    this.nemesis.heal();
    this.#checkLiveness();
  }

  #boot(): void {
    const initialMembers = this.members.slice(0, this.options.voters);
    const entries = initialMembers.map(({ id }, i): Entry => {
      const change = { kind: 'add', node: id, context: noBytes } as const;
      return { index: i + 1, term: 1, kind: 'membership', data: noBytes, change };
    });
    this.checker.booted(entries);
    for (const member of initialMembers) {
      member.disk.hardState = { term: 1, vote: undefined, commit: entries.length };
      member.disk.entries = [...entries];
    }
    for (const member of this.members) member.start();
  }

  #runUntil(time: number): void {
    while (this.now < time) {
      const event = this.#heap.takeUntil(Infinity);
      if (event === undefined) return;
      this.now = event.at;
      this.events += 1;
      event.run();
      if (this.verdicts.first !== undefined) throw this.verdicts.first;
    }
  }

  #deliver(packet: Packet): void {
    const { message } = packet;
    const member = this.member(message.to);
    this.addToTrace(this.now * 1000 + message.kind.length);
    this.addToTrace(message.term * 16 + message.to.charCodeAt(1));
    member.receive(packet);
  }

  /**
   * After healing, the cluster must elect one leader, bring all members to the same log, and
   * complete every request.
   */
  #checkLiveness(): void {
    const { electionTicks } = this.options.core;
    const timeoutMs = electionTicks * this.options.tickMs;
    // Allow extra time per entry: with the smallest in-flight window, each entry takes a round trip
    // and a sync.
    const deadline = this.now + 60 * timeoutMs + 1_000 + 120 * this.checker.committed.length;
    const isProbeDone = this.workload.startLivenessProbe();
    while (this.now < deadline) {
      this.#runUntil(this.now + timeoutMs);
      if (this.#findConvergenceProblem(isProbeDone) === undefined) break;
    }
    const reason = this.#findConvergenceProblem(isProbeDone);
    if (reason !== undefined) throw new Violation('liveness', reason);
    const { term } = this.leader!.core!;
    const { preVote, checkQuorum } = this.options.core;
    // Check that the leader stays in place, unless a removed member could depose it. Such a member
    // keeps campaigning and raises its term. Without PreVote and CheckQuorum it can depose any
    // leader (4.2.3). With CheckQuorum alone it can still do so once, when the leader notifies it
    // of its removal.
    const hasFixedMembership = this.options.everyMs.membership === Infinity;
    if (preVote || (checkQuorum && hasFixedMembership)) this.#runUntil(this.now + 5 * timeoutMs);
    if (this.leader?.core?.term !== term) {
      throw new Violation('stability', `the leader of term ${term} was deposed without a fault`);
    }
    this.#checkAcknowledged();
  }

  /** Describes why the cluster has not converged, or returns undefined if it has. */
  #findConvergenceProblem(isProbeDone: () => boolean): string | undefined {
    const leader = this.leader;
    if (leader?.core === undefined) return 'there is no leader';
    const { commit, voters, learners, term } = leader.core;
    if (!voters.has(leader.id)) return `${leader.id} is the leader but not a voter`;
    if (!isProbeDone()) return 'a command is not acknowledged';
    for (const id of [...voters, ...learners]) {
      const member = this.member(id);
      const core = member.core;
      if (core === undefined) return `${id} is down`;
      if (core.term !== term || core.leader !== leader.id)
        return `${id} does not follow the leader`;
      const { lastIndex, stableIndex, applied } = core.status();
      if (lastIndex !== commit || stableIndex !== commit || applied !== commit) {
        return `${id} has ${lastIndex}, durable ${stableIndex}, applied ${applied} of ${commit}`;
      }
    }
    for (const { id, pendingReads } of this.members) {
      if (pendingReads.size > 0) return `${id} holds ${pendingReads.size} reads`;
    }
    const { progress, transferee } = leader.core.status();
    if (transferee !== undefined) return 'a leadership transfer is still pending';
    for (const [id, { match }] of progress) {
      if (match !== commit) return `the leader believes that ${id} has ${match} of ${commit}`;
    }
    return undefined;
  }

  #checkAcknowledged(): void {
    const { commit } = this.leader!.core!;
    if (this.#acknowledgedMax > commit) {
      throw new Violation(
        'acknowledged commands are never lost',
        `${this.#acknowledgedMax} > ${commit}`,
      );
    }
  }
}
