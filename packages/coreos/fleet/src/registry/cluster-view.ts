// A cached copy of the registry's machines and units, shared by a daemon's agent and engine.
//
// A watch event may come from a lagging member, so a change to this machine, or to a unit that is
// placed on it, triggers a quorum read. Other changes are only applied to the copy. A watch can also
// hang on a broken connection, so the leading engine rereads the registry periodically, and publishes
// a digest in its lease. The other machines compare digests, and read only if theirs differs.
import type { EtcdClient, EtcdNode } from '@corral/etcd-client';
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { SchedulingState } from '../model/snapshot.js';
import { digestOf } from './digest.js';
import { findChild, keyBasename } from './directories.js';
import { DirectoryMirror, replayedEventsMax } from './directory-mirror.js';
import { EngineLeaseStore } from './engine-lease-store.js';
import type { KeyRemoval } from './heartbeat-history.js';
import { RegistryKeys } from './keys.js';
import { RegistryDecoder } from './registry-decoder.js';
import { UnitFileStore } from './unit-file-store.js';
import { largeClusterMin } from '../model/cluster-size.js';

type ClusterViewOptions = {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  readonly prefix: string;
  readonly machineId: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How often to verify that the view has missed no change. */
  readonly verifyIntervalMs: number;
  readonly enableWatches: boolean;
  readonly hasSlowHeartbeats?: () => boolean;
};

/** Changes within this time are picked up by a single update. */
const batchDelayMs = 50;
/** The delay after a failed read. No watch is open then, so nothing else would trigger the next one. */
const retryIntervalMs = 1_000;
/**
 * The pause after an update, as a multiple of its duration. It is limited to one second. Without the
 * pause, a stream of changes would keep every machine busy reading.
 */
const readPauseFactor = 9;
/**
 * After the loss of a machine, the leader starts this many updates without a delay, because units are down
 * meanwhile. That is enough to read the removals and the new placements.
 */
const failoverUpdateCount = 4;
/** The events of one ordinary change: a unit's start, or a machine's arrival. */
const burstEventCounts = { job: 6, machines: 1 };
const [burstPollMs, heartbeatCheckMs] = [1_000, 500];
/** The entries that all machines together read per millisecond during a burst. This limits the load on the store. */
const polledEntriesPerMs = 1;
/** A request costs about as much as this many entries in its response. */
const entriesPerRequest = 15;

export class ClusterView {
  readonly #options: ClusterViewOptions;
  readonly #listeners = new Set<(cluster: SchedulingState) => void>();
  readonly #mirrors: readonly [jobs: DirectoryMirror, machines: DirectoryMirror];
  readonly #lease: EngineLeaseStore;
  readonly #decoder: RegistryDecoder;
  readonly #updateTask: PeriodicTask;
  readonly #keys: RegistryKeys;
  /** The removals under `machines` that the watch has reported and no update has shown yet, by key. */
  readonly #removals = new Map<string, KeyRemoval>();
  #updatesSinceLoss = Infinity;
  #latest: SchedulingState | undefined;
  #digest: string | undefined;
  #readAtMs = -Infinity;
  #verifiedAtMs = -Infinity;
  #isWatchLost = false;
  #isFailing = false;
  #isLeading = false;
  #deferral: { readonly startMs: number; readonly nextCheckMs: number } | undefined;
  #publishedMachines: EtcdNode | undefined;

