// A test can run in a batch, where it shares a process with other tests, or in isolation, where it has its own
// process. This file combines the results of both. A run in a batch is only trusted to show that a fault is
// harmless. Any other result is a "suspect", which must be reproduced in isolation, because earlier runs in the
// same process may be its real cause.
import { applyVocabulary } from '@corral/fault-proxy';
import type { RecordedRequest } from '@corral/fault-proxy';
import { isInformerRequest } from '@corral/fault-proxy/kubernetes';
import type { KubernetesRequestRecord } from '@corral/fault-proxy/kubernetes';
import { isReportable } from '../classifier/classify.js';
import { formatFaultId } from '../runs/fault-id.js';
import { inferVocabulary } from '../runs/request-shapes.js';
import type { TestRun } from '../runs/test-run.js';
import type { LogEntry, NamingContext, PlannedFault, RunLog } from './run-log.js';
import { failedWithoutFault } from './test-history.js';
import type { TestState } from './test-state.js';
import { passedWithoutFinding } from './trials.js';
import type { IsolatedRun, Trial } from './trials.js';

/**
 * A run in a batch is useless if the test did not run, or failed without a fault. Once the useless runs reach
 * both this `count` and this `fraction` of all batched runs, no further test starts in a batch.
 */
const uselessRunsMax = { count: 3, fraction: 1 / 4 };
/**
 * The maximum number of attempts to repeat a suspicious fault in isolation. One may not be enough: for example,
 * an attempt may only reveal that the name of the targeted request is random.
 */
const isolatedAttemptsMax = 4;

export const isIsolated = ({ spec }: LogEntry): boolean => spec.isBatched !== true;

export const isUsableBatchedRun = (entry: LogEntry): boolean =>
  !isIsolated(entry) && !failedWithoutFault(entry.run) && entry.run.result?.status !== 'not-run';

export function areBatchesUseful(log: RunLog): boolean {
  const batched = log.filter((entry) => !isIsolated(entry));
  const uselessCount = batched.filter((entry) => !isUsableBatchedRun(entry)).length;
  return uselessCount < Math.max(uselessRunsMax.count, batched.length * uselessRunsMax.fraction);
}

/**
 * Returns the state of a test that started in a batch. The test leaves its batch for good if it fails there for
 * another reason than the fault.
 */
export function combineStates(batched: TestState, isolated: TestState, entries: RunLog): TestState {
  const findIsolatedTrial = (trial: Trial): Trial | undefined =>
    isolated.trials.find(({ planned }) => planned.originId === formatFaultId(trial.planned.fault));
  const hasLeftBatch =
    entries.some((entry) => !isIsolated(entry) && !isUsableBatchedRun(entry)) ||
    batched.trials.some((trial) => trial.run.code !== 0 && isHarmless(findIsolatedTrial(trial))) ||
    isolated.exclusion !== undefined;
  const trials = [
    ...batched.trials.map((trial) => {
      const repeat = findIsolatedTrial(trial);
      if (repeat !== undefined) return chooseResult(trial, repeat);
      if (!isReportable(trial.outcome.classification.rank))
        return hasLeftBatch ? { ...trial, next: undefined } : trial;
      // Keep the follow-up run in the batch if the test passed, because reusing the batch's process is much
      // quicker. For a test in a sequence (see `Test.sequence`), each run costs another pass through the
      // sequence, so keep only urgent runs there, which may show that the fault is harmless.
      const isQuick = batched.test?.sequence === undefined || trial.next?.isUrgent === true;
      const staysInBatch =
        trial.run.code === 0 && trial.next !== undefined && isQuick && !hasLeftBatch;
      const next = staysInBatch ? trial.next : planIsolatedRun(trial.planned, isolated, entries);
      return { ...markUnconfirmed(trial), next };
    }),
    ...isolated.trials.filter(({ planned }) => planned.originId === undefined),
  ];
  if (!hasLeftBatch) return { ...batched, trials, isolated };
  // The test has left its batch. Do not plan the faults that were tried there again. This includes the
  // suspicious ones, which are repeated in isolation as follow-up runs.
  const triedIds = new Set(batched.trials.map(({ planned }) => formatFaultId(planned.fault)));
  const pending = isolated.pending.filter(({ fault }) => !triedIds.has(formatFaultId(fault)));
  return { ...isolated, trials, pending };
}

function isHarmless(trial: Trial | undefined): boolean {
  return trial !== undefined && passedWithoutFinding(trial);
}

function markUnconfirmed(trial: Trial): Trial {
  return { ...trial, outcome: { ...trial.outcome, verdict: 'unclear' } };
}

