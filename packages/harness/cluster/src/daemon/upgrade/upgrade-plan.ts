// Computes the plan of an upgrade, and tracks its progress.
import type { Progress } from '../../model/planner/up-options.js';
import type { Role } from '../../model/plan/cluster-plan.js';
import type { Version } from '../rollout/node-change.js';
import { selectNodes } from '../rollout/select-nodes.js';
import { describeWriteOutage } from '../rollout/rollout.js';
import { hasSystem } from './system-change.js';
import type { NewSystem } from './system-change.js';
import { RebootCoordinator } from './reboot-coordinator.js';
import { readCurrentSystems } from './upgrade-nodes.js';
import type { UpgradeContext } from './upgrade-nodes.js';
import { systemVersion } from './system.js';

export type PlannedNode = {
  readonly node: string;
  readonly role: Role;
  /** The node's current version. `now` is the version that it gets. */
  readonly was: Version;
  readonly now: Version;
  /** A node that already has the new system is also `done`. */
  readonly state: 'waiting' | 'under way' | 'done' | 'left out';
  /** Why the node is skipped, or what it is waiting for. */
  readonly why?: string;
};

export type UpgradePlan = {
  readonly version: Version;
  /** Whether the upgrade is running, as opposed to only planned. */
  readonly underWay: boolean;
  /** The nodes in the order in which they reboot. */
  readonly nodes: readonly PlannedNode[];
  /** A warning that writes will block during the upgrade, or null if they will not. */
  readonly writes: string | null;
  /** Describes who holds the reboot lock, if that blocks the upgrade. Otherwise null. */
  readonly lock: string | null;
};

/** Returns what an upgrade to `system` would do, without changing anything. Throws ClusterError E_NO_QUORUM. */
export async function planUpgrade(
  system: NewSystem,
  context: UpgradeContext,
): Promise<UpgradePlan> {
  const { plan, rolloutEnv } = context;
  const handles = plan.nodes.map(({ name }) => rolloutEnv.getHandle(name));
  const [status, currentSystems] = await Promise.all([
    rolloutEnv.status(),
    readCurrentSystems(handles),
  ]);
  const skipReason = (): undefined => undefined;
  const { nodes, skipped } = selectNodes(status, { noun: 'system', skipReason }, undefined);
  const isUpToDate = (name: string): boolean =>
    hasSystem(rolloutEnv.getHandle(name), currentSystems.get(name) ?? { code: null }, system);
  const describe = (name: string): Pick<PlannedNode, 'node' | 'role' | 'was' | 'now'> => {
    const before = currentSystems.get(name) ?? { code: null };
    const role = status.nodes.find((node) => node.name === name)?.role ?? 'worker';
    return { node: name, role, was: systemVersion(before), now: systemVersion(system) };
  };
  const nodesToChange = nodes.filter(({ name }) => !isUpToDate(name));
  return {
    version: systemVersion(system),
    underWay: false,
    nodes: [
      ...nodes.map(({ name }): PlannedNode => {
        return { ...describe(name), state: isUpToDate(name) ? 'done' : 'waiting' };
      }),
      ...skipped.map(({ node, why: reason }): PlannedNode => {
        return { ...describe(node), state: 'left out', why: reason };
      }),
    ],
    writes: describeWriteOutage(status, nodesToChange) ?? null,
    lock: await describeLockHolders(context, nodesToChange[0]?.name),
  };
}

/** Describes who holds the reboot lock that the first node needs. Returns null if the lock is available. */
async function describeLockHolders(
  { plan, rolloutEnv, getLock }: UpgradeContext,
  firstNodeName: string | undefined,
): Promise<string | null> {
  const coordinator = new RebootCoordinator({ plan, getLock, clock: rolloutEnv.clock });
  const node = plan.nodes.find(({ name }) => name === firstNodeName);
  const lock = node === undefined ? undefined : await coordinator.lockStatus(node);
  return lock === undefined || lock.available > 0 ? null : coordinator.describeHolders(lock);
}

export class UpgradeProgress {
  #plan: UpgradePlan;

  constructor(plan: UpgradePlan) {
    this.#plan = { ...plan, underWay: true };
  }

  get plan(): UpgradePlan {
    return this.#plan;
  }

  update(event: Progress): void {
    const { nodes } = this.#plan;
    this.#plan = { ...this.#plan, nodes: nodes.map((node) => applyProgress(node, event)) };
  }
}

function applyProgress(node: PlannedNode, event: Progress): PlannedNode {
  if (event.kind === 'warning') {
    return node.state === 'under way' ? { ...node, why: event.text } : node;
  }
  if (event.name !== node.node) return node;
  const { role, was, now } = node;
  const state = event.state === 'started' ? 'under way' : 'done';
  return { node: event.name, role, was, now, state };
}
