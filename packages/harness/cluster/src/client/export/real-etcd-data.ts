// Exports the data of a real etcd cluster. The v3 data is a snapshot from the leader. The v2 API
// has no snapshots, so its keys are read from the leader's files.
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Omission } from '@corral/export';
import { ClusterError, errorMessage } from '@corral/kit';
import { captureOutput, runWithStdio } from '../../nodes/access/run-on-host.js';
import { hostEnvironment } from '../../model/installation/installation.js';
import type { DataSource } from './member-dirs.js';

/**
 * Saves the data into `to`, and returns what could not be saved. `copyV2` backs up the v2 keys into
 * the same directory. Throws ClusterError E_FAILED.
 */
export async function saveRealEtcdData(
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
  const leaderOnlyPlan = { ...plan, nodes: plan.nodes.filter(({ name }) => name === leader.name) };
  const omissions = await copyV2({ ...source, plan: leaderOnlyPlan }).then(
    () => [],
    (error: unknown) => [{ what: 'keys of the v2 API', why: errorMessage(error) }],
  );
  if (!existsSync(to)) mkdirSync(to, { mode: 0o700 });
  const [url = ''] = leader.clientUrls;
  const output = captureOutput();
  const code = await runWithStdio(
    ['etcdctl', 'snapshot', 'save', join(to, 'snapshot.db')],
    output.stdio,
    {
      cwd: '.',
      env: hostEnvironment({ ...environment, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: url }),
      where: 'on this machine',
    },
  );
  if (code === 0) return omissions;
  throw new ClusterError('E_FAILED', `cannot get a snapshot from ${leader.name}: ${output.text()}`);
}
