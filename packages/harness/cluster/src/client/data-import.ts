// Imports existing etcd data into a new cluster (`--from`). The data is read before anything is
// created, so invalid input leaves nothing behind. It is then copied into the cluster's directory,
// so that all members start from the same copy.
import { chmodSync, cpSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ClusterError, errorMessage, silentLogger, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { ImportedData, EtcdDataErrorCode } from '@corral/kv-raft/data';
import { capabilitiesOf } from '../model/runtime/capabilities.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import { planToSpec, formatUpCommand } from '../model/planner/up-command.js';
import type { Progress } from '../model/planner/up-options.js';
import type { ClusterPlan, ClusterSpec, NodePlan } from '../model/plan/cluster-plan.js';
import { getPeerUrl } from '../model/store-settings/etcd-plan.js';
import { storeVariables } from '../model/store-settings/store-settings.js';
import { describeData, initialDataName, withInitialData } from '../model/plan/initial-data.js';

const remedies: Readonly<Record<EtcdDataErrorCode, readonly Remedy[]>> = {
  E_ETCD_MISSING: ["use a snapshot (etcdctl snapshot save FILE), or etcd's --data-dir directory"],
  E_ETCD_ACCESS: ['make a copy that your user can read, and use the copy'],
  E_ETCD_DAMAGED: [
    'use the data directory of another member, or a snapshot: etcdctl snapshot save FILE',
  ],
  E_ETCD_VERSION: ['use a snapshot: etcdctl snapshot save FILE'],
  E_ETCD_RUNNING: ['use a snapshot of the running etcd: etcdctl snapshot save FILE'],
  E_ETCD_MEMBERS: [],
  E_ETCD_CHANGED: [],
  E_ETCD_PLACE: [],
};

export class DataImport {
  readonly #path: string;
  readonly #data: ImportedData;

  private constructor(path: string, data: ImportedData) {
    this.#path = path;
    this.#data = data;
  }

  /**
   * Reads the etcd data at `from`. Returns undefined if the spec has no `from`. Throws ClusterError E_CONFIG
   * if the data cannot be imported.
   */
  static async read(
    { from, store }: Pick<ClusterSpec, 'from' | 'store'>,
    onProgress: (progress: Progress) => void = () => undefined,
  ): Promise<DataImport | undefined> {
    if (from === undefined) return undefined;
    const startedAt = systemClock.now();
    onProgress({ kind: 'step', name: 'data', state: 'started' });
    const { EtcdDataError, importData } = await import('@corral/kv-raft/data');
    const dependencies = { clock: systemClock, logger: silentLogger, pid: process.pid };
    const data = await importData(from, dependencies).catch((error: unknown) => {
      if (!(error instanceof EtcdDataError)) throw error;
      const { found: candidates } = error.details;
      const suggestions = Array.isArray(candidates)
        ? candidates.map((candidate): Remedy => `--from ${String(candidate)}`)
        : [];
      throw new ClusterError('E_CONFIG', `--from: ${error.message}`, {
        cause: error,
        remedies: suggestions.length > 0 ? suggestions.slice(0, 3) : remedies[error.code],
      });
    });
    const ms = Math.round(systemClock.now() - startedAt);
    const { v2, ...summaryWithoutV2 } = data.facts;
    const dropsV2Data = store === 'etcd' && v2 !== undefined;
    const importedSummary = dropsV2Data ? summaryWithoutV2 : data.facts;
    onProgress({
      kind: 'step',
      name: 'data',
      state: 'done',
      ms,
      text: describeData(importedSummary),
    });
    if (dropsV2Data) {
      const text =
        `--from: skipping the v2 API data (keys: ${v2.keys}), because ` +
        'a real etcd can only be started from v3 data';
      onProgress({ kind: 'warning', text });
    }
    return new DataImport(resolve(from), { ...data, facts: importedSummary });
  }

  /**
   * Returns `plan`, changed so that the cluster boots from the copy that `copyTo` writes. Throws
   * ClusterError E_CONFIG.
   */
  plan(plan: ClusterPlan, state: ClusterState): ClusterPlan {
    const data = { path: this.#path, ...this.#data.facts };
    if (plan.etcd !== undefined) rejectSeparateWalDir(plan);
    return withInitialData(plan, data, join(state.dir, initialDataName));
  }

  /** Copies the data into the cluster's directory. Throws ClusterError E_FAILED. */
  async copyTo(state: ClusterState): Promise<void> {
    const dir = join(state.dir, initialDataName);
    const plan = state.readPlan();
    try {
      if (plan.etcd === undefined) await this.#data.writeTo(dir);
      else await this.#writeEtcdDataDirs(dir, plan);
      // Make the copy world-readable, because a member in a container runs as another user. The
      // enclosing `clusters` directory still keeps other users of the host out.
      for (const path of [dir, ...listDescendants(dir)]) chmodSync(path, 0o755);
      seedEtcdDataDirs(state);
    } catch (error) {
      const message = `cannot copy the data into ${dir}: ${errorMessage(error)}`;
      throw new ClusterError('E_FAILED', message, { cause: error });
    }
  }

  async #writeEtcdDataDirs(dir: string, { nodes, token }: ClusterPlan): Promise<void> {
    const central = nodes.filter(({ role }) => role === 'central');
    const members = central.map((node) => ({ name: node.name, peerUrls: [getPeerUrl(node)] }));
    for (const { name: memberName } of central) {
      await this.#data.writeForEtcd(join(dir, memberName), { own: memberName, members, token });
    }
  }
}

/**
 * Copies the imported data into each member's data directory before its first start. Does nothing
 * unless the members are real etcd servers that run as processes.
 */
export function seedEtcdDataDirs(state: ClusterState): void {
  const plan = state.readPlan();
  const { etcd, data, nodes } = plan;
  if (data === undefined || etcd === undefined || !capabilitiesOf(plan).hasRootOnHost) return;
  for (const node of nodes.filter(({ role }) => role === 'central')) {
    const from = join(state.dir, initialDataName, node.name);
    cpSync(from, join(state.nodeRoot(node.name), findDataDir(node)), { recursive: true });
  }
}

/**
 * Throws ClusterError E_CONFIG if members were added or removed after the first boot. Such a
 * cluster cannot be reset to its initial data: the original members would bootstrap a new cluster,
 * while an added one would try to join the old one.
 */
export function requireOriginalMembers(plan: ClusterPlan): void {
  const { name, size, nodes } = plan;
  const central = nodes.filter(({ role }) => role === 'central');
  const areOriginal = central.every(
    ({ environment }) => environment['ETCD_INITIAL_CLUSTER_STATE'] !== 'existing',
  );
  if (areOriginal && central.length === size) return;
  throw new ClusterError(
    'E_CONFIG',
    `cannot reset "${name}" to its initial data: members were added or removed after it booted`,
    { remedies: [formatUpCommand(planToSpec(plan), '--recreate')] },
  );
}

function findDataDir(node: NodePlan): string {
  return storeVariables(node)?.get('ETCD_DATA_DIR') ?? '/var/lib/etcd2';
}

function rejectSeparateWalDir({ nodes }: ClusterPlan): void {
  const nodeWithWalDir = nodes.find((node) => storeVariables(node)?.has('ETCD_WAL_DIR'));
  if (nodeWithWalDir === undefined) return;
  const text =
    `--from is not supported with wal-dir: etcd on ${nodeWithWalDir.name} ` +
    'keeps its write-ahead log in a separate directory';
  throw new ClusterError('E_CONFIG', text, { remedies: ['remove the wal-dir setting'] });
}

function listDescendants(dir: string): readonly string[] {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => join(dir, name));
}
