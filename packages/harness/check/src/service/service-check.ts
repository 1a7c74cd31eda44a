// Runs one check of the user's service: their client program sends the requests while a schedule injects faults.
import type { History } from '@corral/history-checker';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { startStep } from '../engine/progress.js';
import { asClusterError } from '../engine/runner.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import { hold } from '../engine/waits.js';
import { ContractError } from '../workload/service-calls.js';
import { defaultTimeoutMs } from '../workload/service-options.js';
import type { ClientOptions } from '../workload/service-options.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import { hasUnknownRead } from '../workload/set-reader.js';
import { ClientErrors } from './client-errors.js';
import { ClientPool } from './client-pool.js';
import type { PublishedAddresses } from './client-pool.js';
import type { ClientCommand } from './client-process.js';
import type { ClientTrial } from './client-trial.js';
import { copiesGap, prepareWorkload } from './client-workload.js';
import type { ClientWorkload, ServiceWorkloadName } from './client-workload.js';
import {
  evaluate,
  explainAnomaly,
  listSilentNodes,
  withServiceLanes,
  withoutNodes,
} from './evaluate-run.js';
import type { AnomalyDetails, Evaluation } from './evaluate-run.js';
import { withRecoveryCommand } from './manual-recovery.js';
import { waitForWrites } from './overtime.js';
import { ProblemMonitor } from './problem-monitor.js';
import type { UnitFailure } from './problem-monitor.js';
import { hasSeveralServices } from './project.js';
import type { ServiceLayout } from './project.js';
import { prepareFaults } from './run-faults.js';
import type { FaultRun, PreparedOptions } from './run-faults.js';
import type { FaultableService } from './service-target.js';
import { addSlownessAdvice, describeSlowness } from './slow-service.js';

export interface CheckedService extends FaultableService {
  readonly addresses: PublishedAddresses;
  /** How long the service gets to pass its setup to the kernel, before `syncDisks`. Default: 0. */
  readonly flushMs?: number;
  /** Each node's own IP address. */
  readonly nodeAddresses: Readonly<Record<string, string>>;
  /** Describes the units that have failed or are being restarted, if one of the service's is among them. */
  findUnitFailure(): Promise<UnitFailure | undefined>;
  /** Lists how the cluster differs from what the user described, which a report has to repeat. */
  listWarnings?(): readonly string[];
  /** Writes all cached data to the disks of the service's nodes. */
  syncDisks(): Promise<unknown>;
  workload(options: ClientWorkload['calls']): ServiceWorkload;
}

export type ServiceCheckOptions = PreparedOptions &
  Required<Pick<ClientOptions, 'clients' | 'rate'>> & {
    readonly client: ClientCommand;
    /** Provides the first process of `client`. */
    readonly trial?: ClientTrial;
    /** The limit for each request. A process's first request also gets time to start. Default: 3,000. */
    readonly requestTimeoutMs?: number | undefined;
    readonly workload: ServiceWorkloadName;
    /** Makes the check throw if the service has data from an earlier run. */
    readonly needsEmptyService?: boolean;
    /** Replaces `recoveryMs` after the service's start, for a rerun that need not wait as long. */
    readonly shortRecoveryMs?: number | undefined;
    /** Receives the errors of the client and of the units while the check waits for the service. */
    readonly onNotice?: ((text: string) => void) | undefined;
  };

export type ServiceRun = FaultRun &
  Evaluation &
  AnomalyDetails & {
    /** The nodes through which no request has succeeded since the last fault. They may be replicas, or down. */
    readonly silentNodes: readonly string[];
    readonly tookMs: number;
    readonly clientCrashes: number;
    readonly warnings?: readonly string[] | undefined;
  };

/**
 * Throws if the workload cannot start, or if the client violates the protocol before the first fault. Other
 * errors are returned in the result.
 */
