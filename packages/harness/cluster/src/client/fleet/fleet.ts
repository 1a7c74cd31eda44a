// A fleet client for tests and tools, which submits unit files and waits for their state. It works
// directly on fleet's registry in etcd, which every fleetd reads and writes.
import { ClientError, EtcdApiError, EtcdClient } from '@corral/etcd-client';
import {
  FleetError,
  Registry,
  defaultKeyPrefix,
  parseUnitText,
  splitUnitName,
  withUnitType,
} from '@corral/fleet/client';
import type { TargetState, UnitOption } from '@corral/fleet/client';
import {
  ClusterError,
  PollTimeoutError,
  toMilliseconds,
  poll,
  silentLogger,
  systemClock,
} from '@corral/kit';
import type { Duration } from '@corral/kit';
import { suggestQuickFailover } from '@corral/check';
import { getUserData } from '../../model/plan/cloud-config.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { canUseQuickFailover } from '../../model/store-settings/failover-setting.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { describeUnit, toFleetStatus, isInState } from './units.js';
import type { FleetStatus, FleetUnit } from './units.js';

export type FleetWaitOptions = {
  /**
   * How long to wait. Defaults to 15 seconds. Note that fleet only reschedules a unit after `agent_ttl` has
   * expired, which is 30 seconds by default.
   */
  readonly within?: Duration;
  readonly signal?: AbortSignal | undefined;
};

type FleetCluster = {
  readonly plan: ClusterPlan;
  status(options: { readonly units: boolean }): Promise<ClusterStatus>;
};

const storeTimeoutMs = 5_000;
const noResponseMessage = 'the store is not responding';

/**
 * Submits, starts and inspects the fleet units of a cluster. Unit names default to the `.service` suffix. All
 * methods throw ClusterError.
 */
export class Fleet {
  readonly #cluster: FleetCluster;

  constructor(cluster: FleetCluster) {
    this.#cluster = cluster;
  }