/**
 * Chooses the result to report for a fault that looked harmful in a batch (`suspect`), and was then tried again
 * in a process of its own (`repeat`).
 */
function chooseResult(suspect: Trial, repeat: Trial): Trial {
  const { failure: fault, classification, differences = [] } = repeat.outcome;
  const hitsInformer = ({ run }: Trial): boolean =>
    listInformerStarts(run).some(({ failure }) => failure !== undefined);
  if (classification.rank === 'missed' || hitsInformer(repeat) !== hitsInformer(suspect))
    return { ...markUnconfirmed(suspect), next: undefined };
  // Keep the batch's confirmed result if `repeat` shows one of the same differences in the objects. The batch has
  // already confirmed that difference, so one isolated run is enough.
  const isReproduced =
    suspect.outcome.verdict === 'broken' &&
    repeat.run.code === 0 &&
    differences.some((difference) =>
      suspect.outcome.differences?.some(
        ({ key, isMinor }) => key === difference.key && isMinor === difference.isMinor,
      ),
    );
  if (!isReproduced) return repeat;
  return { ...repeat, outcome: { ...suspect.outcome, failure: fault }, next: undefined };
}

function planIsolatedRun(
  planned: PlannedFault,
  { needsBaseline, exclusion, plan, trials }: TestState,
  entries: RunLog,
): IsolatedRun | undefined {
  if (needsBaseline) return { purpose: 'baseline' };
  const originId = formatFaultId(planned.fault);
  const attempts = entries.filter(({ spec }) => spec.planned?.originId === originId);
  if (exclusion !== undefined || plan === undefined || attempts.length >= isolatedAttemptsMax)
    return undefined;
  const { name, count } = findSameRequest(planned, plan.context) ?? planned.fault;
  const fault = { ...planned.fault, name, count };
  if (trials.some((trial) => formatFaultId(trial.planned.fault) === formatFaultId(fault)))
    return undefined;
  return { purpose: 'fault', planned: { ...planned, fault, context: plan.context, originId } };
}

/**
 * Takes a fault that was planned in a batch, and finds its target request in a baseline run that had its own
 * process. The request's name may differ there, if a part of it is generated once per process. Its occurrence
 * count may differ too, if the setup of the suite or of the test's sequence sends the same request.
 */
function findSameRequest(
  { fault, request, context }: PlannedFault,
  isolated: NamingContext,
): RecordedRequest | undefined {
  const isInSharedSetup = request !== undefined && isDuringSharedSetup(request, context.baseline);
  const [from, to] = [
    listTargets(context, isInSharedSetup),
    listTargets(isolated, isInSharedSetup),
  ];
  const findIndex = (
    requests: readonly RecordedRequest[],
    target: Pick<RecordedRequest, 'name' | 'count'> | undefined,
  ): number =>
    requests.findIndex(({ name, count }) => name === target?.name && count === target.count);
  const vocabulary = inferVocabulary([{ seen: from }, { seen: to }]);
  const target = applyVocabulary(vocabulary, from)[findIndex(from, fault)];
  return to[findIndex(applyVocabulary(vocabulary, to), target)];
}

/** Returns the application's requests after the suite's setup, with the names and counts that faults use. */
function listTargets(
  { baseline, vocabulary, isTestRequest }: NamingContext,
  keepsSharedSetup: boolean,
): RecordedRequest[] {
  const { seen: requests, result, from: runStartedAt, batch } = baseline;
  const informerStarts = listInformerStarts(baseline);
  const setupMs = batch === undefined ? (result?.startedAt ?? runStartedAt) - runStartedAt : 0;
  const targets = requests.filter((request) => !request.isSpared && !isTestRequest?.(request));
  return applyVocabulary(vocabulary, targets).filter(
    (request, i) =>
      request.at > setupMs &&
      !informerStarts.some((start) => start === targets[i]) &&
      (keepsSharedSetup || !isDuringSharedSetup(request, baseline)),
  );
}

/**
 * Returns the `list` requests with which Kubernetes informers fill their caches. These requests belong to the
 * suite's setup, but may arrive after the setup has ended.
 */
function listInformerStarts(run: TestRun): readonly RecordedRequest[] {
  const requests = run.seen as readonly KubernetesRequestRecord[];
  return requests.filter((list) => list.verb === 'list' && isInformerRequest(list, requests));
}

function isDuringSharedSetup({ at }: RecordedRequest, run: TestRun): boolean {
  const time = run.from + at;
  return run.result?.sharedSetups?.some(({ from, to }) => from <= time && time <= to) ?? false;
}
