// The agent of one machine, which reconciles the machine's units with the registry. Each round
// loads all units before starting any, because they may depend on each other. A unit that is slow
// to stop delays only the units that conflict with it.
import { readFile } from 'node:fs/promises';
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger, ProblemListener } from '@corral/kit';
import type { UnitManager } from '@corral/units';
import type { ClusterView } from '../registry/cluster-view.js';
import { desiredUnitsOn } from '../engine/desired-units.js';
import type { AgentRegistry } from '../registry/agent-registry.js';
import type { Registry } from '../registry/registry.js';
import type { SchedulingState, Job, Machine } from '../model/snapshot.js';
import type { PeerQuorum } from '../peers/peer-quorum.js';
import type { ClaimStore } from '../registry/claim-store.js';
import type { Placements } from '../registry/placements.js';
import { ClaimPublisher } from './claim-publisher.js';
import { Fence } from './fence.js';
import type { FenceStorage, FenceOptions } from './fence.js';
import { HeartbeatSender } from './heartbeat-sender.js';
import { LoadedUnits } from './loaded-units.js';
import { unitsToLoad, unitsToStart, unitsToStop, unitsToUnload } from './unit-records.js';
import { StatePublisher } from './state-publisher.js';

type AgentOptions = {
  readonly machineId: string;
  readonly machine: () => Machine;
  readonly view: Pick<ClusterView, 'latest' | 'readAtMs' | 'onUpdate' | 'refresh'>;
  readonly registry: Pick<Registry, 'snapshot'>;
  readonly presence: AgentRegistry;
  readonly claims: ClaimStore;
  readonly placements: Pick<Placements, 'isPlacedOn'>;
  readonly units: UnitManager;
  /** Defaults to reading from the file system. */
  readonly readUnitFile?: ((path: string) => Promise<string>) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  /**
   * The etcd members to probe while the store is unreachable. `Fence` uses the results to decide
   * whether units may keep running. If undefined, fencing is off.
   */
  readonly storeMembers: FenceOptions['members'] | undefined;
  readonly peers: Pick<PeerQuorum, 'hasPeers' | 'confirmOutage' | 'recordHeartbeat'>;
  readonly fenceStorage: FenceStorage;
  readonly onHeartbeat?: () => void;
  readonly onProblem?: ProblemListener | undefined;
};

/** How often to retry failed work when no change triggers a round. */
const retryIntervalMs = 5_000;
/** The delay after a failed round. It is short, because units may be waiting for a change of the claim. */
const failedRoundDelayMs = 1_000;
const concurrentReadsMax = 16;

export class Agent {
  readonly #options: AgentOptions;
  readonly #loaded: LoadedUnits;
  readonly #fence: Fence | undefined;
  readonly #heartbeats: HeartbeatSender;
  readonly #statePublisher: StatePublisher;
  readonly #claim: ClaimPublisher;
  readonly #reconcileTask: PeriodicTask;
  readonly #unsubscribeView: () => void;
  #isRestored = false;

