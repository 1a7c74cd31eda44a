// Observes the containers of a Compose project during a check: their states, the jobs among them, and their data.
import { listFamilies, listNodes } from '@corral/check/service';
import type { ServiceLayout } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import type { ComposeContainer } from '../../model/plan/compose-plan.js';
import { composeDiskMarker } from '../../model/plan/compose-plan.js';
import type { NodeStatus, UserUnit } from '../../model/status/status.js';
import type { HostCluster } from './service-cluster.js';
import type { ServiceLogs } from './service-logs.js';
import { failTo } from './unit-recovery.js';

/** Prints the first file below the paths in the arguments that has changed since the container was created. */
const findDataScript = `find "$@" -type f -cnewer ${composeDiskMarker} -print -quit`;

export class ComposeStates {
  readonly #cluster: HostCluster;
  readonly #layout: ServiceLayout;
  readonly #logs: ServiceLogs;
  readonly #jobs = new Set<string>();
  /** The jobs that had completed before the first fault. Undefined until that fault. */
  #earlyJobs: readonly string[] | undefined;
  readonly #dataNodes = new Set<string>();
  /** The query in progress. It runs a command on every node, so concurrent callers share it. */
  #query: Promise<readonly NodeStatus[]> | undefined;

  constructor(cluster: HostCluster, layout: ServiceLayout, logs: ServiceLogs) {
    this.#logs = logs;
    this.#cluster = cluster;
    this.#layout = layout;
  }

  getContainer(node: string): ComposeContainer {
    const container = this.#cluster.plan.nodes.find(({ name }) => name === node)?.compose;
    if (container === undefined) throw new ClusterError('E_FAILED', `${node} has no container`);
    return container;
  }

  /** Returns the state of each container's unit by its node. A node that is down has none. */
  async inspect(): Promise<ReadonlyMap<string, UserUnit>> {
    this.#query ??= this.#cluster
      .status({ units: true, fresh: true })
      .then(({ nodes }) => nodes, failTo('inspect the containers'))
      .finally(() => (this.#query = undefined));
    const statuses = await this.#query;
    return new Map(
      this.#layout.services.flatMap(({ unit, nodes }) =>
        nodes.flatMap((node) => {
          const { userUnits = [] } = statuses.find(({ name }) => name === node) ?? {};
          return userUnits.flatMap((state) =>
            state.name === unit ? [[node, state] as const] : [],
          );
        }),
      ),
    );
  }

  /** The jobs that were seen to complete after the first fault. */
  get lateJobs(): readonly string[] {
    return [...this.#jobs].filter((node) => this.#earlyJobs?.includes(node) === false);
  }

  isJob(node: string): boolean {
    return this.#jobs.has(node);
  }

  /** Call this before each fault. */
  async expectFault(): Promise<void> {
    this.#earlyJobs ??= await this.listJobs();
  }

  /** A replica that has completed beside a running one of the same service is not a job. */
  async listJobs(): Promise<readonly string[]> {
    const states = await this.inspect();
    for (const nodes of listFamilies(this.#layout.services).map(listNodes)) {
      if (!nodes.every((node) => states.get(node)?.state === 'completed')) continue;
      if ((await Promise.all(nodes.map((node) => this.isFaultExit(node)))).includes(true)) continue;
      for (const node of nodes) this.#jobs.add(node);
    }
    return [...this.#jobs];
  }

  /** Whether the log of a container that has exited with 0 shows that a fault has caused that. */
  async isFaultExit(node: string): Promise<boolean> {
    if (this.#earlyJobs === undefined || this.#jobs.has(node)) return false;
    return this.#logs.endsWithConnectionError(node, this.getContainer(node).unit);
  }

  async listDataNodes(): Promise<readonly string[]> {
    const { diskTargets } = this.#layout;
    const searches = diskTargets.map(async (node) => {
      const paths = Object.values(this.getContainer(node).diskPaths);
      if (paths.length === 0 || this.#dataNodes.has(node)) return;
      const command = ['sh', '-c', findDataScript, 'sh', ...paths];
      const { code, stdout } = await this.#cluster
        .exec(node, command)
        .catch(failTo(`look for data on ${node}`));
      // The search fails if a file disappears meanwhile, which also shows that the service writes.
      if (stdout !== '' || code !== 0) this.#dataNodes.add(node);
    });
    await Promise.all(searches);
    return diskTargets.filter((node) => this.#dataNodes.has(node));
  }
}
