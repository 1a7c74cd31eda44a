// Observes the cluster of one failover test, and checks the invariants that every such test shares:
// no member crashes, no term has two leaders, the cluster recovers, every response that a client
// recorded is consistent, no acknowledged write is lost, and the members end with the same data.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, makeDirs, systemClock } from '@corral/kit';
import type { ApiName, NodeRef, RecordingClient, Workload, WorkloadOptions } from '@corral/check';
import { toNodeNames } from '@corral/check';
import {
  evaluateHistory,
  explainFailure,
  listEvidence,
  noFacts,
  shiftToZero,
  writeResults,
} from '@corral/check/check';
import type { Cluster } from '../client/cluster.js';
import { createClusterRedactor } from '../client/cluster-secrets.js';
import { findCrashes, readMemberLogs } from '../client/member-logs.js';
import { createHostTimeConverter } from '../model/events/node-time.js';
import type { Environment } from '../model/runtime/provider.js';
import type { LogLine } from '../nodes/access/log-lines.js';
import { LeaderTracker } from './leader-tracker.js';

type MonitorOptions = {
  /** The etcd APIs that the monitor's recording client uses. Workloads use the last API in the list by default. */
  readonly apis: readonly ApiName[];
  readonly seed: number;
  readonly environment: Environment;
};

type History = Parameters<typeof evaluateHistory>[0];

/**
 * The timeout for each step of the recovery after a test. It allows for a restart and an election on a busy
 * machine. If one step times out, the remaining steps are skipped.
 */
const recoveryTimeoutMs = 40_000;
const processStartTimeoutMs = 30_000;

export class ClusterMonitor {
  readonly cluster: Cluster;
  readonly client: RecordingClient;
  readonly leaders = new LeaderTracker();
  readonly #options: MonitorOptions;
  readonly #workloads: Workload[] = [];
  readonly #nodesThatMayCrash = new Set<string>();
  readonly #initialNodes: string;
  readonly #startedAt = systemClock.wallTime();
  #convergenceMs: number | undefined;

  constructor(cluster: Cluster, options: MonitorOptions) {
    this.cluster = cluster;
    // Shorten the start timeout only for process nodes. On a busy machine, a healthy container can take a
    // minute to boot.
    if (cluster.plan.runtime === 'process') cluster.nodeTimeoutMs = processStartTimeoutMs;
    this.client = cluster.recordingClient({ apis: options.apis });
    this.#options = options;
    this.#initialNodes = JSON.stringify(cluster.plan.nodes);
    this.leaders.start(() => cluster.status({ units: false }));
  }

  /** Whether another test can use the cluster after a reset. */
  get isReusable(): boolean {
    const hasInitialNodes = JSON.stringify(this.cluster.plan.nodes) === this.#initialNodes;
    return hasInitialNodes && this.#nodesThatMayCrash.size === 0;
  }

  /**
   * How long `finish` waited for all members to have the same data after the clients had stopped. Undefined if
   * `finish` did not complete that step.
   */
  get convergenceMs(): number | undefined {
    return this.#convergenceMs;
  }

  /** The workloads from `startWorkload`. */
  get workloads(): readonly Workload[] {
    return this.#workloads;
  }

  /** Starts a workload with the test's seed and API. Its history is checked after the test. */
  async startWorkload(options: WorkloadOptions = {}): Promise<Workload> {
    const { apis, seed } = this.#options;
    const workload = this.cluster.workload({ api: apis.at(-1), seed, ...options });
    this.#workloads.push(workload);
    await workload.start();
    return workload;
  }

  /** Declares that the test makes the etcd of these nodes exit, for example by damaging its data. */
  allowCrash(...nodes: readonly NodeRef[]): void {
    for (const node of toNodeNames(nodes)) this.#nodesThatMayCrash.add(node);
  }

