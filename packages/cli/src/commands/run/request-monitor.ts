// Notices if the tests never reach the cluster. Faults prove nothing about such tests, so they must not pass.
import { ClusterError, systemClock } from '@corral/kit';
import type { ClusterUsage, RunHarness } from '@corral/test-environment';
import { printErr } from '../../context/context.js';
import type { Context } from '../../context/context.js';

/** The delay before the early warning. If the tests hang, nothing else tells the user why. */
const earlyWarningMs = 5_000;

const explanations = {
  unreached: {
    cause:
      'Unless the tests failed to start or a fault blocked their first connection, they do not use ETCD_ENDPOINTS',
    remedies: [
      'add --port 2379 if they connect to that port on localhost',
      "add --env 'NAME={host}:{port}' if they read another variable; {url} and {urls} also work",
      'make them use ETCD_ENDPOINTS in place of an embedded etcd or a container, which get no faults',
    ],
  },
  'own-etcd': {
    cause: "The tests started their own etcd, but --fault only affects Corral's cluster",
    remedies: ['use corral try to inject faults into requests to that etcd'],
  },
} as const;

/**
 * Warns if the test command bypassed the cluster, which means that it sent no request to the cluster. This is
 * only a warning, because the command may have failed before it started its tests.
 */
export function warnOfBypass(harness: RunHarness, context: Context): void {
  const error = harness.bypassError?.();
  if (error === undefined) return;
  const remedies = error.remedies.map((remedy) => `  ${remedy}\n`).join('');
  printErr(
    context,
    `corral: ${error.message}\nIf the command failed before its tests ran, for example with a compile error, fix that first. Otherwise:\n${remedies}`,
  );
}

export class RequestMonitor {
  readonly #checkUsage: () => Promise<ClusterUsage>;
  readonly #context: Context;
  #hasSeenRequests = false;
  #hasRun = false;
  #hasWarned = false;

  constructor(checkUsage: () => Promise<ClusterUsage>, context: Context) {
    this.#checkUsage = checkUsage;
    this.#context = context;
  }

  /** Waits for one run of the command. During the first run, warns early if no request arrives. */
  async watch<T>(running: Promise<T>): Promise<T> {
    let earlyWarning: Promise<void> | undefined;
    const warnEarly = (): void => {
      earlyWarning = this.#warn(
        `no request has reached the cluster in the first ${earlyWarningMs / 1000} s`,
      );
    };
    const timer = this.#hasRun ? undefined : systemClock.setTimer(earlyWarningMs, warnEarly);
    this.#hasRun = true;
    const result = await running.finally(() => timer?.cancel());
    await earlyWarning;
    return result;
  }

  /**
   * Finds out whether the tests have used the cluster. Call this after each run, because a reset may erase
   * the evidence that requests reached the cluster.
   */
  async check(): Promise<ClusterUsage> {
    // Do not warn if the cluster cannot be queried.
    const usage = this.#hasSeenRequests
      ? 'reached'
      : await this.#checkUsage().catch(() => 'reached' as const);
    if (usage === 'reached' && !this.#hasSeenRequests && this.#hasWarned) {
      printErr(this.#context, 'corral: requests are now reaching the cluster\n');
    }
    this.#hasSeenRequests = usage === 'reached';
    return usage;
  }

  /** Throws ClusterError if no request has reached the cluster. Call this after a run that has passed. */
  async requireRequests(): Promise<void> {
    const usage = await this.check();
    if (usage === 'reached') return;
    const { cause, remedies } = explanations[usage];
    const message = `the command passed, but no request reached the cluster, so no fault could affect it. ${cause}`;
    throw new ClusterError('E_FAILED', message, { remedies });
  }

  /** Says so if no request has reached the cluster. Call this after a run that has failed or was interrupted. */
  async explainFailure(): Promise<void> {
    if (this.#hasRun) await this.#warn('no request reached the cluster');
  }

  async #warn(text: string): Promise<void> {
    const usage = await this.check();
    if (usage === 'reached') return;
    const { cause, remedies } = explanations[usage];
    const advice = [`${cause}.`, ...remedies].map((line) => `  ${line}\n`).join('');
    printErr(this.#context, `corral: ${text}.\n${advice}`);
    this.#hasWarned = true;
  }
}
