// Units of fleet as users of a cluster see them: on its nodes, by name. Pure.
import { explainUnit } from '@corral/fleet/client';
import type { Job, Snapshot, TargetState } from '@corral/fleet/client';

export type FleetPlace = {
  readonly node: string;
  /** systemd's ActiveState and SubState: `active` and `running`. */
  readonly active: string;
  readonly sub: string;
};

export type FleetUnit = {
  readonly name: string;
  /** The wish of its user: only stored, on a node, or started there. */
  readonly wanted: TargetState;
  /** The running nodes that have it: one, or many for a global unit. */
  readonly places: readonly FleetPlace[];
  /** Why no running node has it, though one should. */
  readonly why?: string;
};

export type FleetStatus = {
  /** Running nodes with a fleetd. */
  readonly nodes: readonly string[];
  /** By name. */
  readonly units: readonly FleetUnit[];
};

/** A node as fleet and the cluster know it. */
export type FleetNode = {
  readonly name: string;
  readonly machineId: string;
  readonly state: 'running' | 'killed' | 'paused' | 'stopped';
};

/** The registry believes a machine for a while after it is lost: what it said of units does not count. */
export function fleetStatus(snapshot: Snapshot, nodes: readonly FleetNode[]): FleetStatus {
  const running = nodes.filter(({ state }) => state === 'running');
  return {
    nodes: running.flatMap(({ name, machineId }) =>
      snapshot.machines.has(machineId) ? [name] : [],
    ),
    units: [...snapshot.jobs.values()].map((job) => {
      const states = snapshot.states.get(job.name);
      const places = running.flatMap(({ name, machineId }): readonly FleetPlace[] => {
        const state = states?.get(machineId);
        if (state === undefined) return [];
        return [{ node: name, active: state.activeState, sub: state.subState }];
      });
      const { name, targetState: wanted } = job;
      if (places.length > 0 || wanted === 'inactive') return { name, wanted, places };
      return { name, wanted, places, why: whyNowhere(job, snapshot, nodes) };
    }),
  };
}

/** States that a unit can be waited for, in the words of `systemctl` and `fleetctl list-units`. */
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

/** A global unit is in a state when it is so on every node that has it. */
export function isInState({ wanted, places }: FleetUnit, state: string): boolean {
  if (places.length === 0) return state === 'inactive' && wanted === 'inactive';
  return places.every(({ active, sub }) => active === state || sub === state);
}

/** "web.service is active (running) on w1", "web.service is on no node: ...". */
export function describeUnit({ name, wanted, places, why }: FleetUnit): string {
  if (places.length === 0) {
    return why === undefined ? `${name} is ${wanted}` : `${name} is not on any node: ${why}`;
  }
  const each = places.map(({ node, active, sub }) => `${active} (${sub}) on ${node}`);
  return `${name} is ${each.join(', ')}`;
}

function whyNowhere(job: Job, snapshot: Snapshot, nodes: readonly FleetNode[]): string {
  const target = nodes.find(({ machineId }) => machineId === job.target);
  if (target !== undefined && target.state !== 'running') {
    return `its node ${target.name} is ${target.state}. fleet will reschedule it once it detects this`;
  }
  if (target !== undefined && snapshot.machines.has(target.machineId)) {
    return `${target.name} has not loaded it yet`;
  }
  const why = explainUnit(snapshot, job.name)?.summary ?? 'it has just been removed';
  return nodes.reduce(
    (text, { name, machineId }) => text.replaceAll(`${machineId.slice(0, 8)}...`, name),
    why,
  );
}
