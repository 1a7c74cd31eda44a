// Runs one check of the user's application: their client program or probes send the requests while a schedule injects
// faults.
import type { History } from '@corral/history-checker';
import { ClusterError, hasErrorCode, systemClock } from '@corral/kit';
import { startStep } from '../engine/progress.js';
import { asClusterError } from '../engine/runner.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import { isContainerFailure } from '../report/facts.js';
import type { RunFacts } from '../report/facts.js';
import { createReport } from '../report/report.js';
import type { CheckResult } from '../report/report.js';
import { ContractError } from '../workload/service-calls.js';
import { defaultTimeoutMs } from '../workload/service-options.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import { hasUnknownRead } from '../workload/set-reader.js';
import { hold } from '../workload/waits.js';
import type { CheckedService } from './checked-service.js';
import { ClientSource } from './client-source.js';
import type { ClientSourceOptions } from './client-source.js';
import { copiesGap } from './client-workload.js';
import { evaluateRun, listSilentNodes } from './evaluate-run.js';
import type { Evaluation, FinishedRun } from './evaluate-run.js';
import type { ComposeContainers } from './new-address.js';
import { waitForWrites } from './overtime.js';
import { ProbeSource } from './probe-source.js';
import type { ProbeSourceOptions } from './probe-source.js';
import { ProblemMonitor } from './problem-monitor.js';
import { hasOtherServices } from './project.js';
import { waitForRecovery } from './recovery-wait.js';
import { prepareFaults } from './run-faults.js';
import type { FaultRun, PreparedOptions } from './run-faults.js';
import { collectServiceFacts } from './service-report.js';
import { addSlownessAdvice, excuseOverload } from './slow-service.js';
import type { PreparedWorkload, SourceOptions, WorkloadSource } from './workload-source.js';

export type ServiceCheckOptions = PreparedOptions &
  Pick<SourceOptions, 'clients' | 'rate'> &
  ClientSourceOptions &
  ProbeSourceOptions & {
    /** The limit for each request. A process's first request also gets time to start. Default: 3,000. */
    readonly requestTimeoutMs?: number | undefined;
    /** Replaces the waits after the service's start, for a rerun that need not wait as long. */
    readonly shortRecoveryMs?: number | undefined;
    /** The container of each node of a Compose project. */
    readonly containers?: ComposeContainers;
  };

/** What the steps of a check share. */
type CheckContext = ServiceCheckOptions & {
  readonly service: CheckedService;
  readonly source: WorkloadSource;
  readonly withinMs: number;
  readonly signal: AbortSignal;
};

export type ServiceRun = FinishedRun & {
  /** The report of the whole run, which is made of `facts` and the history. */
  readonly result: CheckResult;
  readonly facts: RunFacts;
};

/**
 * Throws if the workload cannot start, or if the client violates the protocol before the first fault. Other
 * errors are returned in the result.
 */
