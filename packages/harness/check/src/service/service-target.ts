// The user's service as the target of a schedule.
import { setMaxListeners } from 'node:events';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { FaultInjector, Target } from '../engine/target.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import type { ServiceLayout } from './fault-kinds.js';

/** The part of a cluster that a schedule needs. */
export interface FaultableService extends FaultInjector {
  readonly layout: ServiceLayout;
  /** Starts the unit if it is down, and waits until it stays up. Returns the unit's state if it does not. */
  restoreUnit(node: string, withinMs: number, signal?: AbortSignal): Promise<string | undefined>;
}

export type RunningWorkload = Pick<ServiceWorkload, 'progress'>;

/** A single acknowledgment may be the late response to a write from before the fault. */
const recoveryWrites = 10;
const unitCheckMs = 5_000;

export function createServiceTarget(
  service: FaultableService,
  workloads: readonly RunningWorkload[],
  {
    recoveryMs = recoveryTimeoutMs,
    signal,
  }: { readonly recoveryMs?: number | undefined; readonly signal?: AbortSignal | undefined },
): Target {
  const { unit, targets } = service.layout;
  const waitUntilReady = async (after: string): Promise<void> => {
    const workloadProblems = workloads.map((workload) =>
      workload.progress(recoveryWrites, recoveryMs, signal).then(
        () => [],
        (error: unknown) => {
          if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
          return errorMessage(error);
        },
      ),
    );
    const workloadsSettled = new AbortController();
    setMaxListeners(0, workloadsSettled.signal);
    void Promise.allSettled(workloadProblems).then(() => workloadsSettled.abort());
    const downNodes: string[] = [];
    const unitProblems = targets.map(async (node) => {
      // Keep checking the unit until the waits for the workloads have ended. A unit may exit some time after
      // the healing, for example when it notices that its lease has expired.
      for (;;) {
        const isLastCheck = workloadsSettled.signal.aborted;
        const state = await service.restoreUnit(node, recoveryMs, signal);
        if (state !== undefined) {
          downNodes.push(node);
          return `${unit} never returned on ${node}: ${state}`;
        }
        if (isLastCheck) return [];
        await systemClock
          .sleep(unitCheckMs, { signal: workloadsSettled.signal })
          .catch(() => undefined);
      }
    });
    const problems = (await Promise.all([...unitProblems, ...workloadProblems])).flat();
    if (problems.length === 0) return;
    throw new ClusterError(
      'E_TIMEOUT',
      `the service did not recover within ${recoveryMs / 1_000} s after ${after}: ${problems.join('; ')}`,
      { details: downNodes.length === 0 ? {} : { downNodes } },
    );
  };
  return {
    layout: service.layout,
    injector: {
      inject: (spec, options) => service.inject(spec, options),
      // Replace the error's code, so that a timeout of Corral's own does not count against the service.
      heal: (faults) =>
        service.heal(faults).catch((cause: unknown) => {
          throw new ClusterError('E_FAILED', `cannot heal the faults: ${errorMessage(cause)}`, {
            cause,
          });
        }),
    },
    findPrimary: () => Promise.resolve(undefined),
    waitUntilReady,
  };
}
