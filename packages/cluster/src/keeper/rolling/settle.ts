// Waits until a restarted node and its cluster are as healthy as before, and stay that way.
import { backoff } from '@corral/kit';
import { bootLimitMs } from '../../model/runtime/time-limit.js';
import type { NodeFacts, NodeHandle } from '../../model/runtime/runtime.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { unitStatus } from '../../model/status/unit-status.js';
import type { UnitStatus } from '../../model/status/unit-status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { committedIn, describeLoss, isAsWell, isBusy, lagOf } from './health.js';
import { healthyMs, lookMs } from './world.js';
import type { RollWorld } from './world.js';

/**
 * The shorter timeout that applies after an abort, while the caller waits for the node to reach its
 * final state.
 */
const interruptedMs = 2_000;

export type Expected = {
  /** The cluster's status before the change. */
  readonly before: ClusterStatus;
  /** The unit whose process must keep running. */
  readonly unit: string;
  /** The node's units before the change. Those that were active must not fail. */
  readonly units?: readonly UnitStatus[];
  readonly steadyMs: number;
};

/**
 * Identifies one run of the unit's process. `pid` is undefined while the process is starting after
 * a deliberate action on the node.
 */
type Life = { readonly pid: number | null | undefined; readonly orders: number };

/** Returns the cluster's status once it is healthy. Rejects with a description of the problem. */
export async function settle(
  handle: NodeHandle,
  expected: Expected,
  world: RollWorld,
): Promise<ClusterStatus> {
  const { before, unit, units = [], steadyMs } = expected;
  const { clock, look, signal } = world;
  const begun = clock.now();
  // Back off, because each poll loads all members, and the starting node needs the CPU.
  const pauses = backoff({ firstMs: lookMs, maxMs: 4 * lookMs });
  const { name } = handle.plan;
  const orders = world.orders(name);
  const [first, { pid }] = await Promise.all([
    look(),
    handle.inspect({ units: true, pidOf: unit }),
  ]);
  let life: Life = { pid, orders };
  const mark = committedIn(first);
  let since: number | undefined;
  for (let now = first; ; now = await look()) {
    let why = await complaint(handle, before, now, mark, world);
    if (why === undefined) since ??= clock.now();
    else since = undefined;
    const isSteady = since !== undefined && clock.now() - since >= steadyMs;
    // While the node keeps responding, its process only has to be inspected at the end.
    const former = life;
    if (why !== undefined || isSteady) {
      const facts = await handle.inspect({ units: true, fresh: true, pidOf: unit });
      life = checkLife(handle, unit, former, facts, world);
      why ??= brokenUnit(units, facts);
    }
    if (life !== former || why !== undefined) since = undefined;
    else if (isSteady) return now;
    const waitedMs = clock.now() - begun;
    const limitMs = isBusy(now, name) ? bootLimitMs : healthyMs;
    if (why !== undefined && waitedMs >= (signal.aborted ? interruptedMs : limitMs)) {
      throw new Error(`${why} after ${Math.round(waitedMs / 1000)} s`);
    }
    await clock.sleep(pauses.next());
  }
}

/**
 * Throws if the unit's process has exited or was replaced. After a deliberate action on the node,
 * it accepts the new process and returns its identity.
 */
function checkLife(
  handle: NodeHandle,
  unit: string,
  life: Life,
  facts: NodeFacts,
  world: RollWorld,
): Life {
  const orders = world.orders(handle.plan.name);
  if (orders !== life.orders || (life.pid === undefined && facts.pid !== null)) {
    return { pid: facts.pid ?? undefined, orders };
  }
  if (life.pid === undefined) return life;
  const mayLack = unit === storeUnit && handle.clientUrls.length === 0;
  if (facts.pid === life.pid && (life.pid !== null || mayLack)) return life;
  const reason = facts.units.find(({ name }) => name === unit)?.reason;
  const what = unit === storeUnit ? 'its store' : unit;
  throw new Error(`${what} exited again (${reason ?? 'it was restarted'})`);
}

/**
 * Describes a unit that was active before and has now failed or is still starting. Units that fleet
 * has moved to other nodes are no longer listed, so they do not count.
 */
function brokenUnit(before: readonly UnitStatus[], { units }: NodeFacts): string | undefined {
  const wasActive = new Set(
    before.filter(({ state }) => state === 'active').map(({ name }) => name),
  );
  const broken = units.map(unitStatus).find(({ name, state, reason }) => {
    return wasActive.has(name) && (state === 'failed' || reason === 'starting');
  });
  return broken === undefined
    ? undefined
    : `${broken.name}, which was running before, is ${broken.reason ?? broken.state}`;
}

async function complaint(
  handle: NodeHandle,
  before: ClusterStatus,
  now: ClusterStatus,
  mark: number,
  { serves }: RollWorld,
): Promise<string | undefined> {
  const { name, role } = handle.plan;
  const lag = lagOf(now, name, mark);
  if (lag !== undefined) return `it ${lag}`;
  const hasStore = role === 'worker' && handle.clientUrls.length > 0;
  if (hasStore && !(await serves(handle))) return 'its store is not responding';
  return isAsWell(before, now) ? undefined : describeLoss(before, now);
}
