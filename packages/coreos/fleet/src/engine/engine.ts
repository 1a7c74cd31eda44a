// The engine of one machine. One engine in the cluster is the leader and places units. The others
// wait for its lease to expire, and track the cluster so that they can take over immediately.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { ClusterView } from '../registry/cluster-view.js';
import type { Placements } from '../registry/placements.js';
import { isLongOutage } from '../model/outage.js';
import type { SchedulingState } from '../model/snapshot.js';
import type { PeerQuorum } from '../peers/peer-quorum.js';
import type { ClaimStore } from '../registry/claim-store.js';
import type { HeartbeatHistory } from '../registry/heartbeat-history.js';
import { ClaimExpiry } from './claim-expiry.js';
import type { Revocation } from './claim-expiry.js';
import { planScheduling } from './scheduler.js';
import type { SchedulingDecision, SchedulingOptions } from './scheduler.js';
import type { LeaderElection } from './leader-election.js';
import {
  findHoldReason,
  hasOutlastedVoters,
  listMissingHosts,
  updateLiveness,
} from './liveness.js';
import type { LivenessOptions, MachineLiveness } from './liveness.js';
import { EngineMetrics } from './metrics.js';
import { TaskRunner } from './task-runner.js';

type EngineOptions = {
  readonly machineId: string;
  readonly view: Omit<ClusterView, 'close'>;
  readonly peers: Pick<PeerQuorum, 'ruleOutOutage'>;
  readonly leadership: LeaderElection;
  readonly placements: Placements;
  readonly claims: ClaimStore;
  readonly history: HeartbeatHistory;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly agentTtlMs: number;
  readonly movesInMinority: boolean;
};

/**
 * How many engines check the lease in every round, to take over soon after the leader resigns. The
 * others check it only when it would expire.
 */
const standbyCount = 2;
/** While units wait for a claim, the next round follows after this fraction of the wait so far. */
const recheckFraction = 1 / 4;
const recheckMinMs = 100;
const noRevocation: Revocation = { revoked: [], unexpired: new Set() };

export class Engine {
  readonly metrics = new EngineMetrics();
  readonly #options: EngineOptions;
  readonly #taskRunner: TaskRunner;
  readonly #claimExpiry: ClaimExpiry;
  readonly #reconcileTask: PeriodicTask;
  readonly #unsubscribeView: () => void;
  #liveness: MachineLiveness = { storeAvailableSinceMs: 0, lastSeenMs: new Map() };
  /**
   * When the store last responded, on the monotonic and the wall clock. The wall clock is needed to
   * notice a gap during which the machine was suspended.
   */
  #lastResponse = { nowMs: -Infinity, wallMs: -Infinity };
  /** The last cluster state that was fully scheduled. Rounds are skipped until the state changes. */
  #scheduledCluster: SchedulingState | undefined;
  #leadingSinceMs: number | undefined;
  #recheck: { readonly sinceMs: number; readonly timer: Timer } | undefined;
  #isStandby = true;
  #holdReason: string | undefined;
  #unplaced: ReadonlyMap<string, string> = new Map();

