// Waits until a restarted node and its cluster are as healthy as before, and stay that way.
import { backoff, ClusterError } from '@corral/kit';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import type { NodeInfo, NodeHandle } from '../../model/runtime/runtime.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { toUnitStatus } from '../../model/status/unit-status.js';
import type { UnitStatus } from '../../model/status/unit-status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import {
  highestCommitIndex,
  describeDegradation,
  isAtLeastAsHealthy,
  isHostBusy,
  describeLag,
} from './health.js';
import { healthTimeoutMs, pollIntervalMs } from './environment.js';
import type { RolloutEnvironment } from './environment.js';
import { waitForDebuggers } from './wait-for-debuggers.js';
import { isCentral } from '../../model/status/status.js';

/**
 * How long a node gets to become healthy after an abort. It is short, because the user is waiting for the
 * command to exit.
 */
const abortTimeoutMs = 2_000;

type HealthExpectation = {
  /** The cluster's status before the change. */
  readonly before: ClusterStatus;
  /** The unit whose process must keep running. */
  readonly unit: string;
  /** The node's units before the change. Those that were active must not fail. */
  readonly units?: readonly UnitStatus[];
  readonly minHealthyMs: number;
};

/**
 * Identifies a unit's process, to detect unexpected restarts. `pid` is undefined while the unit is
 * starting after an intentional restart.
 */
type ProcessIdentity = { readonly pid: number | null | undefined; readonly actionCount: number };

/** Returns the cluster's status once it is healthy. Rejects with a description of the problem. */
export async function waitUntilHealthy(
  handle: NodeHandle,
  expected: HealthExpectation,
  rolloutEnv: RolloutEnvironment,
): Promise<ClusterStatus> {
  const { before, unit, units = [], minHealthyMs } = expected;
  const { clock, quickStatus, signal } = rolloutEnv;
  let startedAt = clock.now();
  // Back off, because each poll queries all members and takes CPU time away from the starting node.
  const delays = backoff({ firstMs: pollIntervalMs, maxMs: 4 * pollIntervalMs });
  const { name } = handle.plan;
  const actionCount = rolloutEnv.actionCount(name);
  const [firstStatus, { pid }] = await Promise.all([
    quickStatus(),
    handle.inspect({ units: true, pidOf: unit }),
  ]);
  let identity: ProcessIdentity = { pid, actionCount };
  const targetIndex = highestCommitIndex(firstStatus);
  let healthySince: number | undefined;
  for (let current = firstStatus; ; current = await quickStatus()) {
    let problem = await findProblem(handle, before, current, targetIndex, rolloutEnv);
    if (await waitForDebuggers(rolloutEnv)) {
      // If the rollout was aborted while a debugger had paused a program, return without an error. The change
      // cannot be verified, so the node keeps it.
      if (signal.aborted) return current;
      startedAt = clock.now();
      continue;
    }
    if (problem === undefined) healthySince ??= clock.now();
    else healthySince = undefined;
    const isSteady = healthySince !== undefined && clock.now() - healthySince >= minHealthyMs;
    // Inspect the process only if there is a problem, or as a final check. A node that keeps
    // responding is evidently running.
    const previousIdentity = identity;
    if (problem !== undefined || isSteady) {
      const info = await handle.inspect({ units: true, fresh: true, pidOf: unit });
      identity = checkSameProcess(handle, unit, previousIdentity, info, rolloutEnv);
      problem ??= describeBrokenUnit(units, info);
    }
    if (identity !== previousIdentity || problem !== undefined) healthySince = undefined;
    else if (isSteady) return current;
    const waitedMs = clock.now() - startedAt;
    const timeoutMs = isHostBusy(current, name) ? bootTimeoutMs : healthTimeoutMs;
    if (problem !== undefined && waitedMs >= (signal.aborted ? abortTimeoutMs : timeoutMs)) {
      throw new ClusterError('E_FAILED', `${problem} after ${Math.round(waitedMs / 1000)} s`);
    }
    await clock.sleep(delays.next());
  }
}

/**
 * Throws if the unit's process has exited or restarted unexpectedly. Otherwise returns its current
 * identity, which changes after an intentional restart such as an injected fault.
 */
function checkSameProcess(
  handle: NodeHandle,
  unit: string,
  identity: ProcessIdentity,
  info: NodeInfo,
  rolloutEnv: RolloutEnvironment,
): ProcessIdentity {
  const actionCount = rolloutEnv.actionCount(handle.plan.name);
  if (actionCount !== identity.actionCount || (identity.pid === undefined && info.pid !== null)) {
    return { pid: info.pid ?? undefined, actionCount };
  }
  if (identity.pid === undefined) return identity;
  const mayHaveNoProcess = unit === storeUnit && handle.clientUrls.length === 0;
  if (info.pid === identity.pid && (identity.pid !== null || mayHaveNoProcess)) return identity;
  const reason = info.units.find(({ name }) => name === unit)?.reason;
  const unitLabel = unit === storeUnit ? 'its store' : unit;
  throw new ClusterError('E_FAILED', `${unitLabel} exited again (${reason ?? 'it was restarted'})`);
}

/**
 * Describes a unit that was active before the change, and has now failed or is still starting. Units that
 * fleet has moved to other nodes are no longer listed, so they do not count as broken.
 */
function describeBrokenUnit(
  before: readonly UnitStatus[],
  { units }: NodeInfo,
): string | undefined {
  const wasActive = new Set(
    before.filter(({ state }) => state === 'active').map(({ name }) => name),
  );
  const broken = units.map(toUnitStatus).find(({ name, state, reason }) => {
    return wasActive.has(name) && (state === 'failed' || reason === 'starting');
  });
  return broken === undefined
    ? undefined
    : `${broken.name}, which was running before, is ${broken.reason ?? broken.state}`;
}

async function findProblem(
  handle: NodeHandle,
  before: ClusterStatus,
  current: ClusterStatus,
  targetIndex: number,
  { isServing }: RolloutEnvironment,
): Promise<string | undefined> {
  const { name } = handle.plan;
  const lag = describeLag(current, name, targetIndex);
  if (lag !== undefined) return `it ${lag}`;
  const hasStore = !isCentral(handle.plan) && handle.clientUrls.length > 0;
  if (hasStore && !(await isServing(handle))) return 'its store is not responding';
  return isAtLeastAsHealthy(before, current) ? undefined : describeDegradation(before, current);
}
