// Observes the containers of a Compose project during a check: their states and their health.
import type { ServiceLayout } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import type { ComposeContainer } from '../../model/plan/compose-plan.js';
import { hasRestartPolicy } from '../../model/plan/compose-restart.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus, UserUnit } from '../../model/status/status.js';
import type { HostCluster } from './service-cluster.js';
import { readLastExit } from './service-logs.js';
import { failTo } from './service-recovery.js';

export class ComposeStates {
  /** The result of the last `inspect`. */
  lastSeen: ReadonlyMap<string, UserUnit> = new Map();
  readonly #cluster: HostCluster;
  readonly #layout: ServiceLayout;
  readonly #environment: Environment;
  /** The nodes whose containers have exited with 0, and were not restarted. */
  readonly #completed = new Set<string>();
  /** The states just before the first fault. Undefined until that fault. */
  #baseline: ReadonlyMap<string, UserUnit> | undefined;
  /** The query in progress. It runs a command on every node, so concurrent callers share it. */
  #query: Promise<readonly NodeStatus[]> | undefined;

  constructor(cluster: HostCluster, layout: ServiceLayout, environment: Environment) {
    this.#environment = environment;
    this.#cluster = cluster;
    this.#layout = layout;
  }

  getContainer(node: string): ComposeContainer {
    const container = this.#cluster.plan.nodes.find(({ name }) => name === node)?.compose;
    if (container === undefined) throw new ClusterError('E_FAILED', `${node} has no container`);
    return container;
  }

  hasRestartPolicy(node: string): boolean {
    const plan = this.#cluster.plan.nodes.find(({ name }) => name === node);
    return hasRestartPolicy(plan?.cloudConfig.text ?? '');
  }

  /** Returns the state of each container's unit by its node. A node that is down has none. */
  async inspect(): Promise<ReadonlyMap<string, UserUnit>> {
    this.#query ??= this.#cluster
      .status({ units: true, fresh: true })
      .then(({ nodes }) => nodes, failTo('inspect the containers'))
      .finally(() => (this.#query = undefined));
    const statuses = await this.#query;
    this.lastSeen = new Map(
      this.#layout.services.flatMap(({ unit, nodes }) =>
        nodes.flatMap((node) => {
          const { userUnits = [] } = statuses.find(({ name }) => name === node) ?? {};
          return userUnits.flatMap((state) =>
            state.name === unit ? [[node, state] as const] : [],
          );
        }),
      ),
    );
    for (const [node, { state }] of this.lastSeen)
      if (state === 'completed') this.#completed.add(node);
    return this.lastSeen;
  }

  /** The containers that were seen to complete after the first fault, which may therefore have ended them. */
  get lateJobs(): readonly string[] {
    return [...this.#completed].filter(
      (node) => this.#baseline !== undefined && this.#baseline.get(node)?.state !== 'completed',
    );
  }

  isJob(node: string): boolean {
    return this.#completed.has(node);
  }

  /** Call this before each fault. */
  async expectFault(): Promise<void> {
    this.#baseline ??= await this.inspect();
  }

  /** Lists the containers that have completed. The layout already leaves out those that the file shows to be jobs. */
  async listJobs(): Promise<readonly string[]> {
    await this.inspect();
    return [...this.#completed];
  }

  /** Lists the containers that were healthy before the first fault. */
  get onceHealthy(): readonly string[] {
    return [...(this.#baseline ?? [])].flatMap(([node, { health }]) =>
      health === 'healthy' ? node : [],
    );
  }

  /** Describes a container that has exited, and that stays down. */
  async describeExit(node: string): Promise<string> {
    const { unit } = this.getContainer(node);
    const { code, log } = await readLastExit(this.#cluster, this.#environment, node, unit);
    const reason =
      code !== 0 && this.hasRestartPolicy(node)
        ? 'its "restart" policy has used up its attempts'
        : 'no "restart" policy starts it again';
    return (
      `${node} exited with code ${code} and stays down, because ${reason}; ` +
      (log === '' ? 'its log is empty' : `its log ends with: ${log}`)
    );
  }
}