export async function runServiceCheck(
  service: CheckedService,
  options: ServiceCheckOptions,
): Promise<ServiceRun> {
  const { clients, trial, recoveryMs: withinMs = recoveryTimeoutMs } = options;
  const { clientNodes: nodes } = service.layout;
  await using pool = new ClientPool(options.client, service.addresses, {
    clientsPerNode: Math.ceil(clients / nodes.length),
    firstStartMs: withinMs / 2,
    trial,
    nodeAddresses: service.nodeAddresses,
  });
  const signal = AbortSignal.any([pool.broken, options.signal ?? []].flat());
  // End the requests in flight at once, because their limits may be long.
  signal.addEventListener('abort', () => void pool[Symbol.asyncDispose]());
  const clientErrors = new ClientErrors(pool);
  const findUnitFailure = () => service.findUnitFailure().catch(() => undefined);
  const isProject = hasSeveralServices(service.layout);
  const monitor = new ProblemMonitor({
    findUnitFailure,
    clientErrors,
    isProject,
    onNotice: options.onNotice,
  });
  const watchRecovery = (): Disposable => monitor.watchRecovery();
  let startedAt = 0;
  const onReady = (writers: readonly string[] = [], primaries: readonly string[]): void => {
    setup.finish(describeBaseline(service.layout, writers, primaries));
    monitor.ignoreCurrentErrors();
    startedAt = systemClock.now();
  };
  const { flushMs: idleMs = 0 } = service;
  const recoveryMs = options.shortRecoveryMs ?? withinMs;
  const runFaults = prepareFaults(service, {
    ...options,
    recoveryMs,
    idleMs,
    signal,
    onReady,
    watchRecovery,
  });

  const setup = startStep('setup', options);
  setup.update('waiting for the first acknowledged write');
  const started = await startWorkload(
    service,
    { pool, clientErrors, monitor },
    { ...options, withinMs, signal },
  );
  await using workload = started.workload;
  setup.update(
    isProject ? 'finding the rate that the application sustains' : 'looking for the primary',
  );

  const faultRun = await runFaults([workload], started.hasNoPrimary);
  const tookMs = systemClock.now() - startedAt;
  const run = await finishRun(faultRun, workload, service.layout, pool, {
    ...options,
    withinMs,
    signal,
    watchRecovery,
  });
  return {
    ...run,
    ...explainAnomaly(run, { recoveryMs, fullRecoveryMs: withinMs }),
    // A client that talks to a gateway has no nodes whose copies it could read.
    notCovered: [
      ...faultRun.notCovered,
      ...started.notCovered.filter((gap) => faultRun.usesNodes || !gap.startsWith(copiesGap)),
    ],
    tookMs,
    clientCrashes: pool.crashes,
    warnings: service.listWarnings?.(),
  };
}

/** Makes the final read, and evaluates the history. */
async function finishRun(
  faultRun: FaultRun,
  workload: ServiceWorkload,
  layout: ServiceLayout,
  pool: ClientPool,
  options: ServiceCheckOptions & { readonly withinMs: number; readonly signal: AbortSignal },
): Promise<FaultRun & Evaluation & Pick<ServiceRun, 'silentNodes'>> {
  const { withinMs, signal, watchRecovery } = options;
  const isProject = faultRun.project !== undefined;
  const slowness = faultRun.runError && describeSlowness();

  // Report no new step after a failed round, because the progress output shows the last step as the failed
  // one.
  const readStep = faultRun.runError ? undefined : startStep('final read', options);
  readStep?.update('waiting for the client to read all data');
  const manualRecoveries = [...faultRun.manualRecoveries];
  const stop = async (): Promise<History> => {
    // Writes that wait in a queue for a service that may be down are not lost, so a read could only mislead.
    if (!isProject || faultRun.runError === undefined) return workload.stop(withinMs, signal);
    await workload.halt();
    return workload.history;
  };
  const readError = await withRecoveryCommand(stop, {
    watchRecovery,
    // After a failed recovery, the command has already run in vain.
    recover: faultRun.runError ? undefined : options.recover,
    recoveryMs: withinMs,
    signal,
    onCommand: () => manualRecoveries.push('for the final read'),
  }).then(findUnreadableCopies, asClusterError);
  const violation = [pool.broken.reason as unknown, faultRun.runError, readError].find(
    (error) => error instanceof ContractError,
  );
  if (violation !== undefined && Object.keys(faultRun.faults).length === 0) throw violation;
  const runError = violation
    ? toUndecided(violation)
    : addSlownessAdvice(
        attributeError(faultRun.runError ?? explainReadError(readError, pool), signal, pool),
        slowness,
      );
  const history = faultRun.usesNodes ? workload.history : withoutNodes(workload.history);
  const evaluation = evaluate(
    isProject ? withServiceLanes(history, layout.services) : history,
    runError,
  );
  const readText = `after ${workload.counts.acknowledged} acknowledged writes`;
  if (evaluation.result.verdict === 'violation')
    readStep?.finish(`${readText} · found an anomaly`, 'failed');
  else if (readError === undefined) readStep?.finish(readText);
  else if (evaluation.anomalies.length === 0 && !signal.aborted)
    readStep?.finish(readText, 'inconclusive');
  const hasSilence =
    violation === undefined && faultRun.usesNodes && !(faultRun.hasAnomaly && faultRun.isRecovered);
  const silentNodes = hasSilence
    ? listSilentNodes(history, layout.clientNodes, faultRun.healedAt)
    : [];
  return { ...faultRun, ...evaluation, manualRecoveries, silentNodes, runError };
}

/** Sets the service up, and resolves when the workload's first write has been acknowledged. */
async function startWorkload(
  service: CheckedService,
  {
    pool,
    clientErrors,
    monitor,
  }: {
    readonly pool: ClientPool;
    readonly clientErrors: ClientErrors;
    readonly monitor: ProblemMonitor;
  },
  options: ServiceCheckOptions & { readonly withinMs: number; readonly signal: AbortSignal },
): Promise<
  Pick<ClientWorkload, 'notCovered' | 'hasNoPrimary'> & { readonly workload: ServiceWorkload }
