// One simulated member: a core, its disk, a state machine (a hash), and a host loop that follows
// the contract in ready.ts.
import type { Prng } from '@corral/kit';
import type {
  Entry,
  MembershipChange,
  Message,
  NodeId,
  RaftNode,
  Ready,
  SnapshotMeta,
} from '../../src/index.js';
import { Violation, extendLogHash } from '../../src/testing/index.js';
import type { MemberView } from '../../src/testing/index.js';
import { Disk } from './disk.js';
import type { StoredSnapshot } from './disk.js';
import type { Packet } from './network.js';
import type { Simulation } from './simulation.js';

/**
 * A read in progress. `minIndex` is the highest index that any member had applied when the read was
 * requested. A lower read index would be stale.
 */
type PendingRead = { readonly minIndex: number };

const snapshotsMax = 8;
const readRequestDelayMsMax = 300;

export class Member {
  readonly id: NodeId;
  readonly disk: Disk;
  readonly pendingReads = new Map<number, PendingRead>();
  /** Commands that this member proposed as leader, keyed by log index. */
  readonly pendingProposals = new Map<number, { readonly term: number; readonly id: number }>();
  core: RaftNode | undefined;
  view: MemberView | undefined;
  /** True if the member was shut down after its removal. It restarts only if it is added again. */
  stopped = false;
  /** Incremented on every start and crash, to invalidate scheduled events. */
  incarnation = 0;
  paused = false;
  removed = false;
  readonly #sim: Simulation;
  readonly #prng: Prng;
  #deferred: (() => void)[] = [];
  #isProcessingScheduled = false;
  #state = 0;
  #voters: Set<NodeId> = new Set();
  #learners: Set<NodeId> = new Set();
  #entriesSinceSnapshot = 0;
  #snapshotting = false;
  #snapshots = new Map<number, StoredSnapshot>();

  constructor(sim: Simulation, id: NodeId) {
    this.id = id;
    this.#sim = sim;
    this.#prng = sim.prng.fork(`member ${id}`);
    this.disk = new Disk({
      prng: sim.prng.fork(`disk ${id}`),
      options: sim.options.disk,
      now: () => sim.now,
      schedule: (time, run) => sim.schedule(time, run),
      onSaved: (number, messages) => this.#onSaved(number, messages),
    });
  }

  get isLeader(): boolean {
    return this.core?.role === 'leader' && !this.paused;
  }

  start(): void {
    const sim = this.#sim;
    this.incarnation += 1;
    this.stopped = false;
    const random = sim.prng.fork(`core ${this.id} ${this.incarnation}`);
    const { snapshot } = this.disk;
    const recovered = this.disk.recover();
    this.core = new sim.RaftNode({ ...sim.options.core, id: this.id, random }, recovered);
    this.view = sim.checker.started(this.id, this.disk, recovered);
    this.#setState(snapshot?.meta.index ?? 0, snapshot?.state ?? 0);
    this.#voters = new Set(snapshot?.meta.voters ?? []);
    this.#learners = new Set(snapshot?.meta.learners ?? []);
    this.#snapshots = new Map(snapshot === undefined ? [] : [[snapshot.meta.index, snapshot]]);
    this.#entriesSinceSnapshot = 0;
    this.#snapshotting = false;
    this.#isProcessingScheduled = false;
    this.#deferred = [];
    this.#scheduleTicks();
    this.#processReadys();
  }

  crash(): void {
    this.core = undefined;
    this.incarnation += 1;
    this.paused = false;
    this.#deferred = [];
    this.pendingReads.clear();
    this.pendingProposals.clear();
    this.disk.crash();
  }