  /** Creates the engine and starts it immediately. */
  constructor(options: EngineOptions) {
    this.#options = options;
    const { clock, intervalMs, agentTtlMs, leadership, view, logger } = options;
    this.#taskRunner = new TaskRunner({ ...options, metrics: this.metrics });
    this.#claimExpiry = new ClaimExpiry(options);
    this.#reconcileTask = new PeriodicTask({
      clock,
      // Cap the period, because a longer gap between rounds would look like a store outage.
      periodMs: Math.min(intervalMs, agentTtlMs / 4),
      idleUntilMs: () => this.#findIdleEndMs(),
      gatherMs: 0,
      round: () => this.#reconcile(),
      logger,
      failure: 'the engine cannot schedule units',
    });
    this.#unsubscribeView = view.onUpdate((cluster) => {
      this.#claimExpiry.observe(cluster);
      const wasStandby = this.#isStandby;
      this.#updateStandby();
      if (leadership.isLeading || (this.#isStandby && !wasStandby)) this.#reconcileTask.wake();
    });
  }

  /** Call this after each heartbeat of the machine. It tells an idle engine that the store is available. */
  recordHeartbeat(): void {
    if (!this.#isStandby && this.#leadingSinceMs === undefined) this.#recordStoreResponse();
  }

  /** Records that the store has reached this index. An engine that takes over dates heartbeats by these calls. */
  recordIndex(storeIndex: number): void {
    this.#claimExpiry.recordIndex(storeIndex);
  }

  /** Resigns, so that another engine can lead immediately. Rejects if the store does not respond. */
  async close(): Promise<void> {
    await this.abandon();
    await this.#options.leadership.resign();
  }

  /** Stops the engine, and leaves its lease to expire. */
  async abandon(): Promise<void> {
    this.#unsubscribeView();
    await Promise.all([this.#reconcileTask.close(), this.#claimExpiry.close()]);
    this.#recheck?.timer.cancel();
  }

  #findIdleEndMs(): number {
    const { otherLeader } = this.#options.leadership;
    return this.#isStandby || otherLeader === undefined ? -Infinity : otherLeader.expiresAtMs;
  }

  #updateStandby(): void {
    const { view, leadership, machineId } = this.#options;
    const preferred = [...(view.latest?.machines.values() ?? [])].filter(
      ({ id, isEngineDisabled }) =>
        id < machineId && !isEngineDisabled && id !== leadership.otherLeader?.machineId,
    );
    this.#isStandby = preferred.length < standbyCount;
  }

  #updateRole(): void {
    const { leadership, logger, view, clock } = this.#options;
    const { isLeading } = leadership;
    this.#updateStandby();
    if (isLeading !== (this.#leadingSinceMs !== undefined)) {
      this.#leadingSinceMs = isLeading ? clock.now() : undefined;
      view.setLeading(isLeading);
      this.metrics.setLeaderSince(isLeading ? clock.wallTime() : undefined);
      logger.info(isLeading ? 'this engine is the leader' : 'this engine is no longer the leader');
    }
  }

  async #reconcile(): Promise<void> {
    const renewal = this.#renewLease();
    if (this.#canStartFailover()) this.#updateLiveness();
    else await renewal;
    await waitForBoth([renewal, this.#scheduleIfChanged(renewal)]);
  }

  async #renewLease(): Promise<void> {
    const { leadership, view } = this.#options;
    await leadership.acquireOrRenew(leadership.isLeading ? view.digest : undefined);
    this.#recordStoreResponse();
    this.#updateRole();
  }

  /**
   * Whether to start moving the units of missing machines while the lease is being renewed. After a long silence
   * of the store, the renewal must first record the outage, which may be why those machines are missing.
   */
  #canStartFailover(): boolean {
    const { leadership, view, agentTtlMs } = this.#options;
    return (
      leadership.isLeading &&
      !isLongOutage(this.#measureSilenceMs(), agentTtlMs) &&
      view.latest !== undefined &&
      listMissingHosts(view.latest, this.#getLivenessOptions()).length > 0
    );
  }

  async #scheduleIfChanged(renewal: Promise<void>): Promise<void> {
    const { leadership, view, clock } = this.#options;
    const leadingSinceMs = this.#leadingSinceMs;
    // Schedule only as the leader, and only from a view that was read since becoming the leader. An older
    // view may be based on watch events from a lagging etcd member.
    if (leadingSinceMs === undefined || view.readAtMs < leadingSinceMs) return;
    view.refreshIfBehind(leadership.leaseIndex ?? 0);
    const cluster = view.latest;
    if (cluster === undefined || cluster === this.#scheduledCluster) return;
    await this.metrics.measureRound(clock, () => this.#schedule(cluster, renewal));
  }

  async #schedule(cluster: SchedulingState, renewal: Promise<void>): Promise<void> {
    const { view, clock, intervalMs, movesInMinority } = this.#options;
    const options = { ...this.#getLivenessOptions(), movesInMinority };
    const mayHaveOutageVote = !(await this.#confirmLosses(cluster, options));
    const missingIds = listMissingHosts(cluster, options);
    const revocation = mayHaveOutageVote
      ? Promise.resolve(noRevocation)
      : this.#claimExpiry.revokeExpired(missingIds);
    // Remove the units of overdue machines during the revocation. If a claim remains, it still prevents the placement.
    const areOverdue = missingIds.every((id) => this.#claimExpiry.isOverdue(id));
    const { unexpired } = areOverdue ? noRevocation : await revocation;
    const decision = planScheduling(cluster, { ...options, mayHaveOutageVote, unexpired });
    this.#logDecision(decision, missingIds);
    const isWaiting = decision.holdReason !== undefined;
    // Reread the registry periodically while waiting for missing machines. The watch may be hanging, and
    // would then miss the change that ends the wait.
    if (isWaiting && clock.now() - view.readAtMs >= intervalMs) view.refresh();
    // Placements also wait for the renewal, because a jump of etcd's clock can end the lease early.
    const revokedClaims = waitForBoth([revocation, renewal]).then(([{ revoked }]) => revoked);
    const [isDone] = await waitForBoth([
      this.#taskRunner.run(decision.tasks, cluster, revokedClaims),
      revokedClaims,
    ]);
    // Keep scheduling while units are left on missing machines. The wait for those machines can end
    // without any change to the cluster state.
    this.#scheduledCluster = isDone && !isWaiting ? cluster : undefined;
    this.#scheduleRecheck(!isDone || unexpired.size > 0);
  }

  /** No watch reports the end of a claim, and most claims end long before the next periodic round. */
  #scheduleRecheck(isNeeded: boolean): void {
    const { clock } = this.#options;
    const sinceMs = this.#recheck?.sinceMs ?? clock.now();
    const delayMs = Math.max(recheckMinMs, (clock.now() - sinceMs) * recheckFraction);
    this.#recheck?.timer.cancel();
    this.#recheck = isNeeded
      ? { sinceMs, timer: clock.setTimer(delayMs, () => this.#reconcileTask.wake()) }
      : undefined;
  }

  #getLivenessOptions(): LivenessOptions {
    const { clock, agentTtlMs } = this.#options;
    const claimants = this.#leadingSinceMs === undefined ? [] : this.#taskRunner.claimants;
    return { nowMs: clock.now(), liveness: this.#liveness, agentTtlMs, claimants };
  }

  /** Whether no outage lets missing machines keep their units. Polls the others only if that decides a move. */
  async #confirmLosses(cluster: SchedulingState, options: SchedulingOptions): Promise<boolean> {
    const { peers, view } = this.#options;
    const missing = listMissingHosts(cluster, options);
    if (missing.length === 0 || findHoldReason(cluster, options) !== undefined) return false;
    const poll = peers.ruleOutOutage({
      present: [...cluster.machines.values()],
      knownCount: options.liveness.lastSeenMs.size,
      trustsSilence: hasOutlastedVoters(cluster, options),
    });
    const [isConfirmed] = await waitForBoth([poll, this.#claimExpiry.lookUpHeartbeats(missing)]);
    // Check again that the machines are missing, because one may have returned during the poll.
    return isConfirmed && !missing.some((id) => view.latest?.machines.has(id) === true);
  }

  #measureSilenceMs(): number {
    const { clock } = this.#options;
    const { nowMs, wallMs } = this.#lastResponse;
    return Math.max(clock.now() - nowMs, clock.wallTime() - wallMs);
  }

  #recordStoreResponse(): void {
    const { clock, agentTtlMs, view } = this.#options;
    const nowMs = clock.now();
    const silenceMs = this.#measureSilenceMs();
    this.#lastResponse = { nowMs, wallMs: clock.wallTime() };
    if (isLongOutage(silenceMs, agentTtlMs)) {
      this.#liveness = { ...this.#liveness, storeAvailableSinceMs: nowMs };
      this.#claimExpiry.recordOutage();
      // Reread the registry only on the leader and the standby engines. The other engines get here from
      // heartbeats, and with a slow store every heartbeat can look like the end of an outage.
      if (this.#isStandby || this.#leadingSinceMs !== undefined) view.refresh();
    }
    this.#updateLiveness();
  }

  #updateLiveness(): void {
    const { view } = this.#options;
    if (view.latest !== undefined)
      this.#liveness = updateLiveness(view.latest, this.#getLivenessOptions());
  }

  #logDecision({ holdReason, unplaced }: SchedulingDecision, missingIds: readonly string[]): void {
    const { logger } = this.#options;
    if (holdReason !== undefined && holdReason !== this.#holdReason) {
      logger.warn('units stay placed on machines that are gone', {
        why: holdReason,
        machineIds: missingIds.toSorted(),
      });
    }
    this.#holdReason = holdReason;
    for (const [unit, reason] of unplaced) {
      if (!this.#unplaced.has(unit)) logger.warn('no machine for a unit', { unit, why: reason });
    }
    this.#unplaced = unplaced;
  }
}

/** Like `Promise.all`, but rejects only after both have settled, so that no request outlives a failed round. */
async function waitForBoth<A, B>(
  promises: readonly [Promise<A>, Promise<B>],
): Promise<readonly [A, B]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
