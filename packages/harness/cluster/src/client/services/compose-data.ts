// Observes the data of a Compose project during a check: which containers have written some, which lose power
// together, and whether their disks have room.
import { addSharingNodes } from '../../model/plan/compose-data.js';
import { composeDiskMarker, composeLayerDir } from '../../model/plan/compose-plan.js';
import { findFullDiskScript, toFullDiskError } from '../../model/status/compose-room.js';
import type { HostCluster } from './service-cluster.js';
import { failTo } from './service-recovery.js';

/** Matches the files in a container's own layer that hold no data. They get no power loss of their own. */
const transientFilePattern = String.raw`^/(etc|run|var/(run|cache|log))/|/(hsperfdata_[^/]*|\.cache)/|\.(pid|lock|pyc|so|cookie)$|/docker-init$`;
/**
 * Prints a file that was written since the container was created, in its own layer or below the paths in the arguments.
 * A search fails if a file disappears meanwhile, which also shows that the container writes.
 */
const findDataScript = String.raw`changed="-type f -cnewer ${composeDiskMarker}"
[ ! -d ${composeLayerDir} ] || find ${composeLayerDir}/diff $changed -printf '/%P\n' 2>&1 | grep -vE -m 1 '${transientFilePattern}'
[ $# = 0 ] || find "$@" $changed -print -quit 2>&1`;

export class ComposeData {
  readonly #cluster: Pick<HostCluster, 'plan' | 'exec'>;
  readonly #dataNodes = new Set<string>();

  constructor(cluster: Pick<HostCluster, 'plan' | 'exec'>) {
    this.#cluster = cluster;
  }

  /** Returns those of `nodes` whose container has data that a power loss reaches. */
  async listDataNodes(nodes: readonly string[]): Promise<readonly string[]> {
    const searches = this.#cluster.plan.nodes.map(async ({ name, compose }) => {
      if (compose === undefined || !nodes.includes(name) || this.#dataNodes.has(name)) return;
      const { diskPaths, sharedPaths = [], sharedDiskPaths = {} } = compose;
      const writable = sharedPaths.flatMap((target) => sharedDiskPaths[target] ?? []);
      const files = await Promise.all([
        this.#run(name, ['sh', '-c', findDataScript, 'sh', ...Object.values(diskPaths)]),
        writable.length === 0 ? [] : this.#listWritten(name, writable),
      ]);
      // No disk has the shared volumes of an older cluster. Their power loss is planned, so that it reports its miss.
      if (files.flat().length > 0 || writable.length < sharedPaths.length)
        this.#dataNodes.add(name);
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
