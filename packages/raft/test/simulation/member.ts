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
import { Violation, extend } from '../../src/testing/index.js';
import type { View } from '../../src/testing/index.js';
import { Disk } from './disk.js';
import type { StoredSnapshot } from './disk.js';
import type { Packet } from './network.js';
import type { World } from './world.js';

/** `minIndex` is the highest index applied by any member when the read was requested. */
type PendingRead = { readonly floor: number };

const snapshotsKept = 8;
const questionMsMax = 300;

export class Member {
  readonly id: NodeId;
  readonly disk: Disk;
  readonly pendingReads = new Map<number, PendingRead>();
  /** Commands that this member proposed as leader, keyed by log index. */
  readonly pendingProposals = new Map<number, { readonly term: number; readonly id: number }>();
  core: RaftNode | undefined;
  view: View | undefined;
  /** True if the member was shut down after its removal. It restarts only if it is added again. */
  stopped = false;
  /** Incremented on every start and crash, to invalidate scheduled events. */
  life = 0;
  paused = false;
  removed = false;
  readonly #world: World;
  readonly #prng: Prng;
  #held: (() => void)[] = [];
  #turnPlanned = false;
  #state = 0;
  #voters: Set<NodeId> = new Set();
  #learners: Set<NodeId> = new Set();
  #sinceSnapshot = 0;
  #snapshotting = false;
  #snapshots = new Map<number, StoredSnapshot>();

  constructor(world: World, id: NodeId) {
    this.id = id;
    this.#world = world;
    this.#prng = world.prng.fork(`member ${id}`);
    this.disk = new Disk({
      prng: world.prng.fork(`disk ${id}`),
      options: world.options.disk,
      now: () => world.now,
      at: (time, run) => world.at(time, run),
      onSaved: (number, messages) => this.#onSaved(number, messages),
    });
  }

  get leads(): boolean {
    return this.core?.role === 'leader' && !this.paused;
  }

  start(): void {
    const world = this.#world;
    this.life += 1;
    this.stopped = false;
    const random = world.prng.fork(`core ${this.id} ${this.life}`);
    const { snapshot } = this.disk;
    const recovered = this.disk.recovered();
    this.core = new world.RaftNode({ ...world.options.core, id: this.id, random }, recovered);
    this.view = world.judge.started(this.id, this.disk, recovered);
    this.#reach(snapshot?.meta.index ?? 0, snapshot?.state ?? 0);
    this.#voters = new Set(snapshot?.meta.voters ?? []);
    this.#learners = new Set(snapshot?.meta.learners ?? []);
    this.#snapshots = new Map(snapshot === undefined ? [] : [[snapshot.meta.index, snapshot]]);
    this.#sinceSnapshot = 0;
    this.#snapshotting = false;
    this.#turnPlanned = false;
    this.#held = [];
    this.#planTick();
    this.#turn();
  }

  crash(): void {
    this.core = undefined;
    this.life += 1;
    this.paused = false;
    this.#held = [];
    this.pendingReads.clear();
    this.pendingProposals.clear();
    this.disk.crash();
  }

