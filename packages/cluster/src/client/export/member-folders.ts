// Makes the members' data directories readable on the host, by locating them or copying them out of
// containers.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, errorMessage } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { NodeAccess } from '../../nodes/access/access.js';
import { copyFiles } from '../../nodes/access/copy.js';
import { openAccess } from '../../nodes/choose.js';
import { keptOutput } from '../../nodes/access/run-here.js';
import { filesBelow } from '../../nodes/access/tar-here.js';
import type { ClusterState } from '../../model/home/state.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus } from '../../model/status/status.js';
import { storeVariables } from '../../model/store-settings/store-settings.js';

export type DataSource = {
  readonly state: ClusterState;
  readonly plan: ClusterPlan;
  readonly nodes: readonly NodeStatus[];
  /** Specifies how to reach the Docker daemon of container nodes. */
  readonly environment: Environment;
  readonly signal?: AbortSignal | undefined;
};

export type Folders = { readonly dataDir: string; readonly walDir: string | undefined };

/**
 * Returns the directories of all members that can be read. At least a majority is required, because
 * only a majority is certain to contain every acknowledged write.
 */
export async function memberFolders(
  { state, plan, nodes, environment, signal }: DataSource,
  work: string,
): Promise<readonly [Folders, ...Folders[]]> {
  const members = plan.nodes.filter(({ role }) => role === 'central');
  const found: Folders[] = [];
  const problems: string[] = [];
  for (const member of members) {
    signal?.throwIfAborted();
    const told = storeVariables(member);
    const inside = {
      dataDir: told?.get('ETCD_DATA_DIR') ?? '/var/lib/etcd2',
      walDir: told?.get('ETCD_WAL_DIR'),
    };
    const node = nodes.find(({ name }) => name === member.name);
    try {
      if (plan.runtime === 'process') {
        found.push(below(node?.root ?? state.nodeRoot(member.name), inside));
      } else if (node !== undefined) {
        const access = openAccess({ state, plan, node, environment });
        found.push(await copyOut(access, node, inside, join(work, member.name)));
      }
    } catch (error) {
      problems.push(`${member.name}: ${errorMessage(error)}`);
    }
  }
  const [first, ...others] = found;
  const needed = Math.floor(members.length / 2) + 1;
  if (first !== undefined && found.length >= needed) return [first, ...others];
  throw new ClusterError(
    'E_FAILED',
    `the export needs the data of ${needed} members, but only ` +
      `${found.length} can be read (${problems.join('; ')})`,
  );
}

function below(root: string, { dataDir, walDir }: Folders): Folders {
  const place = (path: string): string => resolveInRoot(root, path);
  const found = {
    dataDir: place(dataDir),
    walDir: walDir === undefined ? undefined : place(walDir),
  };
  if (!existsSync(join(found.dataDir, 'member'))) throw new Error(`no member data in ${dataDir}`);
  return found;
}

/**
 * Copies a member's data out of its container. A running member's files change while they are read,
 * so `etcd2 backup` first makes a consistent copy on the node.
 */
async function copyOut(
  access: NodeAccess,
  { state }: NodeStatus,
  { dataDir, walDir }: Folders,
  to: string,
): Promise<Folders> {
  const here = { side: filesBelow('/', ''), path: to };
  if (state !== 'running') {
    await copyFiles({ side: access.files, path: dataDir }, here);
    if (walDir === undefined) return { dataDir: to, walDir };
    const log = `${to}-log`;
    await copyFiles({ side: access.files, path: walDir }, { ...here, path: log });
    return { dataDir: to, walDir: log };
  }
  const copy = '/var/tmp/corral-backup';
  await run(access, ['rm', '-rf', copy]);
  const log = walDir === undefined ? [] : ['--wal-dir', walDir];
  await run(access, ['etcd2', 'backup', '--data-dir', dataDir, ...log, '--backup-dir', copy]);
  try {
    await copyFiles({ side: access.files, path: copy }, here);
  } finally {
    await run(access, ['rm', '-rf', copy]);
  }
  return { dataDir: to, walDir: undefined };
}

async function run(access: NodeAccess, words: readonly string[]): Promise<void> {
  const output = keptOutput();
  const code = await access.run(words, output.ends);
  if (code !== 0) throw new Error(`${words.join(' ')} exited with ${code}: ${output.text()}`);
}