export async function runServiceCheck(
  service: CheckedService,
  options: ServiceCheckOptions,
): Promise<ServiceRun> {
  const { probes = [], shortRecoveryMs, recover } = options;
  const {
    recoveryMs: withinMs = recoveryTimeoutMs,
    requestTimeoutMs: timeoutMs = defaultTimeoutMs,
  } = options;
  const Source = probes.length > 0 ? ProbeSource : ClientSource;
  await using source: WorkloadSource = new Source(service, { ...options, withinMs, timeoutMs });
  const { layout } = source;
  const signal = AbortSignal.any([source.broken ?? [], options.signal ?? []].flat());
  // End the requests in flight at once, because their limits may be long.
  signal.addEventListener('abort', () => void source[Symbol.asyncDispose]());
  const monitor = new ProblemMonitor({
    findUnitFailure: () => service.findUnitFailure().catch(() => undefined),
    clientErrors: source.errors,
    mayIgnoreNode: hasOtherServices(layout),
    onNotice: options.onNotice,
  });
  const watchRecovery = (): Disposable => monitor.watchRecovery();
  const context = { ...options, service, source, withinMs, signal, watchRecovery };
  let startedAt = systemClock.now();
  // A shorter wait would run the recovery command for a service that is only slow.
  const recoveryMs = (recover === undefined ? shortRecoveryMs : undefined) ?? withinMs;
  const runFaults = prepareFaults(service, {
    ...context,
    layout,
    recoveryMs,
    lateWriteMs: shortRecoveryMs,
    idleMs: service.flushMs,
    onReady(writers = [], primaries) {
      setup.finish(source.describeBaseline(writers, primaries));
      monitor.ignoreCurrentErrors();
      startedAt = systemClock.now();
    },
  });

  const setup = startStep('setup', options);
  setup.update(`waiting for ${source.firstSuccess}`);
  const started = await startWorkload(monitor, context);
  await using workload = started.workload;
  setup.update('observing the requests without faults');

  const faultRun = await runFaults([workload], started.hasNoPrimary);
  const tookMs = systemClock.now() - startedAt;
  const run = await finishRun(faultRun, workload, context);
  // A client that talks to a gateway has no nodes whose copies it could read.
  const gaps = [...run.gaps, ...started.gaps].filter(
    ({ subject }) => run.usesNodes || subject !== copiesGap,
  );
  const finished = { ...run, gaps, tookMs, clientCrashes: source.crashes?.count ?? 0 };
  const facts = collectServiceFacts(finished, options);
  return { ...finished, facts, result: createReport(run.result, facts) };
}

/** Sets the service up, and resolves when the workload's first request has succeeded. */
async function startWorkload(
  monitor: ProblemMonitor,
  { service, source, withinMs, signal: outerSignal }: CheckContext,
): Promise<PreparedWorkload> {
  const givenUp = new AbortController();
  const signal = AbortSignal.any([outerSignal, givenUp.signal]);
  const rejectStart = async (error: unknown): Promise<never> => {
    signal.throwIfAborted();
    await service.requireRoom();
    if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
    // A timeout before the first fault is a mistake in the setup, and not a verdict on the service.
    throw source.explainStartTimeout(error, await service.findUnitFailure().catch(() => undefined));
  };
  using _ = monitor.watchSetup((error) => givenUp.abort(error));
  const prepared = await source.prepare(signal).catch(rejectStart);
  const { workload } = prepared;
  try {
    await hold(service.flushMs, signal);
    // Sync the disks, so that an early power loss cannot undo the setup. A real service would have been
    // installed long before a fault.
    await service.syncDisks();
    signal.throwIfAborted();
    outerSignal.addEventListener('abort', () => void workload.halt());
    // Ignore the wait in `start`, which has no overtime. The next wait reports the same errors.
    workload.start(withinMs).catch(() => undefined);
    await waitForWrites(workload, 1, withinMs, signal).catch(rejectStart);
    // The first read was of an empty set. A client that cannot read IDs must not look like a failed recovery later.
    await prepared.testRead?.().catch(rejectStart);
    return prepared;
  } catch (error) {
    await Promise.all([workload.halt(), source[Symbol.asyncDispose]()]);
    throw error;
  }
}

