// Runs one scenario on a fresh cluster, followed by the checks that apply to every scenario.
import { once } from 'node:events';
import { ClusterError } from '@corral/cluster';
import type { ApiName, RuntimeKind } from '@corral/cluster';
import { errorMessage, seededPrng, systemClock } from '@corral/kit';
import { World } from '../../../support/world.js';
import type { Row } from '../rows/row.js';
import type { Figure } from '../stage/figure.js';
import { judge } from '../stage/judge.js';
import { Stage } from '../stage/stage.js';

/** The store under test, and the API that the clients use. */
export type Subject = { readonly api: ApiName; readonly store: 'corral' | 'etcd' };

export type RunResult = {
  readonly row: Row;
  readonly runtime: RuntimeKind;
  readonly seed: number;
  /**
   * `not judged` means that the only limits exceeded were ones that the host's load could explain.
   * `not here` means that the scenario was skipped.
   */
  readonly verdict: 'held' | 'broken' | 'not judged' | 'not here';
  /** The faults that were verified to be in effect. */
  readonly injected: readonly string[];
  readonly figures: readonly Figure[];
  /** Observations that are not numeric. */
  readonly notes: readonly string[];
  /** One sentence for each violation, or the reason why the scenario was skipped. */
  readonly reasons: readonly string[];
  readonly ms: number;
};

/**
 * Lengthens the fixture's timeouts, so that waits succeed on a busy host too. Scenarios check their
 * time limits separately.
 */
const patience = 4;

export type RunOptions = {
  readonly runtime: RuntimeKind;
  /** Defaults to Corral's store with the v2 API. */
  readonly subject?: Subject;
  readonly seed: number;
  readonly minutes?: number | undefined;
  readonly say?: (text: string) => void;
  /** Aborts the scenario and cleans up after it. */
  readonly signal?: AbortSignal;
};

/** Never rejects. Errors are reported in the result. */
export async function runRow(row: Row, options: RunOptions): Promise<RunResult> {
  const { runtime, seed, minutes, say = () => undefined, signal } = options;
  const { api, store } = options.subject ?? { api: 'v2', store: 'corral' };
  const isForCorral = store === 'etcd' && row.needsCorral === true;
  const missing = isForCorral ? "the scenario requires Corral's store" : row.missing?.(runtime);
  const facts = { row, runtime, seed };
  const nothing: Pick<RunResult, 'injected' | 'figures' | 'notes'> & Partial<Stage> = {
    injected: [],
    figures: [],
    notes: [],
  };
  if (missing !== undefined) {
    return { ...facts, ...nothing, verdict: 'not here', reasons: [missing], ms: 0 };
  }
  const begun = systemClock.now();
  const reasons: string[] = [];
  let stage: Stage | undefined;
  try {
    const means = store === 'etcd' ? { store } : {};
    const booting = World.boot({ workers: 0, ...row.cluster, ...means, runtime }, signal);
    await using world = await booting.catch((error: unknown) => {
      throw new Error(`the cluster failed to boot: ${errorMessage(error)}`, { cause: error });
    });
    world.patience = patience;
    stage = new Stage({ world, runtime, api, seed, minutes, say, prng: seededPrng(seed) });
    await play(row, stage, signal);
  } catch (error) {
    reasons.push(errorMessage(error));
  }
  const { injected, figures, notes, unavailable, unjudged = [], slowdown = 1 } = stage ?? nothing;
  const all = [...(stage?.reasons ?? []), ...reasons];
  const ms = systemClock.now() - begun;
  const seen = { ...facts, injected, figures, notes, ms };
  if (all.length > 0) return { ...seen, verdict: 'broken', reasons: all };
  if (unavailable !== undefined) return { ...seen, verdict: 'not here', reasons: [unavailable] };
  if (unjudged.length === 0) return { ...seen, verdict: 'held', reasons: [] };
  const busy = `the host was ${slowdown.toFixed(1)} times slower than when idle`;
  return { ...seen, verdict: 'not judged', reasons: [...unjudged, busy] };
}

/**
 * Runs the scenario, then the common checks. They run even if the scenario threw, because the
 * correctness of the clients' responses matters most.
 */
async function play(row: Row, stage: Stage, signal: AbortSignal | undefined): Promise<void> {
  stage.leaders.start();
  try {
    try {
      await untilAborted(row.run(stage), signal);
    } catch (error) {
      signal?.throwIfAborted();
      if (error instanceof ClusterError && error.code === 'E_FAULT_UNAVAILABLE') {
        stage.unavailable = errorMessage(error);
      } else stage.reasons.push(errorMessage(error));
    } finally {
      await stage.undoAll();
    }
    await untilAborted(judge(stage), signal);
  } finally {
    await stage.end();
  }
}

/**
 * Waits for `work`, but rejects as soon as `signal` aborts. The abandoned work then fails, because
 * its cluster is gone.
 */
async function untilAborted(work: Promise<void>, signal?: AbortSignal): Promise<void> {
  if (signal === undefined) return work;
  signal.throwIfAborted();
  const over = new AbortController();
  const aborted = once(signal, 'abort', { signal: over.signal }).then(() =>
    signal.throwIfAborted(),
  );
  try {
    await Promise.race([work, aborted]);
  } finally {
    aborted.catch(() => undefined);
    over.abort();
  }
}
