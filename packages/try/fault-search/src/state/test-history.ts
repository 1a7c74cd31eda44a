// Reads one test's entries in the log: drops the invalid runs, and collects the baseline runs.
import { isDeepStrictEqual } from 'node:util';
import { inferVocabulary } from '../runs/request-shapes.js';
import { isFaultFree } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { LogEntry, RunLog } from './run-log.js';

/**
 * The number of runs after which request names are final. A part of a key that is the same in this many runs is
 * assumed not to be random.
 */
export const baselinesForStableNames = 3;

export type TestHistory = {
  /** The runs without a fault, whether they passed or not. Faults are planned from them. */
  readonly baselines: readonly TestRun[];
  /**
   * The runs in which a planned fault was tried, and the follow-up runs that were made to classify those faults.
   * Invalid runs are left out.
   */
  readonly faultEntries: RunLog;
  /** Whether the test has failed without a fault while another run was in progress. */
  readonly needsExclusiveRuns: boolean;
  /** Whether the test only passes on a server that no earlier run has used. */
  readonly needsNewServer: boolean;
  /**
   * Which kind of server the next baseline run must use. It is set while Corral checks whether the test fails
   * because its server was reused.
   */
  readonly serverToCheck: 'reused' | 'new' | undefined;
};

export function readHistory(entries: RunLog): TestHistory {
  const isDisturbed = ({ run, wasConcurrent }: LogEntry): boolean =>
    wasConcurrent && (failedWithoutFault(run) || usesFixedAddress(run));
  const undisturbed = entries.filter((entry) => !isDisturbed(entry));
  const onNewServer = undisturbed.filter(({ spec }) => spec.needsNewServer);
  const needsNewServer = onNewServer.some(
    (entry) => entry.run.code === 0 || entry === undisturbed[0],
  );
  const baselines: TestRun[] = [];
  const faultEntries: LogEntry[] = [];
  for (const entry of undisturbed.filter(({ spec }) => spec.needsNewServer === needsNewServer)) {
    const { spec, run } = entry;
    // If the test never sent the targeted request, no fault was injected, and the run counts as another baseline
    // run. That run may reveal that part of a key is random, which changes the name of the targeted request. The
    // fault is then planned again under the new name.
    const isExtraBaseline =
      spec.purpose === 'fault' &&
      mayChangeNames(run, baselines) &&
      isFaultFree(run) &&
      hasPassed(run);
    if (spec.purpose === 'baseline' || isExtraBaseline) baselines.push(run);
    const isRenamed =
      isExtraBaseline &&
      !isDeepStrictEqual(inferVocabulary(baselines), spec.planned?.context.vocabulary);
    if (spec.purpose !== 'baseline' && !isRenamed) faultEntries.push(entry);
  }
  return {
    baselines,
    faultEntries,
    needsExclusiveRuns: entries.some(isDisturbed),
    needsNewServer,
    serverToCheck: onNewServer.length === 0 ? chooseServerToCheck(baselines) : undefined,
  };
}

/**
 * Whether adding this run to `baselines` could reveal that a part of a request name is random. Some parts are
 * generated once per process, so they only vary between runs in different processes.
 */
function mayChangeNames({ batch }: TestRun, baselines: readonly TestRun[]): boolean {
  if (baselines.length < baselinesForStableNames) return true;
  const processIds = new Set(baselines.map((run) => run.batch?.processId));
  return processIds.size < baselinesForStableNames && !processIds.has(batch?.processId);
}

export function hasPassed({ code, result }: TestRun): boolean {
  return code === 0 && (result?.status ?? 'passed') === 'passed';
}

/**
 * Whether the run failed although no fault was injected. A paused run does not count, as the pause may be the
 * cause.
 */
export function failedWithoutFault(run: TestRun): boolean {
  return run.code !== 0 && run.pause === undefined && run.isHeld !== true && isFaultFree(run);
}

/** Whether the run could collide with a parallel run of any test. */
export function usesFixedAddress({ hasOwnServer = false, fixedPorts = [] }: TestRun): boolean {
  return hasOwnServer || fixedPorts.length > 0;
}

/**
 * Chooses the server for the next run of a test that has failed on a reused server. A single failure may be
 * flakiness, so a reused server is tried once more. After a second failure or a hang, a new server is tried.
 */
function chooseServerToCheck(baselines: readonly TestRun[]): TestHistory['serverToCheck'] {
  const firstFailure = baselines.findIndex(({ code }) => code !== 0);
  const runs = firstFailure === -1 ? [] : baselines.slice(firstFailure);
  const isSuspect = ({ code, hasReusedServer = false }: TestRun): boolean =>
    code !== 0 && hasReusedServer;
  if (runs.length === 0 || !runs.every(isSuspect)) return undefined;
  return runs.length > 1 || runs[0]?.isHung === true ? 'new' : 'reused';
}
