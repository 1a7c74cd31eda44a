// Runs a `RaftHost` against a fake core, state and network that the test controls. Everything that
// the host does is recorded in order, as lines of text.
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import type { Entry, Message, Ready, Role, SnapshotMeta } from '@corral/raft';
import { RaftHost } from '../../src/member/raft/raft-host.js';
import type { HostListener, HostRaftNode, HostApplier } from '../../src/member/raft/raft-host.js';
import { entry, makeHardState, identity } from './disk/entries.js';
import { MemoryStorage } from './disk/memory-storage.js';
import { makeReady } from './ready.js';
import { runEventLoop } from './test-cluster.js';

const formatKinds = (messages: readonly Message[]): string =>
  messages.map(({ kind }) => kind).join();

/** A fake replicated state. An entry with the text "long" takes three steps to apply. */
class FakeState implements HostApplier {
  appliedIndex = 0;
  /** Whether restoring a snapshot takes two steps instead of one. */
  yieldsInRestore = true;
  #stepsLeft = 0;
  readonly #lines: string[];

  constructor(lines: string[]) {
    this.#lines = lines;
  }

  get isBusy(): boolean {
    return this.#stepsLeft > 0;
  }

  apply({ index, data }: Entry): void {
    this.#lines.push(`apply ${index}`);
    if (Buffer.from(data).toString() === 'long') this.#stepsLeft = 2;
    else this.appliedIndex = index;
  }

  continue(): void {
    if (!this.isBusy) return;
    this.#stepsLeft -= 1;
    this.#lines.push('step');
    if (this.#stepsLeft === 0) this.appliedIndex += 1;
  }

  *restoreInParts({ index }: SnapshotMeta): Generator<undefined, void> {
    this.#stepsLeft = 0;
    this.#lines.push(`restore ${index}`);
    if (this.yieldsInRestore) yield;
    this.#lines.push(`restored ${index}`);
    this.appliedIndex = index;
  }
}

export class ScriptedHost {
  readonly lines: string[] = [];
  /** The calls to the recorder of Raft events, which are not part of `lines`. */
  readonly recorderCalls: string[] = [];
  readonly clock = new ManualClock();
  readonly storage = new MemoryStorage(identity, [], makeHardState(0));
  readonly state = new FakeState(this.lines);
  readonly core: HostRaftNode & { leader: string | undefined; role: Role };
  readonly host: RaftHost;
  /** The `Ready` objects that the fake core will return, in order. */
  readonly #readys: Ready[] = [];
  #readyNumber = 0;
  #deferred: (() => void)[] = [];
  /** If set, the core throws this error when it is given a message. */
  failure: Error | undefined;

  constructor() {
    const { lines, recorderCalls, clock, state, storage } = this;
    const record = (line: string): void => void lines.push(line);
    this.core = {
      leader: undefined,
      role: 'follower',
      term: 3,
      commit: 0,
      lastIndex: 0,
      hasReady: () => this.#readys.length > 0,
      ready: () => this.#readys.shift() ?? makeReady(0),
      saved: (number) => record(`saved ${number}`),
      tick: () => record('tick'),
      wake: (token) => record(`wake ${token}`),
      step: ({ kind, from, term }) => {
        if (this.failure !== undefined) throw this.failure;
        record(`${kind} from ${from} in term ${term}`);
      },
    };
    const listener: HostListener = {
      onTick: () => undefined,
      beforeTurn: () => record('iteration'),
      onNewEntries: (entries) => entries.length > 0 && record(`new ${entries.length}`),
      onSoftState: ({ role }) => record(role),
      onRead: (id, index) => record(`read ${id} at ${index}`),
      onReadFailed: (id) => record(`read ${id} failed`),
      onApplied: () => record('applied'),
      onRestored: () => record('state replaced'),
      onFatal: (error) => record(`fatal: ${(error as Error).message}`),
    };
    this.host = new RaftHost({
      self: 'me',
      core: this.core,
      storage: {
        save: (batch) => {
          record(`write ${batch.runs.flat().length}, commit ${batch.hardState?.commit}`);
          return storage.save(batch);
        },
        stats: storage.stats,
        readSnapshot: (meta) => storage.readSnapshot(meta),
      },
      transport: {
        send: (messages) => messages.length > 0 && record(`send ${formatKinds(messages)}`),
      },
      stats: { onSend: () => undefined },
      recorder: {
        received: ({ kind }) => void recorderCalls.push(`received ${kind}`),
        timerFired: () => undefined,
        readied: ({ number }) => void recorderCalls.push(`readied ${number}`),
        saved: (number, messages) =>
          void recorderCalls.push(`saved ${number}, sent ${formatKinds(messages)}`),
      },
      applier: state,
      snapshotter: {
        onInstalled: (index, bytes) => record(`snapshot ${index} has ${bytes} bytes`),
        maybeStart: () => undefined,
      },
      clock,
      logger: silentLogger,
      tickMs: 100,
      defer: (run) => void this.#deferred.push(run),
      listener,
    });
  }

  queueReady(overrides: Partial<Ready>): void {
    this.#readyNumber += 1;
    this.#readys.push(makeReady(this.#readyNumber, overrides));
  }

  /** Runs the host's deferred callbacks once, like one event-loop iteration, and returns the recorded lines. */
  async runPass(): Promise<string[]> {
    for (const run of this.#deferred.splice(0)) run();
    await runEventLoop(3);
    return this.lines.splice(0);
  }

  /** Calls `runPass` until nothing is deferred, and returns the lines of each call. */
  async runUntilIdle(): Promise<string[][]> {
    const linesPerPass: string[][] = [];
    while (this.#deferred.length > 0) linesPerPass.push(await this.runPass());
    return linesPerPass;
  }

  async start(): Promise<this> {
    this.host.start();
    await this.runUntilIdle();
    this.lines.length = 0;
    return this;
  }

  /** Queues a Ready, and runs one iteration of the host. */
  async runReady(overrides: Partial<Ready>): Promise<string[]> {
    this.queueReady(overrides);
    this.host.schedule();
    return this.runPass();
  }
}

export function textEntries(firstIndex: number, ...texts: readonly string[]): Entry[] {
  return texts.map((text, i) => entry(firstIndex + i, 1, text));
}