  /**
   * Returns fleet's nodes and units. Finding a unit that runs twice takes the status of the nodes, which is
   * queried unless the caller passes `clusterStatus`.
   */
  async status(clusterStatus?: ClusterStatus): Promise<FleetStatus> {
    const status = clusterStatus ?? (await this.#cluster.status({ units: true }));
    return this.#withRegistry((registry) => this.#readStatus(registry, status), status);
  }

  /** Returns undefined if fleet has no such unit. */
  async unit(name: string): Promise<FleetUnit | undefined> {
    const status = await this.status(await this.#cluster.status({ units: false }));
    return findUnit(status, withUnitType(name));
  }

  /**
   * Returns the name of the running node that the unit is loaded on. For a global unit, returns the
   * first such node.
   */
  async nodeOf(name: string): Promise<string | undefined> {
    return (await this.unit(name))?.places[0]?.node;
  }

  /**
   * Submits a unit, or a template such as `web@.service`, without starting it. An existing unit is
   * replaced and stopped.
   */
  submit(name: string, text: string): Promise<void> {
    return this.#withRegistry((registry) =>
      registry.createUnit({
        name: withUnitType(name),
        options: parseUnitText(text),
        targetState: 'inactive',
      }),
    );
  }

  /**
   * Tells fleet to start a unit. With `text`, the unit is submitted first. Without it, the name
   * must be a submitted unit or an instance of a submitted template. Use `waitFor` to wait until it
   * is running.
   */
  start(unitName: string, text?: string): Promise<void> {
    const name = withUnitType(unitName);
    return this.#withRegistry(async (registry) => {
      const options =
        text === undefined ? await findTemplateOptions(registry, name) : parseUnitText(text);
      if (options !== undefined) {
        await registry.createUnit({ name, options, targetState: 'launched' });
      } else if ((await registry.startUnit(name, 'start')) === undefined)
        throw unknownUnitError(name);
    });
  }

  /** Requests that a unit stop. The unit stays loaded on its node. */
  stop(name: string): Promise<void> {
    return this.#setTargetState(withUnitType(name), 'loaded');
  }

  destroy(unitName: string): Promise<void> {
    const name = withUnitType(unitName);
    return this.#withRegistry(async (registry) => {
      if (!(await registry.destroyUnit(name))) throw unknownUnitError(name);
    });
  }

  /**
   * Waits until the unit has a systemd state, such as `running`, `active` or `failed`, on every
   * running node that it is loaded on. Throws ClusterError E_TIMEOUT, whose message says where the
   * unit is or why it is not scheduled.
   */
  waitFor(unitName: string, state: string, options: FleetWaitOptions = {}): Promise<FleetUnit> {
    const name = withUnitType(unitName);
    const timeoutMs = toMilliseconds(options.within ?? 15_000);
    return this.#withRegistry(async (registry) => {
      let lastObserved = noResponseMessage;
      const checkUnit = async (): Promise<FleetUnit | undefined> => {
        try {
          const status = await this.#readStatus(registry);
          lastObserved = describeUnitLocation(status, name);
          const unit = findUnit(status, name);
          return unit !== undefined && isInState(unit, state) ? unit : undefined;
        } catch (error) {
          // Keep polling after an etcd error, which may be temporary, as during an election.
          if (!isEtcdError(error)) throw error;
          lastObserved = `${noResponseMessage}: ${error.message}`;
          return undefined;
        }
      };
      const { signal } = options;
      const description = `${name} to be ${state}`;
      const pollOptions = { clock: systemClock, what: description, timeoutMs, intervalMaxMs: 100 };
      try {
        return await poll(checkUnit, {
          ...pollOptions,
          ...(signal === undefined ? {} : { signal }),
        });
      } catch (error) {
        if (!(error instanceof PollTimeoutError)) throw error;
        const advice = suggestQuickFailover(timeoutMs, canUseQuickFailover(this.#cluster.plan));
        const message = `waited ${timeoutMs} ms for ${description}; now: ${lastObserved}${advice}`;
        throw new ClusterError('E_TIMEOUT', message, { cause: error });
      }
    });
  }

  #setTargetState(name: string, state: TargetState): Promise<void> {
    return this.#withRegistry(async (registry) => {
      if (!(await registry.setTargetState(name, state))) throw unknownUnitError(name);
    });
  }

  async #readStatus(registry: Registry, knownStatus?: ClusterStatus): Promise<FleetStatus> {
    const [snapshot, status] = await Promise.all([
      registry.snapshot(),
      knownStatus ?? this.#cluster.status({ units: false }),
    ]);
    const ids = new Map(this.#cluster.plan.nodes.map(({ name, machineId }) => [name, machineId]));
    const nodes = status.nodes.map(({ name, state, units }) => {
      return { name, state, units, machineId: ids.get(name) ?? '' };
    });
    return toFleetStatus(snapshot, nodes);
  }

  async #withRegistry<T>(
    work: (registry: Registry) => Promise<T>,
    knownStatus?: ClusterStatus,
  ): Promise<T> {
    const { name, nodes, leader } = knownStatus ?? (await this.#cluster.status({ units: false }));
    // Prefer the leader, because another member may be cut off. Then prefer running members that
    // reported their Raft status, then other running nodes.
    const rank = ({ name: node, state, raft }: NodeStatus): number =>
      state !== 'running' ? 3 : raft === null ? 2 : Number(node !== leader);
    const endpoints = [...nodes]
      .sort((a, b) => rank(a) - rank(b))
      .flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
    if (endpoints.length === 0) {
      throw new ClusterError(
        'E_FAILED',
        `"${name}" is stopped, so there is no member to connect to`,
        {
          remedies: [`corral start ${name}`],
        },
      );
    }
    const etcd = new EtcdClient({ endpoints, timeoutMs: storeTimeoutMs });
    const prefix = fleetKeyPrefix(this.#cluster.plan);
    try {
      return await work(new Registry({ etcd, prefix, logger: silentLogger }));
    } catch (error) {
      if (error instanceof FleetError) {
        throw new ClusterError('E_CONFIG', error.message, { cause: error });
      }
      if (!isEtcdError(error)) throw error;
      throw new ClusterError('E_FAILED', `${noResponseMessage}: ${error.message}`, {
        cause: error,
      });
    } finally {
      etcd.close();
    }
  }
}

export function fleetKeyPrefix({ nodes }: Pick<ClusterPlan, 'nodes'>): string {
  const settings = nodes.flatMap((node) => {
    const data = getUserData(node);
    return data.kind === 'cloud-config' ? data.config.fleet : [];
  });
  const setting = settings.find(({ variable }) => variable === 'FLEET_ETCD_KEY_PREFIX');
  return setting?.value ?? defaultKeyPrefix;
}

/** Describes where a unit runs, or why it is not on any node. */
export function describeUnitLocation({ nodes, units }: FleetStatus, name: string): string {
  if (nodes.length === 0) return 'no node runs fleet';
  const unit = units.find((candidate) => candidate.name === name);
  return unit === undefined ? `fleet has no unit ${name}` : describeUnit(unit);
}

function isEtcdError(error: unknown): error is ClientError | EtcdApiError {
  return error instanceof ClientError || error instanceof EtcdApiError;
}

function findUnit({ units }: FleetStatus, name: string): FleetUnit | undefined {
  return units.find((unit) => unit.name === name);
}

/**
 * If `name` is an instance such as `web@1.service` that has not been submitted, returns the options
 * of its template.
 */
async function findTemplateOptions(
  registry: Registry,
  name: string,
): Promise<readonly UnitOption[] | undefined> {
  const { instance = '', template = '' } = splitUnitName(name);
  if (instance === '') return undefined;
  const { jobs } = await registry.assignments();
  return jobs.has(name) ? undefined : jobs.get(template)?.file.options;
}

function unknownUnitError(name: string): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `fleet has no unit ${name}: pass the contents of its unit file`,
  );
}
