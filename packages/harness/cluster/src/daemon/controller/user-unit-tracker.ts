// Adds the user's units to the nodes' status, and finds those that have failed, keep restarting, or
// still run on a worker that is cut off.
import { readFileSync } from 'node:fs';
import { formatNodeLabel } from '@corral/check/fault-labels';
import { etcdProblemPrefix, tryOrUndefined } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import { isUserService } from '../../model/reach/user-programs.js';
import type { NodeUnitInfo } from '../../model/runtime/runtime.js';
import { isCentral, isWorkerCutOff } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus, UserUnit } from '../../model/status/status.js';
import { isGlobalValue } from '../../model/status/user-units.js';

type Members = Pick<ClusterStatus, 'nodes' | 'otherMembers'>;

const loopExitsMin = 3;
const stableUptimeMs = 30_000;

const statesByActiveState: Readonly<Record<string, UserUnit['state']>> = {
  active: 'running',
  reloading: 'running',
  refreshing: 'running',
  activating: 'starting',
  deactivating: 'stopping',
  failed: 'failed',
  skipped: 'skipped',
};

export class UserUnitTracker {
  /** Each unit's restart count when it was last seen to be stable, by node and unit name. */
  readonly #stableRestarts = new Map<string, number>();

  addUserUnits(node: NodeStatus, units: readonly NodeUnitInfo[], members: Members): NodeStatus {
    const services = units.filter(({ name }) => isUserService(name));
    if (node.state !== 'running' || services.length === 0) return node;
    const isCutOff = !isCentral(node) && (hasFleetLostEtcd(node) || isWorkerCutOff(node, members));
    const userUnits = services.map((unit): UserUnit => {
      const { name, restarts } = unit;
      const state = node.faults.includes(formatNodeLabel('pause', name)) ? 'paused' : toState(unit);
      const problem =
        this.#findFailure(node.name, unit) ??
        (isCutOff && state === 'running' && isGlobal(node, unit) ? 'cut-off' : undefined);
      return {
        name,
        state,
        ...(restarts !== undefined && { restarts }),
        ...(problem && { problem }),
        ...(unit.container?.health && { health: unit.container.health }),
      };
    });
    return { ...node, userUnits };
  }

  #findFailure(node: string, unit: NodeUnitInfo): UserUnit['problem'] {
    // Treat a missing uptime as long enough to be stable. An active unit reports none if it has never
    // restarted, or has no main process.
    const { name, restarts, uptimeMs = Infinity } = unit;
    const state = toState(unit);
    if (state === 'failed') return 'failed';
    if (restarts === undefined) return state === 'restarting' ? 'failed' : undefined;
    const key = `${node} ${name}`;
    // Forget the saved restart count if the unit's count has dropped below it, as after a reboot or a manual
    // start.
    if (restarts < (this.#stableRestarts.get(key) ?? 0)) this.#stableRestarts.delete(key);
    if (['stopped', 'completed', 'skipped'].includes(state)) return undefined;
    if (state === 'running' && restarts > 0 && uptimeMs >= stableUptimeMs)
      this.#stableRestarts.set(key, restarts);
    const exits = restarts - (this.#stableRestarts.get(key) ?? 0) + Number(state === 'restarting');
    return exits >= loopExitsMin ? 'restart-loop' : undefined;
  }
}

function toState({ state, detail, hasExited }: NodeUnitInfo): UserUnit['state'] {
  if (detail === 'done' || hasExited === true) return 'completed';
  return detail ?? statesByActiveState[state] ?? 'stopped';
}

/**
 * Whether fleet on the node reports a problem with etcd. This detects a worker that is cut off by something
 * other than an injected fault, such as a firewall rule.
 */
function hasFleetLostEtcd({ problems = [] }: NodeStatus): boolean {
  return problems.some(
    ({ service, cause }) => service === 'fleet.service' && cause.includes(etcdProblemPrefix),
  );
}

/**
 * Whether `unit` is a global fleet unit. Uses the node's copy of the unit, because fleet's registry may be
 * unavailable.
 */
function isGlobal({ root }: NodeStatus, unit: NodeUnitInfo): boolean {
  if (root === null) return unit.isGlobal === true;
  const text = tryOrUndefined(() =>
    readFileSync(resolveInRoot(root, `/run/fleet/units/${unit.name}`), 'utf8'),
  );
  return isGlobalValue([...(text ?? '').matchAll(/^ *Global *= *(\S*)/gm)].at(-1)?.[1]);
}
