// The cluster of a scenario: a few members, a network that delivers only on command, and disks
// whose saves can be delayed. Nothing happens unless the script asks for it, and every effect is
// checked against Raft's invariants.
import { RaftNode, defaultConfig } from '../index.js';
import type { Entry, Message, NodeId, RaftConfig, Recovered, Term } from '../index.js';
import { CheckResults, RaftChecker, Violation } from '../testing/index.js';
import { formatEntries, formatMessage, formatReady } from '../trace/format.js';
import type { TraceRecorder } from '../trace/recorder.js';
import { ScriptError } from './args.js';
import { Disk } from './disk.js';
import { Member } from './member.js';

const stepsMax = 2_000;
/** Members always use the shortest election timeout, because scripts count ticks. */
const random = { next: () => 0 };

export class Scenario {
  readonly results = new CheckResults();
  readonly disks = new Map<NodeId, Disk>();
  /** The members that are running. */
  readonly members = new Map<NodeId, Member>();
  /** The links that drop messages, each as "FROM TO". */
  readonly cuts = new Set<string>();
  config = defaultConfig;
  /** Messages in flight, in the order in which they were sent. */
  queue: Message[] = [];
  /** The highest index that any member has applied. */
  appliedMax = 0;
  /** The search sets neither the output lines nor the recorder, which makes it much faster. */
  output: string[] | undefined;
  recorder: TraceRecorder | undefined;
  checker = new RaftChecker(this.results);

  /** Starts the first members. Index 1 is a snapshot with the voters, and `logs` has the terms of the later entries. */
  boot(settings: Partial<RaftConfig>, logs: ReadonlyMap<NodeId, readonly Term[]>): void {
    this.config = { ...defaultConfig, ...settings };
    this.checker = new RaftChecker(this.results, this.config);
    const snapshot = { index: 1, term: 1, voters: [...logs.keys()] };
    const fields = { kind: 'command', data: new Uint8Array(0), change: undefined } as const;
    const toEntry = (term: Term, i: number): Entry => ({ index: i + 2, term, ...fields });
    const entryLists = [...logs.values()].map((log) => log.map(toEntry));
    this.checker.bootedFromSnapshot(snapshot.voters, entryLists);
    // All members start in the latest term, because a term that has entries must not be won again.
    const term = Math.max(1, ...logs.values().map((log) => log.at(-1) ?? 1));
    const hardState = { term, vote: undefined, commit: 1 };
    for (const [id, log] of logs) this.add(id, { hardState, snapshot, entries: log.map(toEntry) });
  }

  add(id: NodeId, state: Recovered): void {
    if (this.disks.has(id)) throw new ScriptError(`${id} exists already`);
    this.disks.set(id, new Disk(state));
    this.start(id);
  }

  start(id: NodeId): void {
    const disk = this.disk(id);
    const core = new RaftNode({ ...this.config, id, random }, disk);
    const view = this.checker.started(id, disk, disk);
    this.members.set(id, new Member(core, view, disk, this.results));
    this.recorder?.observe(id, core, disk.entries);
    this.input(id, undefined, () => undefined);
  }

  /** Kills a member. Of its held saves, only the first `savedCount` reach the disk. */
  kill(id: NodeId, losesPower: boolean, savedCount = 0): void {
    const disk = this.disk(id);
    for (const ready of this.members.get(id)?.unsaved.slice(0, savedCount) ?? []) disk.write(ready);
    if (losesPower) disk.unsynced = [];
    disk.sync();
    this.members.delete(id);
    this.recorder?.stopped(id);
  }

  disk(id: NodeId): Disk {
    const disk = this.disks.get(id);
    if (disk !== undefined) return disk;
    throw new ScriptError(`unknown member ${id}. Use one of: ${[...this.disks.keys()].join(', ')}`);
  }

  member(id: NodeId): Member {
    const member = this.members.get(id);
    if (member !== undefined) return member;
    this.disk(id);
    throw new ScriptError(`${id} is not running. Start it with "restart ${id}"`);
  }

