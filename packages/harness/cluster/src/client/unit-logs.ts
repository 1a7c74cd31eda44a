// Merges the logs of one unit on several nodes into a single stream, ordered by time.
import { toNodeNames } from '@corral/check';
import type { NodeRef } from '@corral/check';
import type { Cluster } from './cluster.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import type { Environment } from '../model/runtime/provider.js';
import { storeUnit } from '../model/store-settings/store-unit.js';
import type { TailOptions, LogSource, NodeAccess } from '../nodes/access/access.js';
import { readAllLines, mergeByTime, mergeUntilBatchEnds } from '../nodes/access/log-lines.js';
import type { LogLine } from '../nodes/access/log-lines.js';
import { discoveryName } from '../model/installation/components.js';
import { openDiscoveryLog } from './discovery-log.js';

export type UnitLogsOptions = {
  /**
   * A unit name such as `etcd2` or `etcd2.service`. `etcd` is an alias for etcd2, unless a unit
   * named etcd has run on the node. Defaults to each node's Compose service, or else to etcd2.
   */
  readonly unit?: string | undefined;
  /** The nodes whose logs are read. Defaults to all nodes, including those that are added later. */
  readonly nodes?: readonly NodeRef[] | undefined;
  /** An ISO 8601 time. Older lines may be omitted. */
  readonly since?: string | undefined;
  /** Lets the first read skip all but the last lines of each node's log, like `tail`. */
  readonly last?: TailOptions | undefined;
  /** Whether the caller will call `more` again to follow the logs. */
  readonly follow: boolean;
  readonly environment: Environment;
};

type ClusterWithLogs = Pick<Cluster, 'status' | 'access'> &
  Partial<Pick<Cluster, 'folder'>> & {
    readonly plan: Pick<ClusterPlan, 'nodes'>;
  };

type OpenLog = {
  readonly source: LogSource;
  /** Lines that were read, but are held back because other nodes may still have older ones. */
  buffered: readonly LogLine[];
  /** Whether the source had no more lines. It is not read again until all other sources are drained too. */
  isDrained: boolean;
};

export class UnitLogs {
  readonly #cluster: ClusterWithLogs;
  readonly #options: UnitLogsOptions;
  readonly #accesses = new Map<string, NodeAccess>();
  readonly #logs = new Map<string, OpenLog>();
  readonly #serviceUnits = new Map<string, string>();
  #hasOpened = false;

  constructor(cluster: ClusterWithLogs, options: UnitLogsOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  get accesses(): readonly NodeAccess[] {
    return [...this.#accesses.values()];
  }

  /** Whether the unit has, or had, a log on at least one node. */
  get seen(): boolean {
    return this.#logs.values().some(({ source }) => source.seen);
  }

  /**
   * Returns the next batch of lines, which is limited in size to bound memory. An empty batch means
   * that all current lines have been read.
   */
  async next(): Promise<readonly LogLine[]> {
    await this.#open();
    const logs = [...this.#logs.values()];
    const batches = await Promise.all(
      logs.map(async ({ source, buffered, isDrained }) =>
        buffered.length > 0 || isDrained ? buffered : source.next(),
      ),
    );
    const { merged, consumed } = mergeUntilBatchEnds(batches);
    for (const [i, log] of logs.entries()) {
      const batch = batches[i] ?? [];
      log.buffered = batch.slice(consumed[i]);
      log.isDrained = batch.length === 0 && merged.length > 0;
    }
    return merged;
  }

  /** Returns all lines since the last call, without a size limit. */
  more(): Promise<readonly LogLine[]> {
    return readAllLines(this);
  }

  /** Returns the trailing lines that have no newline yet. */
  remainder(): readonly LogLine[] {
    return mergeByTime([...this.#logs.values()].map(({ source }) => source.remainder()));
  }

  close(): void {
    for (const { source } of this.#logs.values()) source.close();
  }

  #listDefaultNodes(): ClusterPlan['nodes'] {
    const { nodes } = this.#cluster.plan;
    const serviceNodes = nodes.filter(({ compose }) => compose !== undefined);
    return this.#options.unit === undefined && serviceNodes.length > 0 ? serviceNodes : nodes;
  }

  async #open(): Promise<void> {
    const { since, follow, environment } = this.#options;
    const names = toNodeNames(this.#options.nodes ?? this.#listDefaultNodes());
    const { folder } = this.#cluster;
    if (names.includes(discoveryName) && folder !== undefined && !this.#logs.has(discoveryName)) {
      const source = openDiscoveryLog(folder, this.#options);
      this.#logs.set(discoveryName, { source, buffered: [], isDrained: false });
    }
    if (names.some((name) => !this.#accesses.has(name) && name !== discoveryName)) {
      const { nodes } = await this.#cluster.status({ units: false });
      for (const node of nodes.filter(({ name }) => names.includes(name))) {
        if (this.#accesses.has(node.name)) continue;
        if (node.service !== undefined) this.#serviceUnits.set(node.name, node.service.unit);
        this.#accesses.set(node.name, this.#cluster.access(node, environment));
      }
    }
    // `last` applies only to the first call. A log that is opened later is new, and is read in full.
    const last = this.#hasOpened ? undefined : this.#options.last;
    this.#hasOpened = true;
    for (const [name, access] of this.#accesses) {
      const { unit = this.#serviceUnits.get(name) ?? storeUnit } = this.#options;
      // The name `etcd` can mean etcd.service or etcd2.service, depending on which one runs. Keep
      // reopening the log until one of them has logged something.
      const source = this.#logs.get(name)?.source;
      if (source !== undefined && (source.seen || !/^etcd(\.service)?$/.test(unit))) continue;
      source?.close();
      const query = { unit: await resolveUnitName(access, unit), since, last, follow };
      this.#logs.set(name, { source: access.log(query), buffered: [], isDrained: false });
    }
  }
}

async function resolveUnitName(access: NodeAccess, name: string): Promise<string> {
  const unit = name.includes('.') ? name : `${name}.service`;
  if (unit !== 'etcd.service') return unit;
  return (await access.loggedUnits()).includes(unit) ? unit : storeUnit;
}
