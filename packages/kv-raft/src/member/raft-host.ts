// The loop around the core: inputs -> step -> ready -> send, save, apply -> saved. It owns the
// order of these effects and nothing else; what a request means is decided elsewhere.
//
// Inputs only mark the host dirty; one turn per event-loop pass then handles everything that came
// in, so that all proposals of a pass leave as one append and share one disk sync.
import { errorMessage } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type {
  Entry,
  Message,
  NodeId,
  RaftNode,
  Ready,
  SnapshotMeta,
  SoftState,
} from '@corral/raft';
import type { Applier } from './applier.js';
import { entryBytes } from './limits.js';
import type { RaftStats } from './raft-stats.js';
import { SaveQueue } from './save-queue.js';
import type { Snapshotter } from './snapshotter.js';
import type { Storage } from '../disk/storage.js';
import type { Transport } from '../peer/transport.js';

/** What the host tells the rest of the server. Called from within a turn; must not throw. */
export interface HostListener {
  /** A tick of the core has passed, after all input that was there. A turn follows. */
  onTick(): void;
  /** Inputs are about to be handled: propose and ask for what has gathered. */
  beforeTurn(): void;
  /** New entries of the log, before they are saved or sent. */
  onNewEntries(entries: readonly Entry[]): void;
  onSoftState(soft: SoftState): void;
  onRead(id: number, index: number): void;
  onReadFailed(id: number): void;
  /** The applied index moved on. */
  onApplied(): void;
  /** The state was replaced by a leader's snapshot. */
  onRestored(): void;
  /** The process cannot go on; it must end and be restarted from disk. */
  onFatal(error: unknown): void;
}

/** The part of the core that the host needs. */
export type HostedCore = Pick<
  RaftNode,
  'leader' | 'term' | 'role' | 'hasReady' | 'ready' | 'saved' | 'step' | 'tick' | 'wake'
>;

/** The part of the replicated state that it needs. */
export type HostedState = Pick<
  Applier,
  'appliedIndex' | 'isBusy' | 'apply' | 'continue' | 'restoreInParts'
>;

export type RaftHostOptions = {
  readonly self: NodeId;
  readonly core: HostedCore;
  readonly storage: Pick<Storage, 'save' | 'readSnapshot'>;
  readonly transport: Pick<Transport, 'send'>;
  readonly stats: Pick<RaftStats, 'onSend'>;
  readonly applier: HostedState;
  readonly snapshotter: Pick<Snapshotter, 'installed' | 'maybeStart'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tickMs: number;
  /** Runs a function after the inputs that are already there (setImmediate, or the simulator's). */
  readonly defer: (run: () => void) => void;
  readonly listener: HostListener;
};

/** Readys handled before the loop gets a chance to read its sockets again. */
const readysPerTurnMax = 32;
/** Bytes of entries that are applied before others get their turn: a few milliseconds. */
const partBytesMax = 256 * 1024;

export class RaftHost {
  readonly #options: RaftHostOptions;
  readonly #saves: SaveQueue;
  #scheduled = false;
  #closed = false;
  /** The snapshot that is being restored; a newer one takes its place. */
  #restoring: SnapshotMeta | undefined;
  /** Committed entries: they wait while a snapshot is restored, or while a command takes long. */
  readonly #toApply: (readonly Entry[])[] = [];
  /** The place of the last membership change among them. */
  #lastChange = 0;
  /** It goes on with them by itself. */
  #continues = false;
  /** How much it applies at once. */
  #partBytes = Infinity;
  #tick: Timer | undefined;
  #wake: Timer | undefined;
  #ticks = 0;
  /** Members that have sent a part of a large message since the last tick. */
  readonly #heard = new Set<NodeId>();