  constructor(options: ClusterViewOptions) {
    this.#options = options;
    const { etcd, prefix, machineId, clock, logger, verifyIntervalMs } = options;
    this.#lease = new EngineLeaseStore(options);
    this.#keys = new RegistryKeys(etcd, prefix);
    this.#decoder = new RegistryDecoder(new UnitFileStore(this.#keys), logger);
    this.#mirrors = [
      this.#createMirror('job', (node, job) =>
        [node, findChild(job, 'target')].some((key) => key?.value === machineId),
      ),
      this.#createMirror('machines', (_node, machine) => keyBasename(machine) === machineId),
    ];
    this.#updateTask = new PeriodicTask({
      clock,
      periodMs: batchDelayMs,
      idleUntilMs: () => this.#deferral?.nextCheckMs ?? this.#verifiedAtMs + verifyIntervalMs,
      retryMs: Math.min(retryIntervalMs, verifyIntervalMs),
      gatherMs: batchDelayMs,
      rest: readPauseFactor,
      round: () =>
        this.#update().catch((error: unknown) => {
          this.#isFailing = true;
          throw error;
        }),
      logger,
      failure: 'cannot read the registry',
    });
  }

  /** Undefined until the store has responded once. The jobs' `launchedOn` may be outdated. */
  get latest(): SchedulingState | undefined {
    return this.#latest;
  }

  /** Undefined while updates fail, so that no other machine trusts an outdated view. */
  get digest(): string | undefined {
    return this.#isFailing ? undefined : (this.#digest ??= this.#latest && digestOf(this.#latest));
  }

  /** Quorum reads prove that `latest` includes every change made before this time. */
  get readAtMs(): number {
    return this.#readAtMs;
  }

  /** Calls `listener` after each change or verification. Returns a function that unsubscribes. */
  onUpdate(listener: (cluster: SchedulingState) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Returns the removal of a machine's key, if the watch has just reported it. Call this from an update listener. */
  findRemoval(machineId: string): KeyRemoval | undefined {
    return this.#removals.get(this.#keys.path(['machines', machineId, 'object']));
  }

  /** Schedules a quorum read, for example after an outage. */
  refresh(): void {
    for (const mirror of this.#mirrors) mirror.invalidate();
    this.#updateTask.wake();
  }

  /** Keeps the leader's view so recent that the watches of other machines can replay what its digest lacks. */
  refreshIfBehind(storeIndex: number): void {
    const isBehind = storeIndex - (this.#latest?.index ?? 0) > replayedEventsMax / 2;
    // Limit the rate of these refreshes, because in a busy store a view is behind again as soon as it is
    // read.
    if (isBehind && this.#options.clock.now() - this.#verifiedAtMs >= retryIntervalMs)
      this.refresh();
  }

  /** The leading engine acts on every change, so all of its updates are quorum reads. */
  setLeading(isLeading: boolean): void {
    this.#isLeading = isLeading;
    if (isLeading) this.refresh();
  }

  async close(): Promise<void> {
    await this.#updateTask.close();
    for (const mirror of this.#mirrors) mirror.stop();
  }

  #createMirror(
    name: 'job' | 'machines',
    isLocal: (node: EtcdNode, entry: EtcdNode) => boolean,
  ): DirectoryMirror {
    return new DirectoryMirror({
      ...this.#options,
      name,
      burstEventCount: burstEventCounts[name],
      getPollMs: (lastReadMs) => this.#getPollMs(name, lastReadMs),
      needsRead: (node, entry) => this.#isLeading || isLocal(node, entry),
      onRemoval: ({ key, modifiedIndex }, index) => {
        if (name !== 'machines') return;
        this.#removals.set(key, { index, lastHeartbeatIndex: modifiedIndex });
        if (this.#isLeading) this.#updateTask.skipDelay();
      },
      onChange: () => this.#updateTask.wake(),
      onWatchLost: () => {
        this.#isWatchLost = true;
        this.#updateTask.wake();
      },
    });
  }

  get #isThrottled(): boolean {
    return !this.#isLeading && (this.#latest?.machines.size ?? 0) >= largeClusterMin;
  }

  /**
   * Reads of the units, and the starts that follow, would delay slow heartbeats until the machine stops its units.
   * That causes more reads and starts. The wait is limited, because the store may simply be far away.
   */
  #deferIfSlow(): boolean {
    const { clock, verifyIntervalMs, hasSlowHeartbeats } = this.#options;
    if (!this.#isThrottled || hasSlowHeartbeats?.() !== true) return false;
    const nowMs = clock.now();
    const startMs = this.#deferral?.startMs ?? nowMs;
    if (nowMs - startMs >= verifyIntervalMs) return false;
    this.#deferral = { startMs, nextCheckMs: nowMs + heartbeatCheckMs };
    return true;
  }

  #getPollMs(name: 'job' | 'machines', lastReadMs: number): number {
    if (!this.#isThrottled || this.#latest === undefined) return 0;
    // Poll the machines at the shortest interval, because outage votes rely on a recent list of machines.
    if (name === 'machines') return burstPollMs;
    const { machineId, verifyIntervalMs } = this.#options;
    const { machines, jobs } = this.#latest;
    const entryCount = jobs.size + entriesPerRequest;
    // Vary the interval by this machine's position in ID order, so that the machines do not all read at
    // once.
    const rank = [...machines.keys()].filter((id) => id < machineId).length;
    const readerCount = machines.size / 2 + rank;
    const shareMs = (readerCount * entryCount) / polledEntriesPerMs;
    const pauseMs = Math.min(Math.max(shareMs, readPauseFactor * lastReadMs), verifyIntervalMs);
    return Math.max(burstPollMs, pauseMs);
  }

  async #update(): Promise<void> {
    const { clock, enableWatches, verifyIntervalMs } = this.#options;
    const [jobs, machines] = this.#mirrors;
    if (this.#deferIfSlow()) {
      await machines.readIfStale();
      if (machines.content.node !== this.#publishedMachines) await this.#publish();
      return;
    }
    const startMs = clock.now();
    const isDue = this.#isWatchLost || startMs >= this.#verifiedAtMs + verifyIntervalMs;
    if (this.#isLeading || !enableWatches || (isDue && !(await this.#verify()))) {
      this.#isWatchLost = false;
      for (const mirror of this.#mirrors) if (!mirror.isPolling) mirror.invalidate();
    }
    const reads = this.#mirrors.map((mirror) => mirror.readIfStale());
    // Wait for all reads before throwing the error of any. A read starts a watch when it completes, so it
    // must not outlive a failed update.
    await Promise.allSettled(reads);
    await Promise.all(reads);
    // Time the next verification from the end of the reads, not their start, so that a slow store gets a
    // pause.
    if (isDue || Math.min(jobs.readAtMs, machines.readAtMs) >= startMs)
      this.#verifiedAtMs = clock.now();
    await this.#publish();
    this.#deferral = undefined;
  }

  async #publish(): Promise<void> {
    const [jobs, machines] = this.#mirrors;
    const { node, index } = machines.content;
    const cluster = await this.#decoder.decodeAssignments(jobs.content, machines.content);
    const hasLoss = [...(this.#latest?.machines.keys() ?? [])].some(
      (id) => !cluster.machines.has(id),
    );
    this.#updatesSinceLoss = hasLoss ? 0 : this.#updatesSinceLoss + 1;
    if (this.#isLeading && this.#updatesSinceLoss < failoverUpdateCount)
      this.#updateTask.skipDelay();
    this.#latest = cluster;
    this.#digest = undefined;
    this.#isFailing = false;
    this.#readAtMs = Math.min(jobs.readAtMs, machines.readAtMs);
    this.#publishedMachines = node;
    for (const listener of this.#listeners) listener(cluster);
    for (const [key, removal] of this.#removals)
      if (removal.index <= index) this.#removals.delete(key);
  }

  /** Whether the leading engine has the same view. Engines of other versions publish no digest. */
  async #verify(): Promise<boolean> {
    if (this.#latest === undefined) return false;
    const { digest, storeIndex } = await this.#lease.readDigest();
    if (digest !== (this.#digest ??= digestOf(this.#latest))) return false;
    this.#isWatchLost = false;
    for (const mirror of this.#mirrors) mirror.resumeWatch(storeIndex);
    return true;
  }
}
