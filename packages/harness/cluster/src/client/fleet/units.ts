// Converts fleet's registry to the status that users see, with node names in place of machine IDs.
// Does no I/O.
import { explainUnit } from '@corral/fleet/client';
import type { Job, Snapshot, TargetState } from '@corral/fleet/client';
import type { UnitStatus } from '../../model/status/unit-status.js';

export type FleetPlacement = {
  readonly node: string;
  /** systemd's ActiveState and SubState, such as `active` and `running`. */
  readonly active: string;
  readonly sub: string;
};

export type FleetUnit = {
  readonly name: string;
  /**
   * fleet's target state: `inactive` (only submitted), `loaded` (placed on a node) or `launched`
   * (started there).
   */
  readonly wanted: TargetState;
  /**
   * The running nodes that the unit is loaded on, with its state there. Only a global unit can have
   * more than one.
   */
  readonly places: readonly FleetPlacement[];
  /** Why the unit is not on any running node. Set only if its target state is `loaded` or `launched`. */
  readonly why?: string;
  /**
   * The nodes that run the unit, if there are several although the unit is not global. The nodes report this
   * themselves, because the registry does not know what runs on a node that has lost contact. Only
   * `Fleet.status` sets this field.
   */
  readonly duplicatedOn?: readonly string[];
};

export type FleetStatus = {
  /** The running nodes that run fleetd. */
  readonly nodes: readonly string[];
  /** All units in fleet's registry, sorted by name. */
  readonly units: readonly FleetUnit[];
};

export type FleetNode = {
  readonly name: string;
  readonly machineId: string;
  readonly state: 'running' | 'killed' | 'paused' | 'stopped';
  /** The units as the node's systemd reports them. Omitted or empty if they were not read. */
  readonly units?: readonly UnitStatus[];
};

/**
 * Converts a snapshot of fleet's registry to a `FleetStatus`. Ignores nodes that are not running, because the
 * registry keeps their stale unit states for a while.
 */
export function toFleetStatus(snapshot: Snapshot, nodes: readonly FleetNode[]): FleetStatus {
  const running = nodes.filter(({ state }) => state === 'running');
  return {
    nodes: running.flatMap(({ name, machineId }) =>
      snapshot.machines.has(machineId) ? [name] : [],
    ),
    units: [...snapshot.jobs.values()].map((job) => {
      const states = snapshot.states.get(job.name);
      const placements = running.flatMap(({ name, machineId }): readonly FleetPlacement[] => {
        const state = states?.get(machineId);
        if (state === undefined) return [];
        return [{ node: name, active: state.activeState, sub: state.subState }];
      });
      const { name, targetState } = job;
      // Look for duplicates only if fleet has launched the unit. Otherwise, a running unit of the same name
      // may come from the cloud-config.
      const shouldRunOnOneNode = targetState === 'launched' && !job.requirements.isGlobal;
      const hosts = shouldRunOnOneNode ? running.filter((node) => runsUnit(node, name)) : [];
      const isUnplaced = placements.length === 0 && targetState !== 'inactive';
      return {
        name,
        wanted: targetState,
        places: placements,
        ...(isUnplaced && { why: explainUnplaced(job, snapshot, nodes) }),
        ...(hosts.length > 1 && { duplicatedOn: hosts.map((node) => node.name) }),
      };
    }),
  };
}

/** The unit states that can be waited for, as `systemctl` and `fleetctl list-units` name them. */
export const unitStates: readonly string[] = [
  'active',
  'reloading',
  'inactive',
  'failed',
  'activating',
  'deactivating',
  'running',
  'exited',
  'dead',
  'auto-restart',
  'listening',
  'waiting',
  'elapsed',
  'mounted',
];

/** Whether the unit has the systemd state `state` on every node that it is loaded on. */
export function isInState(
  { wanted: targetState, places: placements }: FleetUnit,
  state: string,
): boolean {
  if (placements.length === 0) return state === 'inactive' && targetState === 'inactive';
  return placements.every(({ active, sub }) => active === state || sub === state);
}

/** Returns a text such as "web.service is active (running) on w1" or "web.service is not on any node: ...". */
export function describeUnit({
  name,
  wanted: targetState,
  places: placements,
  why: reason,
}: FleetUnit): string {
  if (placements.length === 0) {
    return reason === undefined
      ? `${name} is ${targetState}`
      : `${name} is not on any node: ${reason}`;
  }
  const descriptions = placements.map(({ node, active, sub }) => `${active} (${sub}) on ${node}`);
  return `${name} is ${descriptions.join(', ')}`;
}

function runsUnit({ units = [] }: FleetNode, unit: string): boolean {
  return units.some(
    ({ name, state, reason }) => name === unit && state === 'active' && reason !== 'completed',
  );
}

function explainUnplaced(job: Job, snapshot: Snapshot, nodes: readonly FleetNode[]): string {
  const target = nodes.find(({ machineId }) => machineId === job.target);
  if (target !== undefined && target.state !== 'running') {
    return `its node ${target.name} is ${target.state}. fleet will reschedule it once it detects this`;
  }
  if (target !== undefined && snapshot.machines.has(target.machineId)) {
    return `${target.name} has not loaded it yet, or cannot reach etcd`;
  }
  const reason = explainUnit(snapshot, job.name)?.summary ?? 'it has just been removed';
  return nodes.reduce(
    (text, { name, machineId }) => text.replaceAll(`${machineId.slice(0, 8)}...`, name),
    reason,
  );
}
