// Observes the data of a Compose project during a check: which containers have written some, which lose power
// together, and whether their disks have room.
import { addSharingNodes } from '../../model/plan/compose-data.js';
import { composeDiskMarker } from '../../model/plan/compose-plan.js';
import { findFullDiskScript, toFullDiskError } from '../../model/status/compose-room.js';
import type { HostCluster } from './service-cluster.js';
import { failTo } from './service-recovery.js';

/**
 * Prints a file below the paths in the arguments that was written since the container was created. A search fails if a
 * file disappears meanwhile, which also shows that the container writes.
 */
const findDataScript = `find "$@" -type f -cnewer ${composeDiskMarker} -print -quit 2>&1`;

export class ComposeData {
  readonly #cluster: Pick<HostCluster, 'plan' | 'exec'>;
  readonly #dataNodes = new Set<string>();

  constructor(cluster: Pick<HostCluster, 'plan' | 'exec'>) {
    this.#cluster = cluster;
  }

  /** Returns those of `nodes` whose container has written to a volume. */
  async listDataNodes(nodes: readonly string[]): Promise<readonly string[]> {
    const searches = this.#cluster.plan.nodes.map(async ({ name, compose }) => {
      if (compose === undefined || !nodes.includes(name) || this.#dataNodes.has(name)) return;
      const { diskPaths, sharedPaths = [], sharedDiskPaths = {} } = compose;
      const own = Object.values(diskPaths);
      const writable = sharedPaths.flatMap((target) => sharedDiskPaths[target] ?? []);
      const files = await Promise.all([
        own.length === 0 ? [] : this.#run(name, ['sh', '-c', findDataScript, 'sh', ...own]),
        writable.length === 0 ? [] : this.#listWritten(name, writable),
      ]);
      if (files.flat().length > 0) this.#dataNodes.add(name);
    });
    await Promise.all(searches);
    return nodes.filter((node) => this.#dataNodes.has(node));
  }

  /** Returns the sets of several nodes that a power loss of one of them would now take down. They may overlap. */
  async listPowerSets(): Promise<readonly (readonly string[])[]> {
    const { nodes } = this.#cluster.plan;
    const sets = await Promise.all(
      nodes.map(({ name }) =>
        addSharingNodes([name], nodes, (node, paths) => this.#listWritten(node, paths)),
      ),
    );
    const unique = new Map(sets.map((set) => [set.toSorted().join(), set.toSorted()]));
    return [...unique.values()].filter((set) => set.length > 1);
  }

  /** Throws ClusterError E_DISK_LOW if a container may have failed only because Corral's disk has no room. */
  async requireRoom(): Promise<void> {
    const nodes = this.#cluster.plan.nodes.filter(({ compose }) => compose !== undefined);
    const queries = nodes.map(async ({ name }) => {
      // A node that is down cannot tell.
      const [output] = await this.#run(name, ['sh', '-c', findFullDiskScript]).catch(() => []);
      return toFullDiskError(name, output) ?? [];
    });
    const [error] = (await Promise.all(queries)).flat();
    if (error !== undefined) throw error;
  }

  #listWritten(node: string, paths: readonly string[]): Promise<readonly string[]> {
    return this.#run(node, ['/usr/lib/corral/disks', 'written', ...paths]);
  }

  async #run(node: string, command: readonly string[]): Promise<readonly string[]> {
    const { stdout } = await this.#cluster
      .exec(node, command)
      .catch(failTo(`look for data on ${node}`));
    return stdout.split('\n').filter((line) => line !== '');
  }
}