  constructor(options: RaftHostOptions) {
    this.#options = options;
    this.#saves = new SaveQueue({
      storage: options.storage,
      onSaved: (number, messages) => this.#onSaved(number, messages),
      onFailure: (error) => this.#fail(error),
    });
  }

  /** The core knows of a membership change, or of a snapshot, that has yet to be applied here. */
  get hasOldMembers(): boolean {
    return this.#restoring !== undefined || this.#lastChange > this.#options.applier.appliedIndex;
  }

  /** A leader's snapshot takes the place of the state. */
  get isRestoring(): boolean {
    return this.#restoring !== undefined;
  }

  /** Something is on its way to the disk; a turn follows when it has arrived. */
  get isSaving(): boolean {
    return this.#saves.isBusy;
  }

  /** Nothing is handled any more. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** Applies what was committed before the last stop, then starts ticking. */
  start(): void {
    this.#turn();
    this.#partBytes = partBytesMax;
    const { clock, tickMs, defer } = this.#options;
    // A tick acts only after the input that is already in the sockets: after a stall (SIGSTOP, a
    // long collection) a leader's heartbeat that waits there must win over an overdue time-out.
    this.#tick = clock.every(tickMs, () => defer(() => this.#onTick()));
  }

  /** Something came in: have a turn at the end of this pass of the event loop. */
  schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#options.defer(() => {
      this.#scheduled = false;
      this.#turn();
    });
  }

  /** A message from another member. */
  step(message: Message): void {
    this.#guard(() => this.#options.core.step(message));
    if (this.#options.core.hasReady()) this.schedule();
  }

  /** On a slow link a large message must not pass for silence: a part of it counts like a heartbeat, once a tick. */
  partCame(from: NodeId): void {
    const { core, self } = this.#options;
    const { leader, term, role } = core;
    if (this.#heard.has(from)) return;
    this.#heard.add(from);
    const head = { from, to: self, term, readRound: 0 };
    if (from === leader) this.step({ kind: 'heartbeat', ...head, commit: 0 });
    else if (role === 'leader') this.step({ kind: 'heartbeatReply', ...head });
  }

  /** Stops the loop. Saves that are on their way are waited for by closing the storage. */
  close(): void {
    this.#closed = true;
    this.#tick?.cancel();
    this.#wake?.cancel();
  }

  #onTick(): void {
    this.#guard(() => {
      this.#options.core.tick();
      this.#heard.clear();
      this.#options.listener.onTick();
      this.#ticks += 1;
      if (this.#ticks % 10 === 0) this.#saves.flushIdle();
    });
    this.#turn();
  }

  #turn(): void {
    this.#guard(() => {
      this.#options.listener.beforeTurn();
      const { core } = this.#options;
      let handled = 0;
      while (core.hasReady()) {
        this.#handle(core.ready());
        handled += 1;
        if (handled >= readysPerTurnMax) {
          this.schedule();
          break;
        }
      }
      this.#saves.flush();
      this.#options.snapshotter.maybeStart();
    });
  }

  /** The order of the contract in raft's ready.ts. Replies that need the disk first go with the save, to `#onSaved`. */
  #handle(ready: Ready): void {
    const { listener } = this.#options;
    listener.onNewEntries(ready.entries);
    if (ready.soft !== undefined) listener.onSoftState(ready.soft);
    this.#send(ready.messages);
    this.#saves.add(ready);
    if (ready.snapshot !== undefined) this.#restore(ready.snapshot);
    const change = ready.committed.findLast(({ kind }) => kind === 'membership');
    if (change !== undefined) this.#lastChange = change.index;
    if (ready.committed.length > 0) this.#toApply.push(ready.committed);
    if (!this.#continues) this.#apply();
    // Whoever asked waits until the index is applied, on this member or another.
    for (const read of ready.reads) listener.onRead(read.id, read.index);
    for (const read of ready.failedReads) listener.onReadFailed(read.id);
    if (ready.wake !== undefined) this.#setWake(ready.wake.afterMs, ready.wake.token);
  }

  #send(messages: readonly Message[]): void {
    this.#options.stats.onSend(messages);
    this.#options.transport.send(messages);
  }

  #apply(): void {
    const { applier, listener } = this.#options;
    let left = this.#partBytes;
    while (this.#restoring === undefined) {
      const [committed] = this.#toApply;
      if (committed === undefined) return;
      // What a restored snapshot covers has been waiting for it in vain.
      const known = applier.appliedIndex;
      for (const entry of committed.filter(({ index }) => index > known)) {
        applier.apply(entry);
        // While it starts, nobody waits for a turn.
        while (left === Infinity && applier.isBusy) applier.continue();
        left -= entryBytes + entry.data.length;
        if (left > 0 && !applier.isBusy) continue;
        this.#continueLater();
        return;
      }
      this.#toApply.shift();
      listener.onApplied();
    }
  }

  /** Messages and ticks get their turn between the parts of a long command, and of a long log. */
  #continueLater(): void {
    const { applier, defer, listener } = this.#options;
    this.#continues = true;
    defer(() => {
      this.#guard(() => {
        applier.continue();
        if (applier.isBusy) {
          this.#continueLater();
          return;
        }
        this.#continues = false;
        listener.onApplied();
        this.#apply();
      });
      this.schedule();
    });
  }

  #onSaved(number: number, messages: readonly Message[]): void {
    this.#guard(() => {
      // What has gathered meanwhile is the next write.
      this.#saves.flush();
      this.#options.core.saved(number);
      this.#send(messages);
    });
    this.schedule();
  }

  #setWake(afterMs: number, token: number): void {
    this.#wake?.cancel();
    this.#wake = this.#options.clock.setTimer(afterMs, () => {
      this.#guard(() => this.#options.core.wake(token));
      this.schedule();
    });
  }

  #restore(meta: SnapshotMeta): void {
    this.#restoring = meta;
    void this.#readAndRestore(meta).catch((error: unknown) => this.#fail(error));
  }

  async #readAndRestore(meta: SnapshotMeta): Promise<void> {
    const { storage, applier, snapshotter, listener, logger, defer } = this.#options;
    const chunks: Uint8Array[] = [];
    for await (const chunk of storage.readSnapshot(meta)) chunks.push(chunk);
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    // A newer snapshot may come meanwhile: what waits belongs behind that one.
    const isInVain = (): boolean => this.#closed || this.#restoring !== meta;
    if (isInVain()) return;
    const parts = applier.restoreInParts(meta, chunks);
    while (parts.next().done !== true) {
      await new Promise<void>((resolve) => defer(resolve));
      if (isInVain()) return;
    }
    snapshotter.installed(meta.index, bytes);
    logger.info('restored snapshot of the leader', { index: meta.index, term: meta.term });
    this.#restoring = undefined;
    listener.onRestored();
    if (!this.#continues) this.#apply();
    listener.onApplied();
    this.schedule();
  }

  /** Once this host is closed, nothing that was on its way is handled. */
  #guard(run: () => void): void {
    if (this.#closed) return;
    try {
      run();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#closed) return;
    this.close();
    this.#options.logger.error('the server cannot continue', { error: errorMessage(error) });
    this.#options.listener.onFatal(error);
  }
}