  /** Creates the agent and starts it immediately. */
  constructor(options: AgentOptions) {
    this.#options = options;
    const { view, clock, logger, units, storeMembers: members, fenceStorage: storage } = options;
    this.#loaded = new LoadedUnits({
      units,
      readUnitFile: options.readUnitFile ?? ((path) => readFile(path, 'utf8')),
      logger,
      onChange: (unit) => this.#statePublisher.markChanged(unit),
      requestReconcile: () => this.#reconcileTask.wake(),
    });
    this.#statePublisher = new StatePublisher({ ...options, loaded: this.#loaded });
    this.#claim = new ClaimPublisher(options);
    if (members !== undefined) {
      this.#fence = new Fence({
        ...options,
        members,
        storage,
        onFence: () => this.#loaded.fenceMovable(),
      });
    }
    this.#heartbeats = new HeartbeatSender({
      ...options,
      onBeat: (atMs) => {
        options.peers.recordHeartbeat(atMs);
        this.#fence?.recordHeartbeat(atMs);
        options.onHeartbeat?.();
      },
      onAlive: () => {
        this.#claim.invalidate();
        view.refresh();
      },
    });
    this.#reconcileTask = new PeriodicTask({
      clock,
      periodMs: retryIntervalMs,
      retryMs: failedRoundDelayMs,
      gatherMs: 0,
      round: () => this.#reconcile(),
      logger,
      failure: 'cannot reconcile the units of this machine',
    });
    this.#unsubscribeView = view.onUpdate(() => this.#reconcileTask.wake());
  }

  get hasSlowHeartbeats(): boolean {
    return this.#heartbeats.isSlow;
  }

  /**
   * Unloads all units, and then removes the machine from the registry. Rejects if the store does
   * not respond. The units are stopped even in that case.
   */
  async close(): Promise<void> {
    this.#unsubscribeView();
    await Promise.all([this.#reconcileTask.close(), this.#fence?.close()]);
    await this.#loaded.unloadAll();
    await this.#loaded.reload();
    try {
      await this.#statePublisher.close();
      // An unregistered machine leaves its claim to the engine. Its ID may even belong to another machine.
      if (this.#heartbeats.aliveSinceMs !== undefined) await this.#publishClaim([]);
    } finally {
      await this.#heartbeats.close();
    }
  }

  /** Stops the agent, leaving the units and the registry untouched. */
  async abandon(): Promise<void> {
    this.#unsubscribeView();
    await Promise.all([
      this.#reconcileTask.close(),
      this.#statePublisher.abandon(),
      this.#heartbeats.abandon(),
    ]);
    // Close the fence last. It must still stop the units if its deadline passes while the tasks above wait
    // for their last requests.
    await this.#fence?.close();
  }

  /** Returns the agent's state for a debug dump, under the component names of the original fleet. */
  describe(): Readonly<Record<string, unknown>> {
    const units = Object.fromEntries(
      [...this.#loaded.byName].map(([name, { job, ...tracked }]) => [
        name,
        { ...tracked, target: job?.targetState },
      ]),
    );
    return {
      Agent: {
        machineId: this.#options.machineId,
        isAlive: this.#heartbeats.aliveSinceMs !== undefined,
        units,
      },
      UnitStatePublisher: this.#statePublisher.describe(),
      UnitStateGenerator: Object.keys(units),
    };
  }

  async #reconcile(): Promise<void> {
    await this.#loaded.adopt();
    const cluster = this.#freshAssignments();
    if (cluster === undefined) return;
    if (!this.#isRestored) {
      const { registry, machineId } = this.#options;
      if (this.#loaded.byName.size > 0) this.#loaded.restore(await registry.snapshot(), machineId);
      this.#isRestored = true;
    }
    await this.#converge(cluster);
  }

  /**
   * Returns the cluster's assignments, but only if they were read after this machine last
   * registered. An older view may still list units that have since moved to other machines.
   */
  #freshAssignments(): SchedulingState | undefined {
    const { view, machineId } = this.#options;
    const { aliveSinceMs } = this.#heartbeats;
    const isFresh = aliveSinceMs !== undefined && view.readAtMs >= aliveSinceMs;
    return isFresh && view.latest?.machines.has(machineId) === true ? view.latest : undefined;
  }

  async #converge(cluster: SchedulingState): Promise<void> {
    const loaded = this.#loaded;
    const { byName } = loaded;
    const unwanted = unitsToUnload(this.#desiredUnits(cluster), byName);
    for (const name of unwanted) void loaded.unload(name);
    const desired = this.#desiredUnits(cluster);
    const { aliveSinceMs } = this.#heartbeats;
    const blocked = [...desired.values()].filter(({ name }) => loaded.isBlocked(name));
    const claimed = await this.#claimUnits([
      ...new Set([...unitsToLoad(desired, byName), ...blocked]),
    ]);
    const isRegistered = (): boolean =>
      aliveSinceMs !== undefined && this.#heartbeats.aliveSinceMs === aliveSinceMs;
    if (isRegistered()) await Promise.all(claimed.map((job) => loaded.load(job)));
    await loaded.reload();
    await Promise.all(unitsToStop(desired, byName).map(({ name }) => loaded.stop(name)));
    if (isRegistered()) await loaded.recoverDependents();
    // Start no units if the machine's registration may have expired during the steps above.
    if (!isRegistered()) return;
    for (const start of unitsToStart(desired, byName)) {
      if (!loaded.isBlocked(start.job.name)) void loaded.start(start);
    }
    await this.#publishClaim([]);
    for (const { name, run } of desired.values()) {
      if (run === undefined || run.isCompleted || byName.get(name)?.completed !== run.id) continue;
      await this.#options.presence.setCompleted(name, run.id);
    }
  }

  /** Claims the movable units among `jobs`, and returns the jobs that this machine may load. */
  async #claimUnits(jobs: readonly Job[]): Promise<readonly Job[]> {
    const { placements, machineId, view } = this.#options;
    const names = jobs.flatMap(({ name, requirements }) => (requirements.isGlobal ? [] : name));
    if (names.length === 0) return jobs;
    await this.#publishClaim(names);
    const moved = new Set<string>();
    for (let offset = 0; offset < names.length; offset += concurrentReadsMax) {
      await Promise.all(
        names.slice(offset, offset + concurrentReadsMax).map(async (name) => {
          if (!(await placements.isPlacedOn(name, machineId))) moved.add(name);
        }),
      );
    }
    if (moved.size > 0) view.refresh();
    return jobs.filter(({ name }) => !moved.has(name));
  }

  #publishClaim(newUnits: readonly string[]): Promise<void> {
    return this.#claim.publish([...this.#loaded.listMovable(), ...newUnits]);
  }

  /**
   * Returns the units that should be on this machine. Omits any unit that conflicts with one that
   * is still being unloaded.
   */
  #desiredUnits(cluster: SchedulingState): ReadonlyMap<string, Job> {
    const unloading = [...this.#loaded.byName.values()].flatMap(({ job, isLeaving }) =>
      isLeaving && job !== undefined ? [job] : [],
    );
    const jobs = desiredUnitsOn(cluster, this.#options.machineId, unloading);
    return new Map(jobs.map((job) => [job.name, job]));
  }
}