/** Makes the final read, and evaluates the history. */
async function finishRun(
  faultRun: FaultRun,
  workload: ServiceWorkload,
  context: CheckContext,
): Promise<FaultRun & Evaluation> {
  const { service, source, withinMs, signal } = context;
  const { isProbed = false, clientNodes } = source.layout;
  const hasFaults = Object.keys(faultRun.faults).length > 0;

  // Report no new step after a failed round, because the progress output shows the last step as the failed
  // one.
  const readStep = faultRun.runError || isProbed ? undefined : startStep('final read', context);
  readStep?.update('waiting for the client to read all data');
  const notes = [...faultRun.notes];
  const read = async (): Promise<History> => {
    // Writes that wait in a queue for a service that may be down are not lost, so a read could only mislead.
    if (faultRun.runError === undefined || faultRun.lateWriteMs === undefined)
      return workload.stop(withinMs, signal);
    await workload.halt();
    return workload.history;
  };
  const readError = await waitForRecovery(read, service, {
    ...context,
    // After a failed recovery, the command has already run in vain.
    recover: faultRun.runError ? undefined : context.recover,
    hasFaults,
    onCommand: () => notes.push({ kind: 'manual-recovery', text: 'for the final read' }),
  }).then((history) => findUnreadableCopies(history, service, hasFaults), asClusterError);
  const violation = [source.broken?.reason as unknown, faultRun.runError, readError].find(
    (error) => error instanceof ContractError,
  );
  if (violation !== undefined && !hasFaults) throw violation;
  const runError = violation
    ? toUndecided(violation)
    : addSlownessAdvice(
        attributeError(faultRun.runError ?? explainReadError(readError, source), context),
      );
  const evaluation = evaluateRun({ ...faultRun, runError }, source, workload.history, withinMs);
  if (!signal.aborted && (runError !== undefined || evaluation.anomalies.length > 0))
    await service.requireRoom();
  const readText = `after ${workload.counts.acknowledged} acknowledged writes`;
  if (evaluation.result.verdict === 'violation')
    readStep?.finish(`${readText} · found an anomaly`, 'failed');
  else if (readError === undefined) readStep?.finish(readText);
  else if (evaluation.anomalies.length === 0 && !signal.aborted)
    readStep?.finish(readText, 'inconclusive');
  const hasSilence =
    violation === undefined &&
    !isProbed &&
    faultRun.usesNodes &&
    !(faultRun.hasAnomaly && faultRun.isRecovered);
  const silentNodes = hasSilence
    ? listSilentNodes(workload.history, clientNodes, faultRun.healedAt)
    : [];
  if (silentNodes.length > 0) notes.push({ kind: 'silent', names: silentNodes });
  return { ...faultRun, ...evaluation, notes, runError };
}

/** A mistake of the client is not a verdict on the service. */
function toUndecided(cause: ContractError): ClusterError {
  return new ClusterError('E_FAILED', [cause.message, ...cause.remedies].join('; '), { cause });
}

/** A unit can run although the service in it does not respond. */
function findUnreadableCopies(
  { set }: History,
  service: CheckedService,
  hasFaults: boolean,
): ClusterError | undefined {
  const problems = (set?.copies ?? []).flatMap((copy) =>
    'failure' in copy ? `the copy on ${copy.node} cannot be read (${copy.failure})` : [],
  );
  if (problems.length === 0) return undefined;
  const error = new ClusterError(hasFaults ? 'E_TIMEOUT' : 'E_FAILED', problems.join('; '));
  return (hasFaults ? excuseOverload(error, service.measureCpuShare()) : undefined) ?? error;
}

function explainReadError(
  error: ClusterError | undefined,
  source: WorkloadSource,
): ClusterError | undefined {
  if (error !== undefined && hasUnknownRead(error) && source.doubt === undefined)
    return new ClusterError(
      'E_FAILED',
      `${error.message}; increase --recovery-time if the read is slow, or declare "repeatable-read" if it changes nothing`,
      { cause: error },
    );
  if (error?.code !== 'E_TIMEOUT') return error;
  return new ClusterError('E_TIMEOUT', `the service did not recover: ${error.message}`, {
    cause: error,
  });
}

/** Decides whether `error` counts against the service. */
function attributeError(
  error: ClusterError | undefined,
  { signal, source }: CheckContext,
): ClusterError | undefined {
  if (error?.code !== 'E_TIMEOUT')
    return signal.aborted ? new ClusterError('E_FAILED', 'the check was interrupted') : error;
  if (source.doubt === undefined || isContainerFailure(error)) return error;
  return new ClusterError('E_FAILED', `${source.doubt}, or ${error.message}`, { cause: error });
}
