// The loop that drives the Raft core: inputs -> step -> ready -> send, save, apply -> saved. It
// only orders these effects, and does not interpret requests.
//
// Inputs are not handled immediately. They schedule one run of the loop at the end of the
// event-loop iteration, so proposals that arrive together share one append message and one disk
// sync.
//
// The loop keeps running during a save, unless the save becomes overdue. Then the loop is blocked
// until the save completes: it neither ticks nor handles a `Ready`, so the member sends no Raft
// messages and a leader is replaced. etcd blocks like this during every save (etcdserver/raft.go).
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
import type { MemberRecorder } from '@corral/raft/trace';
import type { Applier } from '../state/applier.js';
import { entryOverheadBytes } from '../common/limits.js';
import type { RaftStats } from './raft-stats.js';
import { SaveQueue } from './save-queue.js';
import { SaveWatchdog } from './save-watchdog.js';
import type { Snapshotter } from './snapshotter.js';
import type { Storage } from '../../disk/storage.js';
import type { Transport } from '../../peer/transport.js';

/** Callbacks from the Raft loop to the rest of the server. They must not throw. */
export interface HostListener {
  /** Called on each tick, even while the loop is blocked. The loop runs right afterward. */
  onTick(): void;
  /** Called before each iteration of the loop, so that the listener can submit its batched proposals and reads. */
  beforeTurn(): void;
  /** Reports new log entries, before they are saved or sent. */
  onNewEntries(entries: readonly Entry[]): void;
  onSoftState(soft: SoftState): void;
  onRead(id: number, index: number): void;
  onReadFailed(id: number): void;
  onApplied(): void;
  /** The state was replaced by a leader's snapshot. */
  onRestored(): void;
  /** The process cannot continue. It must exit and restart from disk. */
  onFatal(error: unknown): void;
}

export type HostRaftNode = Pick<
  RaftNode,
  | 'leader'
  | 'term'
  | 'role'
  | 'commit'
  | 'lastIndex'
  | 'hasReady'
  | 'ready'
  | 'saved'
  | 'step'
  | 'tick'
  | 'wake'
>;

export type HostApplier = Pick<
  Applier,
  'appliedIndex' | 'isBusy' | 'apply' | 'continue' | 'restoreInParts'
>;

type RaftHostOptions = {
  readonly self: NodeId;
  readonly core: HostRaftNode;
  readonly storage: Pick<Storage, 'save' | 'isSyncing' | 'stats' | 'readSnapshot'>;
  readonly transport: Pick<Transport, 'send'>;
  readonly stats: Pick<RaftStats, 'onSend'>;
  readonly recorder: Pick<MemberRecorder, 'received' | 'timerFired' | 'readied' | 'saved'>;
  readonly applier: HostApplier;
  readonly snapshotter: Pick<Snapshotter, 'onInstalled' | 'maybeStart'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tickMs: number;
  /** How long a sync may take before it blocks the loop. By default, it never does. */
  readonly saveOverdueMs?: number | undefined;
  /** Runs a function after pending I/O has been handled (`setImmediate`, or the simulator's equivalent). */
  readonly defer: (run: () => void) => void;
  readonly listener: HostListener;
};

/** The maximum number of `Ready` objects to handle before yielding to socket I/O. */
const readysPerIterationMax = 32;
/** How many bytes of entries to apply before yielding to the event loop. Applying them takes a few milliseconds. */
const applyBudgetBytes = 256 * 1024;
/** A transfer counts as ongoing for this long after its last chunk. */
const chunkGapMaxMs = 2_000;
/** How often to save a commit index that no batch has saved. */
const idleFlushTicks = 10;
/** How long to postpone that after an overdue save, because the next write would have to wait for it. */
const slowDiskIdleFlushTicks = 100;

