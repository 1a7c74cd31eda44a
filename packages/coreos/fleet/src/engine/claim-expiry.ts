// Revokes the claim of a missing machine once its fence must have stopped its units. The expiry of the
// machine's key does not prove that, because etcd's clock can jump. So the time since the machine's last
// heartbeat is measured on the engine's monotonic clock.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { SchedulingState } from '../model/snapshot.js';
import type { Claim, ClaimStore } from '../registry/claim-store.js';
import type { ClusterView } from '../registry/cluster-view.js';
import { replayedEventsMax } from '../registry/directory-mirror.js';
import type { HeartbeatHistory, KeyRemoval } from '../registry/heartbeat-history.js';
import type { Placements } from '../registry/placements.js';
import { IndexTimeline } from './index-timeline.js';
import type { LeaderElection } from './leader-election.js';

type ClaimExpiryOptions = {
  readonly claims: ClaimStore;
  readonly view: Pick<ClusterView, 'findRemoval'>;
  readonly history: HeartbeatHistory;
  readonly placements: Pick<Placements, 'isRegistered'>;
  readonly leadership: Pick<LeaderElection, 'isLeading'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly agentTtlMs: number;
};

export type Revocation = {
  readonly revoked: readonly Claim[];
  /** The machines whose claims remain. */
  readonly unexpired: ReadonlySet<string>;
};

type Absence = {
  /** An index at which the machine was still registered. */
  readonly presentIndex: number;
  /** The latest time at which the machine can have sent a heartbeat. */
  lastHeartbeatMs: number;
  lookupCount: number;
  removalIndex?: number;
};

/**
 * How often per TTL the leader samples the store's index. A heartbeat is dated up to one period late, so
 * claims last one period less than the TTL. Unless a sample is slow or fails, they thus end with the machine's
 * key. They always end after the fence, which acts two periods before the TTL.
 */
const samplesPerTtl = 24;
/**
 * A lookup times out both if the member is slow and if the history lacks the event. So it is retried, but
 * only a few times, because each timeout delays a scheduling round.
 */
const lookupsMax = 3;

export class ClaimExpiry {
  readonly #options: ClaimExpiryOptions;
  readonly #timeline: IndexTimeline;
  readonly #sampleTask: PeriodicTask;
  readonly #absences = new Map<string, Absence>();
  #cluster: SchedulingState | undefined;
  #observingSinceMs = Infinity;
  #isSampling = false;

  constructor(options: ClaimExpiryOptions) {
    this.#options = options;
    const { clock, logger, agentTtlMs, history, leadership } = options;
    this.#timeline = new IndexTimeline(clock, agentTtlMs);
    this.#sampleTask = new PeriodicTask({
      clock,
      periodMs: agentTtlMs / samplesPerTtl,
      idleUntilMs: () => (this.#isSampling ? -Infinity : clock.now() + agentTtlMs),
      gatherMs: 0,
      round: async () => {
        if (this.#isSampling && leadership.isLeading)
          this.recordIndex(await history.readStoreIndex());
      },
      logger,
      failure: 'cannot read the index of the store',
    });
  }

  recordIndex(storeIndex: number): void {
    this.#timeline.record(storeIndex);
  }

  /** Forgets all indexes, because the store may have been restored from a backup. */
  recordOutage(): void {
    this.#timeline.clear();
  }

