// Runs one scenario on a fresh cluster, followed by the checks that apply to every scenario.
import { once } from 'node:events';
import { ClusterError } from '@corral/cluster';
import type { ApiName, RuntimeKind } from '@corral/cluster';
import { errorMessage, seededPrng, systemClock } from '@corral/kit';
import { bootTestCluster } from '../../../support/test-cluster.js';
import type { Scenario } from '../scenarios/scenario.js';
import type { Metric } from '../harness/metric.js';
import { checkInvariants } from '../harness/invariants.js';
import { ScenarioContext } from '../harness/context.js';

/** The store under test, and the API that the clients use. */
export type Target = { readonly api: ApiName; readonly store: 'corral' | 'etcd' };

export type RunResult = {
  readonly scenario: Scenario;
  readonly runtime: RuntimeKind;
  readonly seed: number;
  /**
   * `held`: all guarantees held. `broken`: at least one was violated. `not judged`: a limit was
   * exceeded, but the host's load could explain it. `not here`: the scenario was skipped on this
   * host.
   */
  readonly verdict: 'held' | 'broken' | 'not judged' | 'not here';
  /** The faults that were verified to be in effect. */
  readonly injected: readonly string[];
  readonly metrics: readonly Metric[];
  /** Observations that are not numeric. */
  readonly notes: readonly string[];
  /** The violations or, for the verdicts `not here` and `not judged`, the reasons for that verdict. */
  readonly violations: readonly string[];
  readonly durationMs: number;
};

export type RunOptions = {
  readonly runtime: RuntimeKind;
  /** Defaults to Corral's store with the v2 API. */
  readonly target?: Target;
  readonly seed: number;
  readonly minutes?: number | undefined;
  readonly log?: (text: string) => void;
  readonly signal?: AbortSignal;
};

/** Errors during the run are reported in the result, not thrown. */
export async function runScenario(scenario: Scenario, options: RunOptions): Promise<RunResult> {
  const { runtime, seed, minutes, log = () => undefined, signal } = options;
  const { api, store } = options.target ?? { api: 'v2', store: 'corral' };
  const needsCorralStore = store === 'etcd' && scenario.needsCorral === true;
  const skipReason = needsCorralStore
    ? "the scenario requires Corral's store"
    : scenario.skipReason?.(runtime);
  const runInfo = { scenario, runtime, seed };
  const emptyObservations: Pick<RunResult, 'injected' | 'metrics' | 'notes'> &
    Partial<ScenarioContext> = {
    injected: [],
    metrics: [],
    notes: [],
  };
  if (skipReason !== undefined) {
    return {
      ...runInfo,
      ...emptyObservations,
      verdict: 'not here',
      violations: [skipReason],
      durationMs: 0,
    };
  }
  const startMs = systemClock.now();
  const errorMessages: string[] = [];
  let context: ScenarioContext | undefined;
  try {
    const storeOptions = store === 'etcd' ? { store } : {};
    const bootPromise = bootTestCluster(
      { workers: 0, ...scenario.cluster, ...storeOptions, runtime },
      signal,
    );
    await using cluster = await bootPromise.catch((error: unknown) => {
      throw new Error(`the cluster failed to boot: ${errorMessage(error)}`, { cause: error });
    });
    context = new ScenarioContext({
      cluster,
      runtime,
      api,
      seed,
      minutes,
      log,
      prng: seededPrng(seed),
    });
    await runAndCheck(scenario, context, signal);
  } catch (error) {
    errorMessages.push(errorMessage(error));
  }
  const {
    injected,
    metrics,
    notes,
    unavailableReason,
    inconclusiveReasons = [],
    slowdown = 1,
  } = context ?? emptyObservations;
  const violations = [...(context?.violations ?? []), ...errorMessages];
  const durationMs = systemClock.now() - startMs;
  const observations = { ...runInfo, injected, metrics, notes, durationMs };
  if (violations.length > 0) return { ...observations, verdict: 'broken', violations };
  if (unavailableReason !== undefined)
    return { ...observations, verdict: 'not here', violations: [unavailableReason] };
  if (inconclusiveReasons.length === 0) return { ...observations, verdict: 'held', violations: [] };
  const slowdownNote = `the host was ${slowdown.toFixed(1)} times slower than when idle`;
  return {
    ...observations,
    verdict: 'not judged',
    violations: [...inconclusiveReasons, slowdownNote],
  };
}

/**
 * Checks the invariants even if the scenario threw, because incorrect responses to clients matter
 * more than any other failure.
 */
async function runAndCheck(
  scenario: Scenario,
  context: ScenarioContext,
  signal: AbortSignal | undefined,
): Promise<void> {
  context.leaders.start();
  try {
    try {
      await raceAbort(scenario.run(context), signal);
    } catch (error) {
      signal?.throwIfAborted();
      if (error instanceof ClusterError && error.code === 'E_FAULT_UNAVAILABLE') {
        context.unavailableReason = errorMessage(error);
      } else context.violations.push(errorMessage(error));
    } finally {
      await context.runCleanups();
    }
    await raceAbort(checkInvariants(context), signal);
  } finally {
    await context.stop();
  }
}

/** Rejects as soon as `signal` aborts. `work` is not canceled, and fails later once its cluster is removed. */
async function raceAbort(work: Promise<void>, signal?: AbortSignal): Promise<void> {
  if (signal === undefined) return work;
  signal.throwIfAborted();
  const finished = new AbortController();
  const aborted = once(signal, 'abort', { signal: finished.signal }).then(() =>
    signal.throwIfAborted(),
  );
  try {
    await Promise.race([work, aborted]);
  } finally {
    aborted.catch(() => undefined);
    finished.abort();
  }
}