export class RaftHost {
  readonly #options: RaftHostOptions;
  readonly #saveQueue: SaveQueue;
  readonly #watchdog: SaveWatchdog;
  #isScheduled = false;
  #isClosed = false;
  /** The snapshot that is being restored. If a newer one arrives during the restore, it replaces this one. */
  #snapshotBeingRestored: SnapshotMeta | undefined;
  /** Committed entries, which wait here while a snapshot is being restored or a long command is running. */
  readonly #applyQueue: (readonly Entry[])[] = [];
  /** The index of the last committed membership change. */
  #lastChangeIndex = 0;
  /** Whether applying has yielded to the event loop, and is scheduled to resume. */
  #isApplyScheduled = false;
  /** How many bytes of entries to apply before yielding. Unlimited during startup. */
  #applyBudget = Infinity;
  #tickTimer: Timer | undefined;
  #wakeTimer: Timer | undefined;
  #ticksUntilIdleFlush = idleFlushTicks;
  #isBlocked = false;
  /** Whether the loop became blocked with no entries in flight, and has sent none since. */
  #isLastAppendDue = false;
  /** Peers that have sent a chunk of a large message since the last tick. */
  readonly #chunkSenders = new Set<NodeId>();
  #leaderChunkAtMs = -Infinity;

  constructor(options: RaftHostOptions) {
    this.#options = options;
    this.#watchdog = new SaveWatchdog(options.storage, options.tickMs, options.saveOverdueMs);
    this.#saveQueue = new SaveQueue({
      storage: this.#watchdog,
      onSaved: (readyNumber, messages) => this.#onSaved(readyNumber, messages),
      onFailure: (error) => this.#fail(error),
    });
  }

  /**
   * Whether the applied member list may be outdated, because a committed membership change or a
   * snapshot has yet to be applied.
   */
  get hasStaleMembership(): boolean {
    return (
      this.#snapshotBeingRestored !== undefined ||
      this.#lastChangeIndex > this.#options.applier.appliedIndex
    );
  }

  /** Whether a snapshot or a large entry is being received, restored or applied. */
  get isCatchingUp(): boolean {
    const { applier, clock } = this.#options;
    return (
      this.isRestoring || applier.isBusy || clock.now() - this.#leaderChunkAtMs < chunkGapMaxMs
    );
  }

  get isRestoring(): boolean {
    return this.#snapshotBeingRestored !== undefined;
  }

  /** Whether a disk write is in flight. The loop runs again when it completes. */
  get isSaving(): boolean {
    return this.#saveQueue.isBusy;
  }

  /** Whether an overdue save blocks the loop. */
  get isBlocked(): boolean {
    return this.#isBlocked;
  }

  /** Whether the save in flight is overdue, or follows one that was. */
  get isSavingSlowly(): boolean {
    return this.#isBlocked || (this.isSaving && this.#watchdog.wasOverdue);
  }

  get isDiskStalled(): boolean {
    return this.#watchdog.isStalled;
  }

  /** Whether the save in flight is stalled, or follows one that was. */
  get keepsStalling(): boolean {
    return this.#watchdog.keepsStalling;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Applies what was committed before the last stop, then starts ticking. */
  start(): void {
    this.#runIteration();
    this.#applyBudget = applyBudgetBytes;
    const { clock, tickMs, defer } = this.#options;
    // Defer each tick until pending socket input is handled. After a stall (SIGSTOP, a long GC
    // pause), a buffered heartbeat from the leader must take precedence over the overdue election
    // timeout.
    this.#tickTimer = clock.every(tickMs, () => defer(() => this.#onTick()));
  }

  /** Schedules one run of the loop at the end of this event-loop iteration. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.defer(() => {
      this.#isScheduled = false;
      this.#runIteration();
    });
  }

  step(message: Message): void {
    this.#guard(() => {
      const hadReady = this.#options.core.hasReady();
      this.#options.core.step(message);
      this.#options.recorder.received(message, hadReady);
    });
    if (this.#options.core.hasReady()) this.schedule();
  }

  /**
   * Treats a chunk of a large message as a heartbeat, at most once per tick. Otherwise a peer on a
   * slow link would appear to be down while it sends the message.
   */
  onChunkReceived(from: NodeId): void {
    const { core, self } = this.#options;
    const { leader, term, role } = core;
    if (this.#chunkSenders.has(from)) return;
    this.#chunkSenders.add(from);
    if (from === leader) this.#leaderChunkAtMs = this.#options.clock.now();
    const header = { from, to: self, term, readRound: 0 };
    if (from === leader) this.step({ kind: 'heartbeat', ...header, commit: 0 });
    else if (role === 'leader') this.step({ kind: 'heartbeatReply', ...header });
  }

  /** Stops the loop. To wait for in-flight saves, close the storage. */
  close(): void {
    this.#isClosed = true;
    this.#tickTimer?.cancel();
    this.#wakeTimer?.cancel();
  }

  #onTick(): void {
    this.#guard(() => {
      const { core, listener, recorder } = this.#options;
      const hadReady = core.hasReady();
      this.#watchdog.tick();
      // Block the loop during an overdue save, unless it saves only the commit index, which etcd does not sync.
      // Unblock the loop for one tick after each sync, so that peers do not see a save with several syncs as
      // one long silence.
      const isOverdue = this.isSaving && this.#watchdog.isOverdue && !this.#watchdog.hasJustSynced;
      if (isOverdue && !this.#isBlocked) this.#isLastAppendDue = core.commit === core.lastIndex;
      this.#isBlocked = isOverdue;
      if (isOverdue) this.#ticksUntilIdleFlush = slowDiskIdleFlushTicks;
      else core.tick();
      recorder.timerFired(hadReady);
      this.#chunkSenders.clear();
      listener.onTick();
      this.#ticksUntilIdleFlush -= 1;
      if (this.#ticksUntilIdleFlush > 0) return;
      this.#ticksUntilIdleFlush = idleFlushTicks;
      this.#saveQueue.flushIdle();
    });
    this.#runIteration();
  }

  #runIteration(): void {
    this.#guard(() => {
      this.#options.listener.beforeTurn();
      if (this.#isBlocked && !this.#takeLastAppend()) return;
      const { core } = this.#options;
      let handled = 0;
      while (core.hasReady()) {
        this.#handleReady(core.ready());
        handled += 1;
        if (handled >= readysPerIterationMax) {
          this.schedule();
          break;
        }
      }
      this.#saveQueue.flush();
      this.#options.snapshotter.maybeStart();
    });
  }

  /**
   * Whether a blocked leader may send its new entries. etcd always blocks with one batch in flight,
   * which the next leader commits. Without such a batch, a client that sends one write at a time
   * would get a timeout where etcd only responds late.
   */
  #takeLastAppend(): boolean {
    const { role, commit, lastIndex } = this.#options.core;
    if (!this.#isLastAppendDue || role !== 'leader' || lastIndex === commit) return false;
    this.#isLastAppendDue = false;
    return true;
  }

  /**
   * Handles a `Ready` in the order that ready.ts in @corral/raft requires. Messages that must wait
   * for the disk write are sent later, by `#onSaved`.
   */
  #handleReady(ready: Ready): void {
    const { listener, recorder } = this.#options;
    recorder.readied(ready);
    listener.onNewEntries(ready.entries);
    if (ready.soft !== undefined) listener.onSoftState(ready.soft);
    this.#send(ready.messages);
    this.#saveQueue.add(ready);
    // Restart the idle flush countdown at each batch that needs a sync, so that all members save the commit
    // index at the same time. If the disks are slow and only some were busy saving it, the next write would
    // cause an election.
    if (ready.mustSync)
      this.#ticksUntilIdleFlush = Math.max(this.#ticksUntilIdleFlush, idleFlushTicks);
    if (ready.snapshot !== undefined) this.#restore(ready.snapshot);
    const change = ready.committed.findLast(({ kind }) => kind === 'membership');
    if (change !== undefined) this.#lastChangeIndex = change.index;
    if (ready.committed.length > 0) this.#applyQueue.push(ready.committed);
    if (!this.#isApplyScheduled) this.#apply();
    // Report each read index even if it has not been applied yet. The member that requested it
    // waits until it is applied.
    for (const read of ready.reads) listener.onRead(read.id, read.index);
    for (const read of ready.failedReads) listener.onReadFailed(read.id);
    if (ready.wake !== undefined) this.#setWakeTimer(ready.wake.afterMs, ready.wake.token);
  }

  #send(messages: readonly Message[]): void {
    this.#options.stats.onSend(messages);
    this.#options.transport.send(messages);
  }

  #apply(): void {
    const { applier, listener } = this.#options;
    let remainingBytes = this.#applyBudget;
    while (this.#snapshotBeingRestored === undefined) {
      const [committed] = this.#applyQueue;
      if (committed === undefined) return;
      // Skip the entries that a restored snapshot already covers.
      const appliedIndex = applier.appliedIndex;
      for (const entry of committed.filter(({ index }) => index > appliedIndex)) {
        applier.apply(entry);
        // During startup (unlimited budget), finish a long command without yielding, since no other
        // work is waiting.
        while (remainingBytes === Infinity && applier.isBusy) applier.continue();
        remainingBytes -= entryOverheadBytes + entry.data.length;
        if (remainingBytes > 0 && !applier.isBusy) continue;
        this.#continueLater();
        return;
      }
      this.#applyQueue.shift();
      listener.onApplied();
    }
  }

  /**
   * Resumes applying in a later event-loop iteration, so that a long command or a large backlog
   * does not delay messages and ticks.
   */
  #continueLater(): void {
    const { applier, defer, listener } = this.#options;
    this.#isApplyScheduled = true;
    defer(() => {
      this.#guard(() => {
        applier.continue();
        if (applier.isBusy) {
          this.#continueLater();
          return;
        }
        this.#isApplyScheduled = false;
        listener.onApplied();
        this.#apply();
      });
      this.schedule();
    });
  }

  #onSaved(readyNumber: number, messages: readonly Message[]): void {
    this.#guard(() => {
      // Start writing the batch that accumulated during this save. If the save was slow enough to block the
      // loop, leave that to the loop's next run, which first adds the entries that have waited in the core.
      if (!this.#isBlocked) this.#saveQueue.flush();
      this.#isBlocked = false;
      const hadReady = this.#options.core.hasReady();
      this.#options.core.saved(readyNumber);
      this.#options.recorder.saved(readyNumber, messages, hadReady);
      this.#send(messages);
    });
    this.schedule();
  }

  #setWakeTimer(afterMs: number, token: number): void {
    this.#wakeTimer?.cancel();
    this.#wakeTimer = this.#options.clock.setTimer(afterMs, () => {
      this.#guard(() => this.#options.core.wake(token));
      this.schedule();
    });
  }

  #restore(meta: SnapshotMeta): void {
    this.#snapshotBeingRestored = meta;
    void this.#readAndRestore(meta).catch((error: unknown) => this.#fail(error));
  }

  async #readAndRestore(meta: SnapshotMeta): Promise<void> {
    const { storage, applier, snapshotter, listener, logger, defer } = this.#options;
    const chunks: Uint8Array[] = [];
    for await (const chunk of storage.readSnapshot(meta)) chunks.push(chunk);
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    // Abandon this restore if a newer snapshot arrives, because the entries that wait to be applied
    // then follow the newer snapshot.
    const isObsolete = (): boolean => this.#isClosed || this.#snapshotBeingRestored !== meta;
    if (isObsolete()) return;
    const steps = applier.restoreInParts(meta, chunks);
    while (steps.next().done !== true) {
      await new Promise<void>((resolve) => defer(resolve));
      if (isObsolete()) return;
    }
    snapshotter.onInstalled(meta.index, bytes);
    logger.info('restored snapshot of the leader', { index: meta.index, term: meta.term });
    this.#snapshotBeingRestored = undefined;
    listener.onRestored();
    if (!this.#isApplyScheduled) this.#apply();
    listener.onApplied();
    this.schedule();
  }

  /** Runs the callback unless the host is closed, and treats any exception as fatal. */
  #guard(run: () => void): void {
    if (this.#isClosed) return;
    try {
      run();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#isClosed) return;
    this.close();
    this.#options.logger.error('the server cannot continue', { error: errorMessage(error) });
    this.#options.listener.onFatal(error);
  }
}