  /** Call this for each update of the view, also while another engine leads. */
  observe(cluster: SchedulingState): void {
    const { clock, agentTtlMs, leadership, view } = this.#options;
    const nowMs = clock.now();
    const { machines, index: presentIndex } = this.#cluster ?? cluster;
    this.#cluster = cluster;
    this.#observingSinceMs = Math.min(this.#observingSinceMs, nowMs);
    for (const id of machines.keys()) {
      if (cluster.machines.has(id)) continue;
      const absence = { presentIndex, lastHeartbeatMs: nowMs, lookupCount: 0 };
      this.#absences.set(id, absence);
      this.#recordRemoval(absence, view.findRemoval(id));
    }
    for (const [id, { lastHeartbeatMs }] of this.#absences) {
      if (nowMs - lastHeartbeatMs > 2 * agentTtlMs) this.#absences.delete(id);
    }
    const wasSampling = this.#isSampling;
    this.#isSampling =
      leadership.isLeading && [...cluster.jobs.values()].some(({ target }) => target !== undefined);
    if (this.#isSampling && !wasSampling) this.#sampleTask.wake();
  }

  /**
   * Searches etcd's history for the removals that the view's watch has missed. If the history lacks one too, the
   * time at which the machine disappeared stands in for its last heartbeat.
   */
  async lookUpHeartbeats(machineIds: readonly string[]): Promise<void> {
    await Promise.all(machineIds.map((id) => this.#lookUpLastHeartbeat(id)));
  }

  /** Whether the last known heartbeat of a missing machine is so old that its fence must have acted. */
  isOverdue(machineId: string): boolean {
    return this.#hasOutlastedFence(
      this.#absences.get(machineId)?.lastHeartbeatMs ?? this.#observingSinceMs,
    );
  }

  /**
   * Revokes the expired claims of these missing machines. The caller must have ruled out an outage, in which
   * machines keep their units without heartbeats.
   */
  async revokeExpired(machineIds: readonly string[]): Promise<Revocation> {
    const { claims, placements } = this.#options;
    const [allClaims, areBack] = await Promise.all([
      claims.list(),
      Promise.all(machineIds.map((id) => placements.isRegistered(id))),
    ]);
    const candidates = allClaims.filter(({ machineId }) => machineIds.includes(machineId));
    const revoked: Claim[] = [];
    const unexpired = new Set<string>();
    await Promise.all(
      candidates.map(async (claim) => {
        const isBack = areBack[machineIds.indexOf(claim.machineId)] === true;
        const isRevoked = !isBack && this.#hasExpired(claim) && (await claims.revoke(claim));
        if (isRevoked) revoked.push(claim);
        else unexpired.add(claim.machineId);
      }),
    );
    return { revoked, unexpired };
  }

  close(): Promise<void> {
    return this.#sampleTask.close();
  }

  #hasExpired({ machineId, index }: Claim): boolean {
    if (this.#cluster?.machines.has(machineId) === true) return false;
    const absence = this.#absences.get(machineId);
    // A claim that is newer than the removal of the key stands for a heartbeat that the view has missed.
    const claimedAtMs =
      index > (absence?.removalIndex ?? 0) ? this.#timeline.findLatestMs(index) : -Infinity;
    return this.isOverdue(machineId) && this.#hasOutlastedFence(claimedAtMs);
  }

  #hasOutlastedFence(lastHeartbeatMs: number): boolean {
    const { clock, agentTtlMs } = this.#options;
    return clock.now() - lastHeartbeatMs >= agentTtlMs - agentTtlMs / samplesPerTtl;
  }

  async #lookUpLastHeartbeat(machineId: string): Promise<void> {
    const absence = this.#absences.get(machineId);
    if (absence === undefined || absence.removalIndex !== undefined) return;
    if (absence.lookupCount >= lookupsMax) return;
    absence.lookupCount += 1;
    const afterIndex = Math.max(
      absence.presentIndex,
      (this.#cluster?.index ?? 0) - replayedEventsMax,
    );
    this.#recordRemoval(absence, await this.#options.history.findRemoval(machineId, afterIndex));
  }

  #recordRemoval(absence: Absence, removal: KeyRemoval | undefined): void {
    if (removal === undefined) return;
    absence.removalIndex = removal.index;
    absence.lastHeartbeatMs = Math.min(
      absence.lastHeartbeatMs,
      this.#timeline.findLatestMs(removal.lastHeartbeatIndex),
    );
  }
}
