// The data of a cluster of real etcds: a snapshot of the v3 API, for which its leader is asked, and the keys of the
// v2 API from the leader's files, since that API has no snapshots.
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Omission } from '@corral/export';
import { ClusterError, errorMessage } from '@corral/kit';
import { keptOutput, runHere } from '../../nodes/access/run-here.js';
import { machineEnvironment } from '../../model/programs/installation.js';
import type { DataSource } from './member-folders.js';

/** `copyV2` backs up the keys of the v2 API into `to`. Gives what stays behind. Throws ClusterError E_FAILED. */
export async function saveEtcd(
  source: DataSource,
  to: string,
  copyV2: (source: DataSource) => Promise<void>,
): Promise<readonly Omission[]> {
  const { plan, nodes, environment } = source;
  const leader = nodes.find(({ state, raft }) => state === 'running' && raft?.role === 'leader');
  if (leader === undefined) {
    const message = `"${plan.name}" has no leader: data can only be exported from a real etcd while it is running`;
    throw new ClusterError('E_FAILED', message, { remedies: [`corral start ${plan.name}`] });
  }
  const alone = { ...plan, nodes: plan.nodes.filter(({ name }) => name === leader.name) };
  const lost = await copyV2({ ...source, plan: alone }).then(
    () => [],
    (error: unknown) => [{ what: 'keys of the v2 API', why: errorMessage(error) }],
  );
  if (!existsSync(to)) mkdirSync(to, { mode: 0o700 });
  const [url = ''] = leader.clientUrls;
  const output = keptOutput();
  const code = await runHere(
    ['etcdctl', 'snapshot', 'save', join(to, 'snapshot.db')],
    output.ends,
    {
      cwd: '.',
      env: machineEnvironment({ ...environment, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: url }),
      where: 'on this machine',
    },
  );
  if (code === 0) return lost;
  throw new ClusterError('E_FAILED', `cannot get a snapshot from ${leader.name}: ${output.text()}`);
}
