// The test cluster of a scenario: a few members, a network that delivers only on command, disks
// whose saves can be delayed, and a trace of all effects. Nothing happens unless the script asks
// for it.
import { RaftNode, defaultConfig } from '../../src/index.js';
import type {
  Entry,
  HardState,
  Message,
  NodeId,
  RaftConfig,
  Ready,
  SnapshotMeta,
  Term,
} from '../../src/index.js';
import { entry } from '../support/bench.js';
import { showEntry, showMessage, showReady } from './show.js';

type Actor = {
  core: RaftNode | undefined;
  hardState: HardState;
  snapshot: SnapshotMeta | undefined;
  entries: Entry[];
  /** Readys whose saves have not completed. */
  unsaved: Ready[];
  held: boolean;
  token: number;
};

const stepsMax = 2_000;

export class Story {
  readonly #actors = new Map<NodeId, Actor>();
  readonly #cuts = new Set<string>();
  #config: Partial<RaftConfig> = {};
  /** Messages in flight, in the order in which they were sent. */
  queue: Message[] = [];
  lines: string[] = [];

  say(line: string): void {
    this.lines.push(line);
  }

  configure(config: Partial<RaftConfig>): void {
    this.#config = config;
  }

  /** Adds a member whose `log` follows entry 1 of term 1, which represents the initial membership. */
  add(id: NodeId, voters: readonly NodeId[], log: readonly Term[]): void {
    const snapshot = voters.length === 0 ? undefined : { index: 1, term: 1, voters };
    const entries = log.map((entryTerm, i) => entry(i + 2, entryTerm));
    const term = log.at(-1) ?? (voters.length === 0 ? 0 : 1);
    const hardState = { term, vote: undefined, commit: snapshot?.index ?? 0 };
    const rest = { unsaved: [], held: false, token: 0 };
    this.#actors.set(id, { core: undefined, hardState, snapshot, entries, ...rest });
    this.start(id);
  }

  start(id: NodeId): void {
    const actor = this.#actor(id);
    const { hardState, snapshot, entries } = actor;
    actor.core = new RaftNode(
      // Always use the shortest election timeout, because scenarios count ticks.
      { ...defaultConfig, ...this.#config, id, random: { next: () => 0 } },
      { hardState, snapshot, entries: [...entries] },
    );
    this.pump(id);
  }

  /** Kills a member. Its unsaved writes are lost. */
  crash(id: NodeId): void {
    const actor = this.#actor(id);
    actor.core = undefined;
    actor.unsaved = [];
    this.queue = this.queue.filter(({ to }) => to !== id);
  }

  core(id: NodeId): RaftNode {
    const { core } = this.#actor(id);
    if (core === undefined) throw new Error(`${id} is not running`);
    return core;
  }

  get ids(): readonly NodeId[] {
    return [...this.#actors.keys()];
  }

  cut(a: NodeId, b: NodeId): void {
    this.#cuts.add(`${a} ${b}`).add(`${b} ${a}`);
  }

  join(): void {
    this.#cuts.clear();
  }

  /** Processes and prints all of a member's Readys. */
  pump(id: NodeId): void {
    const actor = this.#actor(id);
    while (actor.core?.hasReady() === true) {
      const ready = actor.core.ready();
      for (const line of showReady(ready)) this.say(`${id} ${line}`);
      this.#send(ready.messages);
      actor.token = ready.wake?.token ?? actor.token;
      actor.unsaved.push(ready);
      if (!actor.held) this.#save(id);
    }
  }

  hold(id: NodeId): void {
    this.#actor(id).held = true;
  }

  /** Completes all of a member's delayed saves. */
  release(id: NodeId): void {
    this.#actor(id).held = false;
    this.#save(id);
    this.pump(id);
  }

  wake(id: NodeId): void {
    this.core(id).wake(this.#actor(id).token);
    this.pump(id);
  }

  compact(id: NodeId, index: number, keepFrom: number): void {
    const actor = this.#actor(id);
    const core = this.core(id);
    const entry = actor.entries.find((one) => one.index === index)!;
    actor.snapshot = { index, term: entry.term, voters: [...core.voters].sort() };
    actor.entries = actor.entries.filter((one) => one.index >= keepFrom);
    core.compact(actor.snapshot, keepFrom);
  }

  /** Delivers one message, or drops it if the recipient is not running. */
  deliver(message: Message): void {
    const { core } = this.#actor(message.to);
    if (core === undefined) return;
    core.step(message);
    this.pump(message.to);
    if (message.kind !== 'snapshot') return;
    this.#actor(message.from).core?.reportSnapshot(message.to, true);
    this.pump(message.from);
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

  showLog(id: NodeId): string {
    const { snapshot, entries } = this.#actor(id);
    const base = snapshot === undefined ? 'nothing' : `${snapshot.index}/${snapshot.term}`;
    return [`after ${base}:`, ...entries.map(showEntry)].join(' ');
  }

  #actor(id: NodeId): Actor {
    const actor = this.#actors.get(id);
    if (actor === undefined) throw new Error(`unknown member ${id}`);
    return actor;
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      const lost = this.#cuts.has(`${message.from} ${message.to}`) || !this.#actors.has(message.to);
      this.say(`${showMessage(message)}${lost ? ' (lost)' : ''}`);
      if (!lost) this.queue.push(message);
    }
  }

  #save(id: NodeId): void {
    const actor = this.#actor(id);
    const unsaved = actor.unsaved.splice(0);
    for (const { hardState, snapshot, entries } of unsaved) {
      actor.hardState = hardState ?? actor.hardState;
      if (snapshot !== undefined) Object.assign(actor, { snapshot, entries: [] });
      const first = entries[0];
      if (first === undefined) continue;
      actor.entries = [...actor.entries.filter(({ index }) => index < first.index), ...entries];
    }
    const last = unsaved.at(-1);
    if (last === undefined) return;
    actor.core?.saved(last.number);
    for (const { messagesAfterSave } of unsaved) this.#send(messagesAfterSave);
  }
}
