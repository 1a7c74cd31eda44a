// `ScenarioContext` gives a scenario its cluster, workloads and leader history, and collects what
// the scenario observes. A scenario that breaks something without using the cluster's fault API
// must undo it with `defer`.
import type {
  ApiName,
  ClusterStatus,
  FaultSpec,
  NodeStatus,
  RuntimeKind,
  Workload,
  WorkloadOptions,
} from '@corral/cluster';
import type { EtcdClient } from '@corral/etcd-client';
import type { Prng } from '@corral/kit';
import { errorMessage, systemClock } from '@corral/kit';
import {
  centralNodeNames,
  createClient,
  expectReplicated,
  readMemberLog,
} from '../../../support/helpers.js';
import type { TestCluster } from '../../../support/test-cluster.js';
import { SlowdownMeter, isWithinLimits, scaleTimeLimit, slowdownMax } from './metric.js';
import type { Metric } from './metric.js';
import { LeaderTracker } from './leader-tracker.js';
import { readProcessState, findMemberPid } from './process-info.js';
import { waitUntil } from './polling.js';
import { Watcher } from './watcher.js';

/**
 * For anything that must happen eventually. It is generous, because scenarios check their time
 * limits separately.
 */
export const waitTimeoutMs = 60_000;
const slowWriteMs = 30;
/** At or above this slowdown factor, a violation message also mentions the host's load. */
const notableSlowdown = 1.5;

export type ScenarioContextOptions = {
  readonly cluster: TestCluster;
  readonly runtime: RuntimeKind;
  readonly api: ApiName;
  readonly seed: number;
  readonly prng: Prng;
  /** How long timed scenarios run. If undefined, each scenario uses its own default. */
  readonly minutes: number | undefined;
  /** Reports the progress of a long scenario. */
  readonly log: (text: string) => void;
};

export class ScenarioContext {
  readonly cluster: TestCluster;
  readonly runtime: RuntimeKind;
  readonly api: ApiName;
  readonly seed: number;
  readonly prng: Prng;
  readonly minutes: number | undefined;
  readonly log: (text: string) => void;
  readonly leaders: LeaderTracker;
  readonly workloads: Workload[] = [];
  readonly watchers: Watcher[] = [];
  readonly metrics: Metric[] = [];
  readonly notes: string[] = [];
  readonly violations: string[] = [];
  /** Limits that were exceeded while the host was too busy to count them as violations. */
  readonly inconclusiveReasons: string[] = [];
  /** Set if it turns out during the scenario that this host cannot inject its fault. */
  unavailableReason: string | undefined;
  readonly #slowdownMeter = new SlowdownMeter();
  readonly #cleanups: (() => Promise<unknown>)[] = [];

  constructor(options: ScenarioContextOptions) {
    this.cluster = options.cluster;
    this.runtime = options.runtime;
    this.api = options.api;
    this.seed = options.seed;
    this.prng = options.prng;
    this.minutes = options.minutes;
    this.log = options.log;
    this.leaders = new LeaderTracker(this.cluster);
  }

  createClient(nodes?: readonly string[], timeoutMs?: number): Promise<EtcdClient> {
    return createClient(this.cluster, nodes, timeoutMs);
  }

  readLog(node: string, lines?: number): Promise<string> {
    return readMemberLog(this.cluster, node, lines);
  }

  // The following waits allow at least four times the usual timeout, so that they also succeed on a
  // busy host.

  waitForLeader(): Promise<NodeStatus> {
    return this.cluster.waitFor.leader({ within: waitTimeoutMs });
  }

  waitForHealthy(within = 80_000): Promise<ClusterStatus> {
    return this.cluster.waitFor.healthy({ within });
  }

  waitUntil<T>(check: (status: ClusterStatus) => T | undefined, description: string): Promise<T> {
    return this.cluster.waitFor.until(description, check, { within: waitTimeoutMs });
  }

  expectReplicated(key: string, value: string): Promise<void> {
    return expectReplicated(this.cluster, key, value, 40_000);
  }

  /** Lists the central nodes, with the leader first. */
  async memberNames(): Promise<string[]> {
    await this.waitForLeader();
    return centralNodeNames(await this.cluster.status({ units: false }));
  }

  /**
   * Starts a workload, and resolves after its first writes are acknowledged. Also starts watchers
   * for its keys, unless `hasWatchers` is false. With the v3 API, the first call starts a lock
   * workload too. All of them are checked at the end of the scenario.
   */
  async startWorkload(
    options: WorkloadOptions & { readonly hasWatchers?: boolean } = {},
  ): Promise<Workload> {
    const { hasWatchers = true, ...workloadOptions } = options;
    const { api, seed } = this;
    const isV3 = api === 'v3';
    const isFirst = this.workloads.length === 0;
    const watcherCount = isV3 && hasWatchers ? 2 : 0;
    const workload = this.cluster.workload({
      api,
      seed,
      watchers: watcherCount,
      ...workloadOptions,
    });
    this.workloads.push(workload);
    await workload.start();
    if (isV3 && isFirst) {
      const through =
        workloadOptions.through === undefined ? {} : { through: workloadOptions.through };
      const lockWorkload = this.cluster.workload({ api, seed, keys: 'lock', ...through });
      this.workloads.push(lockWorkload);
      await lockWorkload.start();
    }
    if (hasWatchers && !isV3)
      this.watchers.push(await Watcher.start(await this.createClient(), workload, 'watcher'));
    await this.waitForWrites(workload, 20);
    return workload;
  }