> {
  const { clients, rate, withinMs, requestTimeoutMs: timeoutMs = defaultTimeoutMs } = options;
  const { clientNodes: nodes } = service.layout;
  const givenUp = new AbortController();
  const signal = AbortSignal.any([options.signal, givenUp.signal]);
  const rejectStart = async (error: unknown): Promise<never> => {
    signal.throwIfAborted();
    if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
    const failure = await service.findUnitFailure().catch(() => undefined);
    throw pool.isCrashing && failure === undefined
      ? toCrashError(error)
      : toStartError(error, failure);
  };
  let workload: ServiceWorkload | undefined;
  using _ = monitor.watchSetup((error) => givenUp.abort(error));
  try {
    const prepared = await prepareWorkload(clientErrors, {
      ...options,
      nodes,
      isProject: hasSeveralServices(service.layout),
      timeoutMs,
      signal,
    }).catch(rejectStart);
    if (prepared.hasOldData && options.needsEmptyService === true)
      throw new ClusterError('E_FAILED', 'the service still has the data of an earlier run');
    // A read of the setup that is still draining a queue would consume the first writes.
    await pool.killAbandoned();
    await hold(service.flushMs ?? 0, signal);
    // Sync the disks, so that an early power loss cannot undo the setup. A real service would have been
    // installed long before a fault.
    await service.syncDisks();
    signal.throwIfAborted();
    workload = service.workload({ ...prepared.calls, nodes, clients, rate, timeoutMs });
    options.signal.addEventListener('abort', () => void workload?.halt());
    // Ignore the wait in `start`, which has no overtime. The next wait reports the same errors.
    workload.start(withinMs).catch(() => undefined);
    await waitForWrites(workload, 1, withinMs, signal).catch(rejectStart);
    // The first read was of an empty set. A client that cannot read IDs must not look like a failed recovery later.
    await prepared.testRead?.().catch(rejectStart);
    return { ...prepared, workload };
  } catch (error) {
    await Promise.all([workload?.halt(), pool[Symbol.asyncDispose]()]);
    throw error;
  }
}

function describeBaseline(
  layout: ServiceLayout,
  writers: readonly string[],
  primaries: readonly string[],
): string {
  const isProject = hasSeveralServices(layout);
  const via = writers.length === 0 ? '' : ` via ${writers.join(' ')}`;
  const text = `${isProject ? 'the application' : layout.unit} accepts writes${via}`;
  if (isProject && (primaries.length === 0 || layout.targets.length === 1)) return text;
  if (primaries.length === 0) return `${text} · no primary is known`;
  return `${text} · ${primaries.length === 1 ? 'primary' : 'primaries'} ${primaries.join(' ')}`;
}

/** A mistake of the client is not a verdict on the service. */
function toUndecided(cause: ContractError): ClusterError {
  return new ClusterError('E_FAILED', [cause.message, ...cause.remedies].join('; '), { cause });
}

/** A timeout before the first fault is a mistake in the setup, and not a verdict on the service. */
function toStartError(error: unknown, unitFailure: UnitFailure | undefined): ClusterError {
  const reasons = [unitFailure?.text ?? [], errorMessage(error)].flat();
  const message = `cannot start the check: ${reasons.join('; ')}; unless the client has a bug, the service is not ready, but ${describeSlowness()}`;
  return new ClusterError('E_FAILED', message, {
    cause: error,
    details: unitFailure?.error.details ?? {},
    remedies: [
      "read client.log for the client's errors, and the service's logs for its own",
      'check that the client flushes its stdout after each response, and that it can reach the service',
      'increase --recovery-time if the service or the client is slow to start, or --request-timeout if a request is slow',
    ],
  });
}

function toCrashError(cause: unknown): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `cannot start the check: the client keeps crashing: ${errorMessage(cause)}`,
    {
      cause,
      remedies: [
        'fix the client; client.log has all its output',
        'increase --recovery-time if it crashes only because the service is still starting',
      ],
    },
  );
}

/** A unit can run although the service in it does not respond. */
function findUnreadableCopies({ set }: History): ClusterError | undefined {
  const problems = (set?.copies ?? []).flatMap((copy) =>
    'failure' in copy ? `the copy on ${copy.node} cannot be read (${copy.failure})` : [],
  );
  return problems.length === 0 ? undefined : new ClusterError('E_TIMEOUT', problems.join('; '));
}

function explainReadError(
  error: ClusterError | undefined,
  pool: ClientPool,
): ClusterError | undefined {
  if (error !== undefined && hasUnknownRead(error) && !pool.isCrashing)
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
  signal: AbortSignal,
  pool: ClientPool,
): ClusterError | undefined {
  if (error?.code !== 'E_TIMEOUT')
    return signal.aborted ? new ClusterError('E_FAILED', 'the check was interrupted') : error;
  if (!pool.isCrashing || 'downNodes' in error.details) return error;
  return new ClusterError(
    'E_FAILED',
    `the client keeps crashing, so either it has a bug, or ${error.message}`,
    { cause: error },
  );
}