  /**
   * Stops the clients, and returns a description of each violated invariant. With `shouldRecover`, it
   * first heals the cluster and reads all keys back. Without it, only what was already recorded counts.
   */
  async finish(shouldRecover: boolean): Promise<readonly string[]> {
    const recoveryProblems: string[] = [];
    let isComplete = false;
    if (shouldRecover && this.#describeCrashes(await this.#readLogs()).length === 0) {
      try {
        await this.#recover();
        isComplete = true;
      } catch (error) {
        recoveryProblems.push(`the cluster did not recover: ${errorMessage(error)}`);
      }
    }
    await Promise.all([
      this.leaders.stop(),
      this.client.halt(),
      ...this.#workloads.map((workload) => workload.halt()),
    ]);
    const lines = await this.#readLogs();
    this.leaders.recordLogs(await this.#selectLinesSinceStart(lines));
    // Skip the check for two leaders with a real etcd. It reports the term of its last applied entry, so a new
    // leader briefly shows the old term.
    const contestedTerms =
      this.cluster.plan.etcd === undefined ? this.leaders.termsWithMultipleLeaders : [];
    return [
      ...this.#describeCrashes(lines),
      ...contestedTerms.map((text) => `two leaders in ${text}`),
      ...[...this.#histories].flatMap(
        ([name, history]) => describeViolation(name, history, isComplete) ?? [],
      ),
      ...recoveryProblems,
    ];
  }

  /**
   * Describes the last requests of `client` for a failure report, since they usually led to the failed
   * assertion.
   */
  describeLastRequests(): readonly string[] {
    const history = [...this.client.histories.values()].at(-1);
    if (history === undefined || history.operations.length === 0) return [];
    const shifted = shiftToZero(history);
    const result = evaluateHistory(shifted);
    return result.verdict === 'violation'
      ? []
      : [indentBelow('the last requests:', listEvidence(shifted, result))];
  }

  /**
   * Saves the timelines and the members' logs in `dir`, and returns report lines with their paths.
   * `testFailure` is shown at the top of each timeline.
   */
  async saveResults(
    dir: string,
    reproduceCommand: string,
    testFailure?: string,
  ): Promise<readonly string[]> {
    const { seed, environment } = this.#options;
    const redactor = createClusterRedactor(this.cluster.plan, environment);
    const histories = this.#histories;
    // Without requests, the timeline still shows the faults and the elections.
    if (histories.size === 0)
      histories.set('events', { operations: [], marks: this.cluster.timeline.marks });
    const details = {
      seed,
      ...(testFailure === undefined ? {} : { testFailure: redactor.redact(testFailure) }),
      repeat: reproduceCommand,
    };
    const timelines = [...histories].map(([name, history]) =>
      writeResults(join(dir, name.replaceAll(' ', '-')), history, { ...noFacts, details }),
    );
    const logFile = join(dir, 'members.log');
    const lines = await this.#readLogs();
    makeDirs(dir);
    writeFileSync(
      logFile,
      redactor.redact(lines.map(({ node, text }) => `${node} ${text}\n`).join('')),
    );
    return [
      ...timelines.map((path) => `timeline   ${path}`),
      `logs       ${logFile}`,
      `reproduce  ${reproduceCommand}`,
    ];
  }

  get #histories(): Map<string, History> {
    const entries = [
      ...[...this.client.histories]
        .filter(([, { operations }]) => operations.length > 0)
        .map(([api, history]) => [`${api} client`, history] as const),
      ...this.#workloads.map(
        ({ settledHistory }, i) => [`workload ${i + 1}`, settledHistory] as const,
      ),
    ];
    return new Map(entries.map(([name, history]) => [name, shiftToZero(history)]));
  }

  async #recover(): Promise<void> {
    const { cluster } = this;
    const within = recoveryTimeoutMs;
    await cluster.heal();
    await cluster.waitFor.healthy({ within });
    // Let the workloads run a little longer, because damage from the last fault may only show under use.
    const running = this.#workloads.filter(({ isHalted }) => !isHalted);
    await Promise.all(running.map((workload) => workload.progress(20, within)));
    await Promise.all([
      this.client.stop(within),
      ...this.#workloads.map((workload) => workload.stop(within)),
    ]);
    const stoppedAt = systemClock.now();
    for (const api of this.#options.apis)
      this.leaders.record(await cluster.waitFor.converged({ within, api }));
    this.#convergenceMs = systemClock.now() - stoppedAt;
  }

  #readLogs(): Promise<readonly LogLine[]> {
    return readMemberLogs(this.cluster, this.#options.environment);
  }

  /**
   * Returns the log lines that were written since this test started. An earlier test may have bootstrapped the
   * same cluster anew, so older lines can repeat Raft terms.
   */
  async #selectLinesSinceStart(lines: readonly LogLine[]): Promise<readonly LogLine[]> {
    const { events } = await this.cluster.events();
    return [...new Set(lines.map(({ node }) => node))].flatMap((name) => {
      const toHostTime = createHostTimeConverter(name, events, systemClock.wallTime());
      return lines.filter(
        ({ node, time }) => node === name && toHostTime(Date.parse(time)) >= this.#startedAt,
      );
    });
  }

  #describeCrashes(lines: readonly LogLine[]): readonly string[] {
    return findCrashes(lines)
      .filter(({ node }) => !this.#nodesThatMayCrash.has(node))
      .filter(({ node }, i, all) => all.findIndex((other) => other.node === node) === i)
      .map(({ node, exit, lastLines }) =>
        indentBelow(`etcd on ${node} crashed (${exit}):`, lastLines),
      );
  }
}

/**
 * Describes why a history fails its check, or returns undefined if it passes. An undecided result fails only
 * if `isComplete`: an incomplete history lacks its final reads, so it can prove a violation but not
 * correctness.
 */
function describeViolation(
  name: string,
  history: History,
  isComplete: boolean,
): string | undefined {
  const result = evaluateHistory(history);
  const isUndecided = result.linearizable.kind === 'unknown' || result.unread > 0;
  if (result.verdict !== 'violation' && !(isComplete && isUndecided)) return undefined;
  const hasProof = result.linearizable.kind === 'violation' || result.lost.length > 0;
  return indentBelow(
    `${name}: ${explainFailure(result) ?? ''}`,
    hasProof ? listEvidence(history, result) : [],
  );
}

function indentBelow(heading: string, lines: readonly string[]): string {
  return [heading, ...lines].join('\n    ');
}
