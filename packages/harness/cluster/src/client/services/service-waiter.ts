// Implements `Cluster.waitFor`. It extends `ClusterWaiter` with methods that wait for units and ports.
import { ClusterWaiter, toNodeName, toNodeNames } from '@corral/check';
import type { NodeRef, NodeRefs, WaitOptions } from '@corral/check';
import { withUnitType } from '@corral/fleet/client';
import {
  ClusterError,
  PollTimeoutError,
  errorMessage,
  poll,
  systemClock,
  toMilliseconds,
} from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { getStoreAdapter } from '../../model/store-adapters/adapters.js';
import { canUseQuickFailover } from '../../model/store-settings/failover-setting.js';
import type { ServiceCluster } from './service-cluster.js';
import { describeUnit, unitStates } from '../fleet/units.js';
import { findPortProblem } from './port-probe.js';
import { UnitProbe } from './unit-probe.js';

type UnitWaitOptions = WaitOptions & {
  /**
   * The nodes on which the unit must reach the state, such as `['w1', 'w2']` or `'w1,w2'`. A listed node is
   * waited for even if it is down. Default: every running node that has started the unit or lists it in its
   * cloud-config. There must be at least one such node.
   */
  readonly nodes?: NodeRefs | undefined;
  /** A state or substate of systemd, such as `running`, `failed` or `inactive`. Default: `active`. */
  readonly state?: string | undefined;
};

const coreosUnitPattern = /^(etcd2?|fleet|flanneld|locksmithd|update-engine|docker)\./;
const describedUnitsMax = 5;

export class ServiceWaiter extends ClusterWaiter<ClusterStatus> {
  readonly #cluster: ServiceCluster;
  readonly #environment: Environment;

  constructor(cluster: ServiceCluster, environment: Environment) {
    super(
      () => cluster.status({ units: false }),
      () => getStoreAdapter(cluster.plan).api,
      () => canUseQuickFailover(cluster.plan),
      () => cluster.status(),
    );
    this.#cluster = cluster;
    this.#environment = environment;
  }

  /**
   * Waits for a unit such as `db` or `db.service`, by default for a minute. A running unit only counts
   * once it has stayed up for a second. Throws ClusterError E_TIMEOUT, with its state and last log lines.
   */
  async unit(name: string, options: UnitWaitOptions = {}): Promise<void> {
    const { nodes, state = 'active' } = options;
    const unit = withUnitType(name);
    if (!/^[\w:.\\-]+(@[\w:.\\@-]+)?\.\w+$/.test(unit)) {
      const message = `cannot wait for "${name}": expected one unit, such as db or web@1.service`;
      throw new ClusterError('E_CONFIG', message);
    }
    if (!unitStates.includes(state)) {
      const message = `cannot wait for ${unit} to be "${state}": the state must be one of: ${unitStates.join(', ')}`;
      throw new ClusterError('E_CONFIG', message);
    }
    const targets =
      nodes === undefined
        ? undefined
        : await this.#cluster.resolveAll(toNodeNames(nodes).join(','));
    const names = targets?.map((node) => node.name);
    const probe = new UnitProbe(this.#cluster, unit, this.#environment, names);
    const explain = async (): Promise<readonly string[]> => {
      const fleet = this.#cluster.fleet();
      const fleetUnit = await fleet.unit(unit).catch(() => undefined);
      const placement = fleetUnit === undefined ? [] : [`fleet: ${describeUnit(fleetUnit)}`];
      return [await probe.describe(state), ...placement];
    };
    await pollNodes(`${unit} to be ${state}`, () => probe.isInState(state), explain, options);
  }

  /**
   * Waits until a service accepts TCP connections on a node's port, published or not, by default for a
   * minute. Throws ClusterError E_TIMEOUT, with the states and last log lines of the node's units.
   */
  async port(target: NodeRef, port: number, options: WaitOptions = {}): Promise<void> {
    if (!Number.isInteger(port) || port < 1 || port > 65_535) {
      const message = `cannot wait for port ${JSON.stringify(port)}: expected a number from 1 to 65535`;
      throw new ClusterError('E_CONFIG', message);
    }
    const { name } = await this.#cluster.resolve(toNodeName(target), { units: false });
    let lastProblem = 'the first check has not finished';
    const isServed = async (): Promise<boolean> => {
      const node = await this.#cluster.resolve(name, { units: false });
      const problem = await findPortProblem(this.#cluster, node, port, this.#environment);
      lastProblem = problem ?? lastProblem;
      return problem === undefined;
    };
    const explain = async (): Promise<readonly string[]> => [
      lastProblem,
      ...(await this.#describeUnits(name)),
    ];
    await pollNodes(`a service on port ${port} of ${name}`, isServed, explain, options);
  }

  /**
   * Describes a node's units for the timeout error of `port`. It is unknown which unit should serve the port,
   * so the failed units come first, followed by the user's units.
   */
  async #describeUnits(node: string): Promise<readonly string[]> {
    const { units } = await this.#cluster.resolve(node);
    const suspects = new Set([
      ...units.filter(({ state }) => state === 'failed'),
      ...units.filter(({ name }) => !coreosUnitPattern.test(name)),
    ]);
    return Promise.all(
      [...suspects]
        .slice(0, describedUnitsMax)
        .map(({ name }) =>
          new UnitProbe(this.#cluster, name, this.#environment, [node]).describe(),
        ),
    );
  }
}

/**
 * Polls until `isMet` returns true. On timeout, throws ClusterError E_TIMEOUT with the lines from `explain`.
 * The intervals are long, because each check starts programs on nodes, and fast polling would occupy a whole
 * core.
 */
async function pollNodes(
  what: string,
  isMet: () => Promise<boolean>,
  explain: () => Promise<readonly string[]>,
  { within = 60_000, signal }: WaitOptions,
): Promise<void> {
  const timeoutMs = toMilliseconds(within);
  const options = { clock: systemClock, what, timeoutMs, intervalMs: 200, intervalMaxMs: 1_000 };
  try {
    await poll(async () => (await isMet()) || undefined, { ...options, signal });
  } catch (error) {
    if (!(error instanceof PollTimeoutError)) throw error;
    const lines = await explain().catch((cause: unknown) => [errorMessage(cause)]);
    throw new ClusterError('E_TIMEOUT', `waited ${timeoutMs} ms for ${what}:\n${lines.join('\n')}`);
  }
}
