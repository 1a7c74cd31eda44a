// Runs a cluster's upgrades, one at a time, and exposes the progress of the current one.
import { rmSync } from 'node:fs';
import { EtcdClient } from '@corral/etcd-client';
import type { Prng } from '@corral/kit';
import { RebootLock } from '@corral/locksmith';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { getStoreAdapter } from '../../model/store-adapters/adapters.js';
import { hasUnverifiedSystem, readSystemRecord } from './system.js';
import { restorePreviousSystem } from './system-change.js';
import type { NewSystem } from './system-change.js';
import { RebootCoordinator, locksmithSetting } from './reboot-coordinator.js';
import { releaseLock, upgradeNodes } from './upgrade-nodes.js';
import type { UpgradeReport, UpgradeRequest, UpgradeContext } from './upgrade-nodes.js';
import { UpgradeProgress, planUpgrade } from './upgrade-plan.js';
import type { UpgradePlan } from './upgrade-plan.js';
import { isCentral } from '../../model/status/status.js';

export class UpgradeManager {
  readonly #prng: Prng;
  #progress: UpgradeProgress | undefined;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** The plan of the running upgrade, with its progress. Undefined if none is running. */
  get current(): UpgradePlan | undefined {
    return this.#progress?.plan;
  }

  plan(system: NewSystem, plan: ClusterPlan, rolloutEnv: RolloutEnvironment): Promise<UpgradePlan> {
    return this.#withLocks(plan, rolloutEnv, (context) => planUpgrade(system, context));
  }

  /** Runs an upgrade and tracks its progress. Deletes the new system's directory afterwards. */
  async run(
    request: UpgradeRequest,
    plan: ClusterPlan,
    rolloutEnv: RolloutEnvironment,
  ): Promise<UpgradeReport> {
    const { folder: systemDir } = request.system;
    try {
      const progress = new UpgradeProgress(await this.plan(request.system, plan, rolloutEnv));
      this.#progress = progress;
      const emit: RolloutEnvironment['emit'] = (event) => {
        progress.update(event);
        rolloutEnv.emit(event);
      };
      const trackedEnv = { ...rolloutEnv, emit };
      return await this.#withLocks(plan, trackedEnv, (context) => upgradeNodes(request, context));
    } finally {
      this.#progress = undefined;
      if (systemDir !== undefined) rmSync(systemDir, { recursive: true, force: true });
    }
  }

  /** Restores the previous system on stopped or killed nodes whose new system never passed the health check. */
  async revertUnverified(nodes: readonly NodeHandle[]): Promise<void> {
    for (const node of nodes) {
      if (!hasUnverifiedSystem(node)) continue;
      const { state } = await node.inspect({ units: false });
      if (state === 'stopped' || state === 'killed') await restorePreviousSystem(node);
    }
  }

  /**
   * Releases the reboot locks that an interrupted upgrade left behind. Call it only after all nodes
   * have booted, since a rebooting node still needs its lock.
   */
  async releaseLocks(plan: ClusterPlan, rolloutEnv: RolloutEnvironment): Promise<void> {
    const nodes = plan.nodes.map(({ name }) => rolloutEnv.getHandle(name));
    const lockHolders = nodes.filter((node) => typeof readSystemRecord(node)?.lock === 'string');
    if (lockHolders.length === 0) return;
    await this.#withLocks(plan, rolloutEnv, async ({ getLock }) => {
      const coordinator = new RebootCoordinator({ plan, getLock, clock: rolloutEnv.clock });
      for (const node of lockHolders) await releaseLock(node, coordinator);
    });
  }

  async #withLocks<T>(
    plan: ClusterPlan,
    rolloutEnv: RolloutEnvironment,
    work: (context: UpgradeContext) => Promise<T>,
  ): Promise<T> {
    if (getStoreAdapter(plan).api !== 'v2') return work({ plan, rolloutEnv, getLock: undefined });
    const central = plan.nodes.filter(isCentral);
    const endpoints = central.flatMap(({ name }) =>
      rolloutEnv.getHandle(name).clientUrls.slice(0, 1),
    );
    const [first] = central;
    const setting = (name: string): string | undefined =>
      first === undefined ? undefined : locksmithSetting(first, name);
    const [username, password] = [setting('ETCD_USERNAME'), setting('ETCD_PASSWORD')];
    await using etcd = new EtcdClient({ endpoints, username, password });
    const { clock } = rolloutEnv;
    const getLock = (group: string): RebootLock =>
      new RebootLock({ etcd, group, clock, prng: this.#prng });
    return await work({ plan, rolloutEnv, getLock });
  }
}