  /** Passes an input to the core and then processes its Readys. A paused member defers the input. */
  input(run: (core: RaftNode) => void): void {
    const { core, life } = this;
    if (core === undefined) return;
    if (this.paused) {
      this.#held.push(() => {
        if (life === this.life) this.input(run);
      });
      return;
    }
    run(core);
    this.#world.judge.looked(this.view!, core);
    const { turnDelayMs } = this.#world.options;
    if (turnDelayMs === 0) this.#turn();
    else this.#planTurn(this.#prng.next() * turnDelayMs);
  }

  /**
   * Resumes after a pause. Deferred inputs normally run first, but sometimes a tick precedes them,
   * as on a careless host.
   */
  resume(): void {
    this.paused = false;
    const held = this.#held;
    this.#held = [];
    if (this.#prng.next() < 0.3) this.input((core) => core.tick());
    for (const run of held) run();
  }

  receive(packet: Packet): void {
    const { snapshot } = packet;
    this.input((core) => {
      if (snapshot !== undefined) this.#keep(snapshot);
      core.step(packet.message);
    });
  }

  propose(id: number, data: Uint8Array): void {
    this.input((core) => {
      const answer = core.propose(data);
      if (!answer.ok) this.#world.verdicts.count(`refused: ${answer.reason}`);
      else this.pendingProposals.set(answer.index, { term: answer.term, id });
    });
  }

  /** A follower forwards the read to its leader. The request may arrive much later, even across a partition. */
  read(id: number): void {
    const world = this.#world;
    const floor = world.appliedMax;
    this.input(({ leader = this.id }) => {
      if (leader === this.id) {
        this.#askCore(id, floor);
        return;
      }
      const delayMs = world.network.healed ? 0 : questionMsMax * this.#prng.next() ** 4;
      world.at(world.now + delayMs, () => {
        const asked = world.member(leader);
        asked.input(() => asked.#askCore(id, floor, this.id));
      });
    });
  }

  #askCore(id: number, floor: number, askedBy?: NodeId): void {
    if (this.core?.requestRead(id, askedBy).ok !== true) return;
    this.pendingReads.set(id, { floor });
    if (askedBy !== undefined) this.#world.verdicts.count('reads of followers');
  }

  #planTick(): void {
    const { tickMs } = this.#world.options;
    const { life } = this;
    // Members' clocks run at slightly different rates and are not in phase.
    const rate = 0.8 + 0.4 * this.#prng.next();
    const next = (): void => {
      if (life !== this.life) return;
      if (!this.paused) this.input((core) => core.tick());
      this.#world.at(this.#world.now + tickMs * rate, next);
    };
    this.#world.at(this.#world.now + tickMs * this.#prng.next(), next);
  }

  #planTurn(delay: number): void {
    if (this.#turnPlanned) return;
    this.#turnPlanned = true;
    const { life } = this;
    this.#world.at(this.#world.now + delay, () => {
      if (life !== this.life) return;
      this.#turnPlanned = false;
      if (this.paused) this.#held.push(() => this.#turn());
      else this.#turn();
    });
  }

  #turn(): void {
    let readys = 0;
    while (this.core?.hasReady() === true) {
      readys += 1;
      if (readys > 10_000) throw new Violation('the host gets rest', `${this.id} is never ready`);
      this.#handle(this.core, this.core.ready());
    }
  }

  #handle(core: RaftNode, ready: Ready): void {
    const { judge, verdicts } = this.#world;
    judge.readied(this.view!, core, ready);
    this.#world.note(ready.number);
    const snapshot = ready.snapshot === undefined ? undefined : this.#restore(ready.snapshot);
    this.#send(ready.messages);
    const saved = this.disk.save(ready, snapshot);
    for (const entry of ready.committed) this.#apply(entry);
    for (const { id, index } of ready.reads) {
      const floor = this.pendingReads.get(id)?.floor ?? Infinity;
      this.pendingReads.delete(id);
      verdicts.count('reads');
      const rule = 'reads are linearizable';
      verdicts.expect(index >= floor, rule, () => `${this.id}: ${index}, ${floor} was answered`);
    }
    for (const { id } of ready.failedReads) {
      const open = this.pendingReads.delete(id);
      verdicts.expect(open, 'a read ends once', () => `${this.id}: read ${id}`);
    }
    if (ready.wake !== undefined) this.#planWake(ready.wake.afterMs, ready.wake.token);
    if (!saved) return;
    core.saved(ready.number);
    this.#send(ready.messagesAfterSave);
  }

  #send(messages: readonly Message[]): void {
    const { judge, verdicts, network } = this.#world;
    for (const message of messages) {
      judge.sent(this.view!, message);
      const isSnapshot = message.kind === 'snapshot';
      const snapshot = isSnapshot ? this.#snapshots.get(message.meta.index) : undefined;
      const exists = !isSnapshot || snapshot !== undefined;
      verdicts.expect(exists, 'a snapshot that is sent exists', () => this.id);
      const arrived = network.send({ message, snapshot });
      if (isSnapshot) this.#planReport(message.to, arrived);
    }
  }

  #onSaved(number: number, messages: readonly Message[]): void {
    // A paused member's disk keeps working, but the completion is deferred.
    this.input((core) => {
      core.saved(number);
      this.#send(messages);
    });
  }

  #planReport(to: NodeId, arrived: boolean): void {
    const { life } = this;
    const lies = !this.#world.network.healed && this.#prng.next() < 0.1;
    this.#world.at(this.#world.now + 40 * this.#prng.next(), () => {
      if (life === this.life) this.input((core) => core.reportSnapshot(to, arrived !== lies));
    });
  }

  #planWake(afterMs: number, token: number): void {
    const { life } = this;
    this.#world.at(this.#world.now + afterMs, () => {
      if (life === this.life) this.input((core) => core.wake(token));
    });
  }

  #keep(snapshot: StoredSnapshot): void {
    this.#snapshots.set(snapshot.meta.index, snapshot);
    if (this.#snapshots.size <= snapshotsKept) return;
    for (const index of this.#snapshots.keys()) {
      if (index === this.disk.snapshot?.meta.index || index === snapshot.meta.index) continue;
      this.#snapshots.delete(index);
      return;
    }
  }

  #restore(meta: SnapshotMeta): StoredSnapshot {
    const snapshot = this.#snapshots.get(meta.index);
    if (snapshot === undefined) throw new Violation('snapshots come with bytes', this.id);
    this.#reach(meta.index, snapshot.state);
    this.#voters = new Set(meta.voters);
    this.#learners = new Set(meta.learners ?? []);
    this.#sinceSnapshot = 0;
    return snapshot;
  }

  /** Records that the state machine has reached `index`. Its state is the hash of the log up to that index. */
  #reach(index: number, state: number): void {
    const { judge, verdicts } = this.#world;
    const same = judge.committed[index]?.chain === state;
    const rule = 'state machine safety';
    verdicts.expect(same, rule, () => `${this.id} has another state at ${index}`);
    this.#state = state;
    this.#world.appliedMax = Math.max(this.#world.appliedMax, index);
  }

  #apply(entry: Entry): void {
    this.#reach(entry.index, extend(this.#state, entry));
    const pending = this.pendingProposals.get(entry.index);
    this.pendingProposals.delete(entry.index);
    if (pending?.term === entry.term) this.#world.acknowledged(pending.id, entry.index);
    if (entry.change !== undefined) this.#applyChange(entry.change);
    this.#sinceSnapshot += 1;
    if (this.#sinceSnapshot >= this.#world.options.snapshotEvery) this.#takeSnapshot(entry);
  }

  #applyChange(change: MembershipChange): void {
    const { kind, node } = change;
    if (kind === 'remove' || kind === 'add') this.#learners.delete(node);
    if (kind === 'remove') this.#voters.delete(node);
    else if (kind === 'add') this.#voters.add(node);
    else if (kind === 'addLearner') this.#learners.add(node);
    this.#world.membershipApplied(this, change);
  }

  #takeSnapshot({ index, term }: Entry): void {
    if (this.#snapshotting) return;
    this.#snapshotting = true;
    this.#sinceSnapshot = 0;
    const learners = [...this.#learners].sort();
    const voters = [...this.#voters].sort();
    const meta = { index, term, voters, ...(learners.length === 0 ? {} : { learners }) };
    const snapshot = { meta, state: this.#state };
    const { life } = this;
    this.#world.at(this.#world.now + 30 * this.#prng.next(), () => {
      if (life !== this.life) return;
      this.#snapshotting = false;
      if ((this.disk.snapshot?.meta.index ?? 0) >= index || this.#newestKnown() > index) return;
      const keepFrom = Math.max(1, index - this.#world.options.keepEntries + 1);
      this.disk.compact(snapshot, keepFrom);
      this.#keep(snapshot);
      this.input((core) => core.compact(meta, keepFrom));
    });
  }

  /** Reflects an installed snapshot, which may be newer than the one on disk while it is being saved. */
  #newestKnown(): number {
    return Math.max(0, this.core?.status().firstIndex ?? 0);
  }
}