  /** Passes an input to a member, and performs its effects. `cause` describes the input in the trace. */
  input(id: NodeId, cause: string | undefined, run: (member: Member) => void): void {
    const member = this.member(id);
    const { core, view } = member;
    if (cause !== undefined) this.recorder?.begin(id, cause);
    run(member);
    this.recorder?.observe(id, core);
    this.checker.looked(view, core);
    for (let count = 0; !member.isBatching && core.hasReady(); count += 1) {
      if (count > stepsMax) throw new Violation('liveness', `${id} never stops producing Readys`);
      const ready = core.ready();
      this.output?.push(...formatReady(ready).map((line) => `${id} ${line}`));
      this.recorder?.readied(id, core, ready);
      this.checker.readied(view, core, ready);
      member.checkReads(ready);
      this.appliedMax = Math.max(this.appliedMax, view.applied);
      this.#send(member, ready.messages);
      member.wakeToken = ready.wake?.token ?? member.wakeToken;
      member.unsaved.push(ready);
      if (!member.isDiskHeld) this.save(member);
    }
    member.checkMatchIndexes(this.disks);
    if (this.results.first !== undefined) throw this.results.first;
  }

  /** Completes the oldest `count` saves of a member. */
  save(member: Member, count = Infinity): void {
    const saves = member.unsaved.splice(0, count);
    for (const ready of saves) member.disk.write(ready);
    const last = saves.at(-1);
    if (last === undefined) return;
    member.core.saved(last.number);
    this.recorder?.observe(member.view.id, member.core);
    this.checker.looked(member.view, member.core);
    for (const { messagesAfterSave } of saves) this.#send(member, messagesAfterSave);
  }

  /** Returns false unless the member has applied `index` since its last snapshot. */
  compact(id: NodeId, index: number, keepFrom = index + 1): boolean {
    const { disk, view, unsaved } = this.member(id);
    const term = disk.at(index)?.term;
    const isNew = index > (disk.snapshot?.index ?? 0) && unsaved.every((ready) => !ready.snapshot);
    if (term === undefined || !isNew || index > view.applied) return false;
    const { voters, learners } = this.checker.members.at(index);
    const snapshot = { index, term, voters: voters.toSorted(), learners };
    disk.snapshot = snapshot;
    disk.entries = disk.entries.filter((entry) => entry.index >= Math.min(keepFrom, index + 1));
    this.input(id, `takes a snapshot at ${index}`, ({ core }) => core.compact(snapshot, keepFrom));
    return true;
  }

  /** Delivers one message, or drops it if the recipient is not running. */
  deliver(message: Message): void {
    const { from, to } = message;
    if (!this.members.has(to)) return;
    this.recorder?.received(message);
    this.input(to, undefined, (member) => member.step(message));
    if (message.kind !== 'snapshot' || !this.members.has(from)) return;
    this.input(from, undefined, ({ core }) => core.reportSnapshot(to, true));
  }

  /** Delivers messages until none are in flight. */
  run(): void {
    // A correct core needs a few messages for each one in flight, and for each entry that a member lacks.
    const lastIndex = Math.max(0, ...this.members.values().map(({ core }) => core.lastIndex));
    const work = this.queue.length + lastIndex * this.members.size;
    for (let stepsLeft = stepsMax + 10 * work; stepsLeft > 0; stepsLeft -= 1) {
      const message = this.queue.shift();
      if (message === undefined) return;
      this.deliver(message);
    }
    throw new Violation('liveness', 'the members never stop sending messages');
  }

  #send({ view }: Member, messages: readonly Message[]): void {
    for (const message of messages) {
      const { from, to } = message;
      const isLost = !this.disks.has(to) || (this.cuts.size > 0 && this.cuts.has(`${from} ${to}`));
      const suffix = isLost ? ' (lost)' : '';
      this.output?.push(`${from} > ${to}: ${formatMessage(message, formatEntries)}${suffix}`);
      this.recorder?.sent(message);
      this.checker.sent(view, message);
      if (!isLost) this.queue.push(message);
    }
  }
}
