// Makes the members' data directories readable on the host, by locating them or copying them out of
// containers.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, errorMessage } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import { capabilitiesOf } from '../../model/runtime/capabilities.js';
import type { NodeAccess } from '../../nodes/access/access.js';
import { copyFiles } from '../../nodes/access/copy.js';
import { openAccess } from '../../nodes/choose-runtime.js';
import { captureOutput } from '../../nodes/access/run-on-host.js';
import { createFileAccess } from '../../nodes/access/host-files.js';
import type { ClusterState } from '../../model/state/cluster-state.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus } from '../../model/status/status.js';
import { isCentral } from '../../model/status/status.js';
import { currentDataDirs } from '../../model/store-settings/observed-store.js';
import { withoutRemovedNodes } from '../../model/status/membership.js';
import { readMembership } from '../../model/status/membership-file.js';

export type DataSource = {
  readonly state: ClusterState;
  readonly plan: ClusterPlan;
  readonly nodes: readonly NodeStatus[];
  /** The environment variables for connecting to the Docker daemon of container nodes. */
  readonly environment: Environment;
  readonly signal?: AbortSignal | undefined;
};

type MemberDirs = { readonly dataDir: string; readonly walDir: string | undefined };

/**
 * Returns the members' data directories as paths on the host. Data in containers is copied into `workDir`.
 * Throws unless a majority of the members can be read, because a minority might lack an acknowledged write.
 */
export async function collectMemberDirs(
  source: DataSource,
  workDir: string,
): Promise<readonly [MemberDirs, ...MemberDirs[]]> {
  const { state, plan, nodes, environment, signal } = source;
  const members = listMembers(source);
  const readable: MemberDirs[] = [];
  const problems: string[] = [];
  for (const member of members) {
    signal?.throwIfAborted();
    const nodeDirs = currentDataDirs(member);
    const node = nodes.find(({ name }) => name === member.name);
    try {
      if (capabilitiesOf(plan).hasRootOnHost) {
        readable.push(resolveMemberDirs(node?.root ?? state.nodeRoot(member.name), nodeDirs));
      } else if (node !== undefined) {
        const access = openAccess({ state, plan, node, environment });
        readable.push(await copyOut(access, node, nodeDirs, join(workDir, member.name)));
      }
    } catch (error) {
      problems.push(`${member.name}: ${errorMessage(error)}`);
    }
  }
  const [first, ...others] = readable;
  const needed = countMajority(source);
  if (first !== undefined && readable.length >= needed) return [first, ...others];
  throw new ClusterError(
    'E_FAILED',
    `the export needs the data of ${needed} members, but only ` +
      `${readable.length} can be read (${problems.join('; ')})`,
  );
}

export function countMajority(source: DataSource): number {
  return Math.floor(listMembers(source).length / 2) + 1;
}

/**
 * Lists the current members. Removed nodes are omitted, because their data is stale or belongs to another
 * cluster.
 */
function listMembers({ plan, state }: DataSource): readonly NodePlan[] {
  return withoutRemovedNodes(plan, readMembership(state.membershipFile)).nodes.filter(isCentral);
}

function resolveMemberDirs(root: string, { dataDir, walDir }: MemberDirs): MemberDirs {
  const toHostPath = (path: string): string => resolveInRoot(root, path);
  const dirs = {
    dataDir: toHostPath(dataDir),
    walDir: walDir === undefined ? undefined : toHostPath(walDir),
  };
  if (!existsSync(join(dirs.dataDir, 'member'))) throw new Error(`no member data in ${dataDir}`);
  return dirs;
}

/**
 * Copies a member's data from its container to the host path `to`. A running member's files change while they
 * are read, so `etcd2 backup` first makes a consistent copy on the node.
 */
async function copyOut(
  access: NodeAccess,
  { state }: NodeStatus,
  { dataDir, walDir }: MemberDirs,
  to: string,
): Promise<MemberDirs> {
  const destination = { side: createFileAccess('/', ''), path: to };
  if (state !== 'running') {
    await copyFiles({ side: access.files, path: dataDir }, destination);
    if (walDir === undefined) return { dataDir: to, walDir };
    const walCopy = `${to}-log`;
    await copyFiles({ side: access.files, path: walDir }, { ...destination, path: walCopy });
    return { dataDir: to, walDir: walCopy };
  }
  const backupDir = '/var/tmp/corral-backup';
  await run(access, ['rm', '-rf', backupDir]);
  const walArgs = walDir === undefined ? [] : ['--wal-dir', walDir];
  await run(access, [
    'etcd2',
    'backup',
    '--data-dir',
    dataDir,
    ...walArgs,
    '--backup-dir',
    backupDir,
  ]);
  try {
    await copyFiles({ side: access.files, path: backupDir }, destination);
  } finally {
    await run(access, ['rm', '-rf', backupDir]);
  }
  return { dataDir: to, walDir: undefined };
}

async function run(access: NodeAccess, args: readonly string[]): Promise<void> {
  const output = captureOutput();
  const code = await access.run(args, output.stdio);
  if (code !== 0) throw new Error(`${args.join(' ')} exited with ${code}: ${output.text()}`);
}
