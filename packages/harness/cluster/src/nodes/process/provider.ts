// Manages process clusters without going through a Corral daemon. A cluster's processes exit with
// its daemon, unless a SIGKILL leaves some behind.
import type { Server } from 'node:net';
import { ClusterError } from '@corral/kit';
import type { ChosenPlan, ClusterProvider, Environment } from '../../model/runtime/provider.js';
import type { ClusterPlan, ClusterSpec } from '../../model/plan/cluster-plan.js';
import { readPlans } from '../../model/state/cluster-state.js';
import type { ClusterState } from '../../model/state/cluster-state.js';
import { checkSpec } from '../../model/planner/check-spec.js';
import { requireNamespaces } from './sandbox/namespaces.js';
import { preflight, isPortFree } from '../host/preflight.js';
import { describeEtcd, findEtcd } from '../host/real-etcd.js';
import { requirePrograms } from '../../model/installation/installation.js';
import { lockClusterNumber, isLockedByDaemon } from './number-lock.js';
import { findLeftovers, killLeftovers } from './leftovers.js';
import { nodeAddress } from '../../model/plan/addresses.js';
import { choosePlanInputs, firstProcessPort } from '../host/plan-inputs.js';
import { reservedPorts } from '../host/reserved-ports.js';
import { makePlan, candidateClusterNumbers } from '../../model/planner/plan.js';
import { loopbackWarnings } from '../../model/planner/loopback-warnings.js';
import { checkNewMounts } from '../../model/mounts/check-mounts.js';
import { requireMountNamespaces, sessionMountWarnings } from './host-mounts.js';
import { listCapacityWarnings } from '../../model/runtime/capacity.js';
import { readHostCapacity } from '../host/capacity.js';
import { requireNoHostEtcd } from '../host/host-etcd-units.js';
import { findHostEtcd } from '../../model/plan/replacements.js';

export class ProcessProvider implements ClusterProvider {
  protected readonly environment: Environment;
  #numberLock: Server | undefined;

  /** The PATH in `environment` is searched for an etcd binary. */
  constructor(environment: Environment = {}) {
    this.environment = environment;
  }

  async choose(home: string, spec: ClusterSpec): Promise<ChosenPlan> {
    checkSpec(spec);
    const etcd = spec.store === 'etcd' ? await findEtcd(spec, this.environment) : undefined;
    const plans = readPlans(home);
    const usedNumbers = new Set(plans.map((plan) => plan.number));
    const usedPorts = new Set(plans.flatMap((plan) => [...reservedPorts(plan)]));
    for (const number of candidateClusterNumbers(`${home}/${spec.name}`)) {
      if (usedNumbers.has(number) || !(await this.#tryLockNumber(number))) continue;
      const inputs = await choosePlanInputs(firstProcessPort(number), spec.name, usedPorts, etcd);
      const candidate = makePlan(spec, { ...inputs, number });
      const loopbackTexts = new Set(
        candidate.plan.nodes.flatMap((node) => loopbackWarnings(candidate.plan, node)),
      );
      const warnings = [
        ...candidate.warnings,
        ...[...loopbackTexts].map((text) => ({ text })),
        ...checkNewMounts(candidate.plan, home),
        ...sessionMountWarnings(candidate.plan),
        ...listCapacityWarnings(candidate.plan, readHostCapacity()),
      ];
      return { ...candidate, warnings };
    }
    throw new ClusterError('E_FAILED', 'all 249 cluster numbers are in use');
  }

  /**
   * Tries to reserve a cluster number. Returns false if a cluster in another Corral home directory uses the
   * number.
   */
  async #tryLockNumber(number: number): Promise<boolean> {
    this.release();
    // Skip the lock on other systems, which have no abstract sockets. The preflight check rejects
    // those systems later.
    if (process.platform !== 'linux') return true;
    this.#numberLock = await lockClusterNumber(number, 'maker');
    if (this.#numberLock === undefined || (await isLockedByDaemon(number))) return false;
    // Daemons of older versions take no lock, so also check that the first node's peer port is
    // free. If that port is taken on an unrelated address too, a wildcard listener holds it. Accept
    // the number then, and let the preflight check report the listener.
    return (
      (await isPortFree(nodeAddress('process', number, 1), 2380)) ||
      !(await isPortFree(nodeAddress('process', 1, 1), 2380))
    );
  }

  release(): void {
    this.#numberLock?.close();
    this.#numberLock = undefined;
  }

  /** Process nodes need no image. */
  prepare(): Promise<void> {
    return Promise.resolve();
  }

  async preflight(plan: ClusterPlan, home: string): Promise<string> {
    requirePrograms();
    const summary = await preflight(plan, home);
    requireNoHostEtcd(plan, plan.nodes, [
      'use --runtime docker, where each node has its own localhost',
      "add --allow-host-etcd if no unit uses that port; in a test's spec, set allowHostEtcd: true",
    ]);
    await requireMountNamespaces(plan.mount);
    if ((plan.etcd ?? plan.replace) !== undefined && plan.portBlock === undefined)
      await requireNamespaces(plan);
    const etcd = findHostEtcd(plan);
    return etcd === undefined ? summary : `${summary} · ${describeEtcd(etcd)}`;
  }

  hasRunningNodes(): Promise<boolean> {
    return Promise.resolve(false);
  }

  sweep(state: ClusterState): Promise<void> {
    killLeftovers(findLeftovers(state.dir));
    return Promise.resolve();
  }
}
