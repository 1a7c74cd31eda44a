// The test cluster of a scenario: a few members, a network that delivers only on command, disks
// whose saves can be delayed, and a trace of all effects. Nothing happens unless the script asks
// for it.
import { RaftNode, defaultConfig } from '../index.js';
import type {
  Entry,
  HardState,
  Message,
  NodeId,
  RaftConfig,
  Ready,
  SnapshotMeta,
  Term,
} from '../index.js';
import { formatEntry, formatMessage, formatReady } from './format.js';

type ScenarioMember = {
  core: RaftNode | undefined;
  hardState: HardState;
  snapshot: SnapshotMeta | undefined;
  entries: Entry[];
  /** Readys whose saves have not completed. */
  unsaved: Ready[];
  isDiskHeld: boolean;
  wakeToken: number;
};

const stepsMax = 2_000;

export class Scenario {
  readonly #members = new Map<NodeId, ScenarioMember>();
  readonly #cuts = new Set<string>();
  #config: Partial<RaftConfig> = {};
  /** Messages in flight, in the order in which they were sent. */
  queue: Message[] = [];
  lines: string[] = [];

  print(line: string): void {
    this.lines.push(line);
  }

  configure(config: Partial<RaftConfig>): void {
    this.#config = config;
  }

  /**
   * Adds and starts a member. `log` gives the terms of its entries from index 2 on. Index 1 is a
   * snapshot that holds the initial voters.
   */
  add(id: NodeId, voters: readonly NodeId[], log: readonly Term[]): void {
    const snapshot = voters.length === 0 ? undefined : { index: 1, term: 1, voters };
    const entries = log.map((term, i): Entry => {
      return { index: i + 2, term, kind: 'command', data: new Uint8Array(0), change: undefined };
    });
    const term = log.at(-1) ?? (voters.length === 0 ? 0 : 1);
    const hardState = { term, vote: undefined, commit: snapshot?.index ?? 0 };
    const initial = { unsaved: [], isDiskHeld: false, wakeToken: 0 };
    this.#members.set(id, { core: undefined, hardState, snapshot, entries, ...initial });
    this.start(id);
  }

  start(id: NodeId): void {
    const member = this.#member(id);
    const { hardState, snapshot, entries } = member;
    member.core = new RaftNode(
      // Always use the shortest election timeout, because scenarios count ticks.
      { ...defaultConfig, ...this.#config, id, random: { next: () => 0 } },
      { hardState, snapshot, entries: [...entries] },
    );
    this.processReadys(id);
  }

  /** Kills a member. Its unsaved writes are lost. */
  crash(id: NodeId): void {
    const member = this.#member(id);
    member.core = undefined;
    member.unsaved = [];
    this.queue = this.queue.filter(({ to }) => to !== id);
  }

  core(id: NodeId): RaftNode {
    const { core } = this.#member(id);
    if (core === undefined) throw new Error(`${id} is not running`);
    return core;
  }

  get ids(): readonly NodeId[] {
    return [...this.#members.keys()];
  }

  cut(a: NodeId, b: NodeId): void {
    this.#cuts.add(`${a} ${b}`).add(`${b} ${a}`);
  }

  heal(): void {
    this.#cuts.clear();
  }

  processReadys(id: NodeId): void {
    const member = this.#member(id);
    while (member.core?.hasReady() === true) {
      const ready = member.core.ready();
      for (const line of formatReady(ready)) this.print(`${id} ${line}`);
      this.#send(ready.messages);
      member.wakeToken = ready.wake?.token ?? member.wakeToken;
      member.unsaved.push(ready);
      if (!member.isDiskHeld) this.#save(id);
    }
  }

  holdDisk(id: NodeId): void {
    this.#member(id).isDiskHeld = true;
  }

  releaseDisk(id: NodeId): void {
    this.#member(id).isDiskHeld = false;
    this.#save(id);
    this.processReadys(id);
  }

  wake(id: NodeId): void {
    this.core(id).wake(this.#member(id).wakeToken);
    this.processReadys(id);
  }

  compact(id: NodeId, index: number, keepFrom: number): void {
    const member = this.#member(id);
    const core = this.core(id);
    const entry = member.entries.find((logEntry) => logEntry.index === index);
    if (entry === undefined) throw new Error(`${id} has no entry ${index}`);
    member.snapshot = { index, term: entry.term, voters: [...core.voters].sort() };
    member.entries = member.entries.filter((logEntry) => logEntry.index >= keepFrom);
    core.compact(member.snapshot, keepFrom);
  }

  /** Delivers one message, or drops it if the recipient is not running. */
  deliver(message: Message): void {
    const { core } = this.#member(message.to);
    if (core === undefined) return;
    core.step(message);
    this.processReadys(message.to);
    if (message.kind !== 'snapshot') return;
    this.#member(message.from).core?.reportSnapshot(message.to, true);
    this.processReadys(message.from);
  }

  /** Delivers messages until none are in flight. */
  run(): void {
    for (let steps = 0; ; steps += 1) {
      const message = this.queue.shift();
      if (message === undefined) return;
      if (steps > stepsMax) throw new Error('the members never stop sending messages');
      this.deliver(message);
    }
  }

  formatLog(id: NodeId): string {
    const { snapshot, entries } = this.#member(id);
    const base = snapshot === undefined ? 'nothing' : `${snapshot.index}/${snapshot.term}`;
    return [`after ${base}:`, ...entries.map(formatEntry)].join(' ');
  }

  #member(id: NodeId): ScenarioMember {
    const member = this.#members.get(id);
    if (member === undefined) throw new Error(`unknown member ${id}`);
    return member;
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      const isLost =
        this.#cuts.has(`${message.from} ${message.to}`) || !this.#members.has(message.to);
      this.print(`${formatMessage(message)}${isLost ? ' (lost)' : ''}`);
      if (!isLost) this.queue.push(message);
    }
  }

  #save(id: NodeId): void {
    const member = this.#member(id);
    const unsaved = member.unsaved.splice(0);
    for (const { hardState, snapshot, entries } of unsaved) {
      member.hardState = hardState ?? member.hardState;
      if (snapshot !== undefined) Object.assign(member, { snapshot, entries: [] });
      const first = entries[0];
      if (first === undefined) continue;
      member.entries = [...member.entries.filter(({ index }) => index < first.index), ...entries];
    }
    const last = unsaved.at(-1);
    if (last === undefined) return;
    member.core?.saved(last.number);
    for (const { messagesAfterSave } of unsaved) this.#send(messagesAfterSave);
  }
}