  /** Passes an input to the core and then processes its Readys. A paused member defers the input. */
  input(run: (core: RaftNode) => void): void {
    const { core, incarnation } = this;
    if (core === undefined) return;
    if (this.paused) {
      this.#deferred.push(() => {
        if (incarnation === this.incarnation) this.input(run);
      });
      return;
    }
    run(core);
    this.#sim.checker.looked(this.view!, core);
    const { batchDelayMs } = this.#sim.options;
    if (batchDelayMs === 0) this.#processReadys();
    else this.#scheduleProcessing(this.#prng.next() * batchDelayMs);
  }

  /**
   * Resumes after a pause and runs the deferred inputs. Sometimes ticks first, to simulate a host
   * that fires overdue timers before it handles pending input.
   */
  resume(): void {
    this.paused = false;
    const deferred = this.#deferred;
    this.#deferred = [];
    if (this.#prng.next() < 0.3) this.input((core) => core.tick());
    for (const run of deferred) run();
  }

  receive(packet: Packet): void {
    const { snapshot } = packet;
    this.input((core) => {
      if (snapshot !== undefined) this.#storeSnapshot(snapshot);
      core.step(packet.message);
    });
  }

  propose(id: number, data: Uint8Array): void {
    this.input((core) => {
      const result = core.propose(data);
      if (!result.ok) this.#sim.verdicts.count(`rejected: ${result.reason}`);
      else this.pendingProposals.set(result.index, { term: result.term, id });
    });
  }

  /**
   * Requests a read. A follower forwards it to its leader, where it may arrive much later and even
   * across a partition.
   */
  read(id: number): void {
    const sim = this.#sim;
    const minIndex = sim.appliedMax;
    this.input(({ leader = this.id }) => {
      if (leader === this.id) {
        this.#requestRead(id, minIndex);
        return;
      }
      const delayMs = sim.network.healed ? 0 : readRequestDelayMsMax * this.#prng.next() ** 4;
      sim.schedule(sim.now + delayMs, () => {
        const leaderMember = sim.member(leader);
        leaderMember.input(() => leaderMember.#requestRead(id, minIndex, this.id));
      });
    });
  }

  #requestRead(id: number, minIndex: number, requester?: NodeId): void {
    if (this.core?.requestRead(id, requester).ok !== true) return;
    this.pendingReads.set(id, { minIndex });
    if (requester !== undefined) this.#sim.verdicts.count('reads of followers');
  }

  #scheduleTicks(): void {
    const { tickMs } = this.#sim.options;
    const { incarnation } = this;
    // Members' clocks run at slightly different rates and are not in phase.
    const rate = 0.8 + 0.4 * this.#prng.next();
    const onTick = (): void => {
      if (incarnation !== this.incarnation) return;
      if (!this.paused) this.input((core) => core.tick());
      this.#sim.schedule(this.#sim.now + tickMs * rate, onTick);
    };
    this.#sim.schedule(this.#sim.now + tickMs * this.#prng.next(), onTick);
  }

  #scheduleProcessing(delay: number): void {
    if (this.#isProcessingScheduled) return;
    this.#isProcessingScheduled = true;
    const { incarnation } = this;
    this.#sim.schedule(this.#sim.now + delay, () => {
      if (incarnation !== this.incarnation) return;
      this.#isProcessingScheduled = false;
      if (this.paused) this.#deferred.push(() => this.#processReadys());
      else this.#processReadys();
    });
  }

  #processReadys(): void {
    let readyCount = 0;
    while (this.core?.hasReady() === true) {
      readyCount += 1;
      if (readyCount > 10_000)
        throw new Violation('Ready processing terminates', `${this.id} keeps producing Readys`);
      this.#handleReady(this.core, this.core.ready());
    }
  }

  #handleReady(core: RaftNode, ready: Ready): void {
    const { checker, verdicts } = this.#sim;
    checker.readied(this.view!, core, ready);
    this.#sim.addToTrace(ready.number);
    const snapshot = ready.snapshot === undefined ? undefined : this.#restore(ready.snapshot);
    this.#send(ready.messages);
    const isSaved = this.disk.save(ready, snapshot);
    for (const entry of ready.committed) this.#apply(entry);
    for (const { id, index } of ready.reads) {
      const minIndex = this.pendingReads.get(id)?.minIndex ?? Infinity;
      this.pendingReads.delete(id);
      verdicts.count('reads');
      const invariant = 'reads are linearizable';
      verdicts.expect(
        index >= minIndex,
        invariant,
        () => `${this.id} reads at ${index} after ${minIndex} was applied`,
      );
    }
    for (const { id } of ready.failedReads) {
      const wasPending = this.pendingReads.delete(id);
      verdicts.expect(wasPending, 'a read finishes only once', () => `${this.id}: read ${id}`);
    }
    if (ready.wake !== undefined) this.#scheduleWake(ready.wake.afterMs, ready.wake.token);
    if (!isSaved) return;
    core.saved(ready.number);
    this.#send(ready.messagesAfterSave);
  }

  #send(messages: readonly Message[]): void {
    const { checker, verdicts, network } = this.#sim;
    for (const message of messages) {
      checker.sent(this.view!, message);
      const isSnapshot = message.kind === 'snapshot';
      const snapshot = isSnapshot ? this.#snapshots.get(message.meta.index) : undefined;
      const exists = !isSnapshot || snapshot !== undefined;
      verdicts.expect(exists, 'a snapshot that is sent exists', () => this.id);
      const delivered = network.send({ message, snapshot });
      if (isSnapshot) this.#scheduleSnapshotReport(message.to, delivered);
    }
  }

  #onSaved(number: number, messages: readonly Message[]): void {
    // The disk keeps working while the member is paused. `input` then defers the completion until
    // the member resumes.
    this.input((core) => {
      core.saved(number);
      this.#send(messages);
    });
  }

  #scheduleSnapshotReport(to: NodeId, delivered: boolean): void {
    const { incarnation } = this;
    const misreports = !this.#sim.network.healed && this.#prng.next() < 0.1;
    this.#sim.schedule(this.#sim.now + 40 * this.#prng.next(), () => {
      if (incarnation === this.incarnation)
        this.input((core) => core.reportSnapshot(to, delivered !== misreports));
    });
  }

  #scheduleWake(afterMs: number, token: number): void {
    const { incarnation } = this;
    this.#sim.schedule(this.#sim.now + afterMs, () => {
      if (incarnation === this.incarnation) this.input((core) => core.wake(token));
    });
  }

  #storeSnapshot(snapshot: StoredSnapshot): void {
    this.#snapshots.set(snapshot.meta.index, snapshot);
    if (this.#snapshots.size <= snapshotsMax) return;
    for (const index of this.#snapshots.keys()) {
      if (index === this.disk.snapshot?.meta.index || index === snapshot.meta.index) continue;
      this.#snapshots.delete(index);
      return;
    }
  }

  #restore(meta: SnapshotMeta): StoredSnapshot {
    const snapshot = this.#snapshots.get(meta.index);
    if (snapshot === undefined) throw new Violation('an installed snapshot has its data', this.id);
    this.#setState(meta.index, snapshot.state);
    this.#voters = new Set(meta.voters);
    this.#learners = new Set(meta.learners ?? []);
    this.#entriesSinceSnapshot = 0;
    return snapshot;
  }

  /** Records that the state machine has reached `index`. Its state is the hash of the log up to that index. */
  #setState(index: number, state: number): void {
    const { checker, verdicts } = this.#sim;
    const matches = checker.committed[index]?.chain === state;
    const invariant = 'state machine safety';
    verdicts.expect(matches, invariant, () => `${this.id} has a different state at ${index}`);
    this.#state = state;
    this.#sim.appliedMax = Math.max(this.#sim.appliedMax, index);
  }

  #apply(entry: Entry): void {
    this.#setState(entry.index, extendLogHash(this.#state, entry));
    const pending = this.pendingProposals.get(entry.index);
    this.pendingProposals.delete(entry.index);
    if (pending?.term === entry.term) this.#sim.onAcknowledged(pending.id, entry.index);
    if (entry.change !== undefined) this.#applyChange(entry.change);
    this.#entriesSinceSnapshot += 1;
    if (this.#entriesSinceSnapshot >= this.#sim.options.snapshotEvery) this.#takeSnapshot(entry);
  }

  #applyChange(change: MembershipChange): void {
    const { kind, node } = change;
    if (kind === 'remove' || kind === 'add') this.#learners.delete(node);
    if (kind === 'remove') this.#voters.delete(node);
    else if (kind === 'add') this.#voters.add(node);
    else if (kind === 'addLearner') this.#learners.add(node);
    this.#sim.onMembershipApplied(this, change);
  }

  #takeSnapshot({ index, term }: Entry): void {
    if (this.#snapshotting) return;
    this.#snapshotting = true;
    this.#entriesSinceSnapshot = 0;
    const learners = [...this.#learners].sort();
    const voters = [...this.#voters].sort();
    const meta = { index, term, voters, ...(learners.length === 0 ? {} : { learners }) };
    const snapshot = { meta, state: this.#state };
    const { incarnation } = this;
    this.#sim.schedule(this.#sim.now + 30 * this.#prng.next(), () => {
      if (incarnation !== this.incarnation) return;
      this.#snapshotting = false;
      if ((this.disk.snapshot?.meta.index ?? 0) >= index || this.#firstLogIndex() > index) return;
      const keepFrom = Math.max(1, index - this.#sim.options.keepEntries + 1);
      this.disk.compact(snapshot, keepFrom);
      this.#storeSnapshot(snapshot);
      this.input((core) => core.compact(meta, keepFrom));
    });
  }

  /**
   * The first index of the core's log. It can be ahead of the disk while a snapshot from the leader
   * is still being saved.
   */
  #firstLogIndex(): number {
    return Math.max(0, this.core?.status().firstIndex ?? 0);
  }
}