  waitForWrites(workload: Workload, count: number): Promise<void> {
    return workload.progress(count, waitTimeoutMs + count * slowWriteMs);
  }

  /** Sends SIGKILL to all processes of a node, and verifies that its etcd process is gone. */
  kill(node: string): Promise<void> {
    return this.#injectAndVerify(node, 'kill', 'gone');
  }

  /** Pauses a node with SIGSTOP or `docker pause`, and verifies that its etcd process is paused. */
  pause(node: string): Promise<void> {
    return this.#injectAndVerify(node, 'pause', 'paused');
  }

  async inject(spec: FaultSpec): Promise<void> {
    if (spec.kind === 'kill') await this.kill(spec.node);
    else if (spec.kind === 'pause') await this.pause(spec.node);
    else await this.cluster.inject(spec);
  }

  /**
   * Adds a fault to the timeline. Use it for faults that the scenario injected and verified without
   * the cluster's fault API.
   */
  recordFault(description: string): void {
    this.cluster.timeline.note(systemClock.now(), description, 'fault');
  }

  /** Describes each fault on the timeline, without node names. */
  get injected(): readonly string[] {
    const faults = this.cluster.timeline.marks.filter(({ kind }) => kind === 'fault');
    return faults.map(({ text }) => text.replace(/ [nw]\d.*/, ''));
  }

  /**
   * Records a metric. If it is outside `limits`, also records a violation. Time limits are for an
   * idle host, and are scaled up on a busy one.
   */
  recordMetric(
    name: string,
    value: number,
    unit = '',
    limits: Pick<Metric, 'max' | 'min'> = {},
  ): void {
    const { slowdown } = this;
    const metric = scaleTimeLimit(
      { name, value: roundForDisplay(value), unit, ...limits },
      slowdown,
    );
    this.metrics.push(metric);
    if (isWithinLimits(metric)) return;
    const { max, min } = limits;
    const limitText =
      max === undefined ? `at least ${min ?? ''}` : `at most ${roundForDisplay(max)}`;
    if (unit === 'ms' && max !== undefined && slowdown > slowdownMax) {
      this.inconclusiveReasons.push(
        `${name}: ${metric.value} ms, expected at most ${roundForDisplay(max)}`,
      );
      return;
    }
    const isBusy = unit === 'ms' && slowdown >= notableSlowdown;
    const slowdownNote = isBusy
      ? `, and the host was ${roundForDisplay(slowdown)} times slower than when idle`
      : '';
    this.violations.push(
      `${name}: ${`${metric.value} ${unit}`.trim()}, expected ${limitText}${slowdownNote}`,
    );
  }

  /**
   * Records a count of leader or term changes, which must not exceed `max`. On a very busy host, a
   * higher count is only inconclusive, because it is correct to replace a leader that gets no CPU
   * time.
   */
  recordElections(name: string, changes: number, max = 0): void {
    const isHostIdle = this.slowdown < slowdownMax;
    this.recordMetric(name, changes, '', isHostIdle ? { max } : {});
    if (isHostIdle || changes <= max) return;
    this.inconclusiveReasons.push(`${name}: ${changes}, expected at most ${max}`);
  }

  get slowdown(): number {
    return this.#slowdownMeter.slowdown;
  }

  /** Records `description` as a note if `condition` is true, and as a violation otherwise. */
  check(description: string, condition: boolean, failureDetail = 'false'): void {
    if (condition) this.notes.push(description);
    else this.violations.push(`${description}: ${failureDetail}`);
  }

  /** Registers a cleanup that runs when the scenario ends, even if it throws. Cleanups run in reverse order. */
  defer(cleanup: () => Promise<unknown>): void {
    this.#cleanups.push(cleanup);
  }

  /** Runs all cleanups. A failed cleanup is recorded as a violation and does not stop the others. */
  async runCleanups(): Promise<void> {
    for (
      let cleanup = this.#cleanups.pop();
      cleanup !== undefined;
      cleanup = this.#cleanups.pop()
    ) {
      await cleanup().catch((error: unknown) => {
        this.violations.push(`cleanup failed: ${errorMessage(error)}`);
      });
    }
  }

  async stop(): Promise<void> {
    await this.leaders.stop();
    await Promise.all([
      ...this.workloads.map((workload) => workload.halt()),
      ...this.watchers.map((watcher) => watcher.close()),
    ]);
  }

  sleep(ms: number): Promise<void> {
    return systemClock.sleep(ms);
  }

  async measureMs(action: () => Promise<unknown>): Promise<number> {
    const startMs = systemClock.now();
    await action();
    return systemClock.now() - startMs;
  }

  async #injectAndVerify(
    node: string,
    kind: 'kill' | 'pause',
    expectedState: 'gone' | 'paused',
  ): Promise<void> {
    // A node that is already down has no pid.
    const pid = await findMemberPid(this, node).catch(() => undefined);
    await this.cluster.inject({ kind, node });
    if (pid === undefined) return;
    await waitUntil(
      `etcd on ${node} to be ${expectedState} after ${kind}`,
      () => readProcessState(pid) === expectedState,
    );
  }
}

function roundForDisplay(value: number): number {
  return Math.abs(value) < 10 ? Math.round(value * 10) / 10 : Math.round(value);
}
