// The daemon's side of `corral upgrade`. It first recovers from any interrupted upgrade, then moves
// the nodes to the new system one at a time.
import { ClusterError, errorMessage } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { Version } from '../rollout/node-change.js';
import { runRollout } from '../rollout/rollout.js';
import type { RolloutResult } from '../rollout/rollout.js';
import { waitUntilHealthy } from '../rollout/wait-until-healthy.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import {
  hasUnverifiedSystem,
  readSystemRecord,
  writeSystemRecord,
  hashPrograms,
  systemVersion,
} from './system.js';
import type { System } from './system.js';
import { SystemChange, rollBackSystem } from './system-change.js';
import type { NewSystem } from './system-change.js';
import { RebootCoordinator } from './reboot-coordinator.js';
import type { RebootCoordinatorOptions } from './reboot-coordinator.js';

export type UpgradeReport = RolloutResult & {
  /**
   * The system that the nodes now boot: an image, or a hash of Corral's programs. Null means the
   * installed programs.
   */
  readonly version: Version;
};

export type UpgradeRequest = {
  readonly system: NewSystem;
  /** Whether the user chose this system explicitly. If so, it is tried even if it failed before. */
  readonly isNamed: boolean;
};

export type UpgradeContext = {
  readonly plan: ClusterPlan;
  readonly rolloutEnv: RolloutEnvironment;
  readonly getLock: RebootCoordinatorOptions['getLock'];
};

/**
 * Upgrades the running nodes to `system`. Throws ClusterError E_CONFIG, E_FAILED or E_NO_QUORUM if it fails
 * before changing a node, and E_UPGRADE_WORSE afterwards.
 */
export async function upgradeNodes(
  { system, isNamed: isExplicitlyRequested }: UpgradeRequest,
  { plan, rolloutEnv, getLock }: UpgradeContext,
): Promise<UpgradeReport> {
  const nodes = plan.nodes.map(({ name }) => rolloutEnv.getHandle(name));
  if (!isExplicitlyRequested) rejectFailedVersion(system, nodes);
  const coordinator = new RebootCoordinator({ plan, getLock, clock: rolloutEnv.clock });
  for (const node of nodes) await recoverInterruptedUpgrade(node, coordinator, rolloutEnv);
  if (!coordinator.hasLock) {
    const text =
      'the store has no v2 API, so the reboot lock cannot be used: ' +
      'other tools may reboot nodes at the same time';
    rolloutEnv.emit({ kind: 'warning', text });
  }
  const change = new SystemChange({
    system,
    currentSystems: await readCurrentSystems(nodes),
    coordinator,
    rolloutEnv,
  });
  return {
    version: change.version,
    ...(await runRollout(change, { names: undefined }, rolloutEnv)),
  };
}

export async function readCurrentSystems(
  nodes: readonly NodeHandle[],
): Promise<ReadonlyMap<string, System>> {
  const systems = nodes.map(async (node): Promise<readonly [string, System]> => {
    const { image } = await node.inspect({ units: false });
    return [node.plan.name, { image, code: hashPrograms(node.devDir) }];
  });
  return new Map(await Promise.all(systems));
}

function rejectFailedVersion(system: System, nodes: readonly NodeHandle[]): void {
  const version = systemVersion(system);
  const failedNode = nodes.find(
    (node) => version !== null && readSystemRecord(node)?.failed === version,
  );
  if (failedNode === undefined) return;
  const { cluster, plan } = failedNode;
  throw new ClusterError(
    'E_FAILED',
    `an earlier upgrade to ${version ?? ''} failed the health check on ${plan.name}`,
    {
      remedies: [`corral upgrade --to ${version ?? ''}${nameFlag(cluster)}  # retries it`],
    },
  );
}

/** Cleans up after an upgrade whose daemon died. */
async function recoverInterruptedUpgrade(
  node: NodeHandle,
  coordinator: RebootCoordinator,
  rolloutEnv: RolloutEnvironment,
): Promise<void> {
  const { name } = node.plan;
  if (hasUnverifiedSystem(node)) {
    rolloutEnv.requireBootable(name);
    const text = `an earlier upgrade of ${name} was interrupted: rolling it back to its previous system`;
    rolloutEnv.emit({ kind: 'warning', text });
    const before = await rolloutEnv.status();
    await rollBackSystem(node, rolloutEnv);
    // Refresh the cached node states, since the node may have been down.
    await rolloutEnv.status();
    await waitUntilHealthy(node, { before, unit: storeUnit, minHealthyMs: 100 }, rolloutEnv).catch(
      (cause: unknown) => {
        const message = `${name} is not healthy after the rollback to its previous system: ${errorMessage(cause)}`;
        throw new ClusterError('E_FAILED', `${message}. No other node was changed`, { cause });
      },
    );
  }
  await releaseLock(node, coordinator);
}

export async function releaseLock(node: NodeHandle, coordinator: RebootCoordinator): Promise<void> {
  const record = readSystemRecord(node);
  if (record === undefined || record.lock === null) return;
  await coordinator.unlock(node.plan, record.lock);
  writeSystemRecord(node, { ...record, lock: null });
}
