// Members can be added and removed with etcdctl, behind Corral's back. Its commands must follow
// the member list, with Corral's etcd and with a real one.
import { rmSync } from 'node:fs';
import type { ClusterStatus } from '@corral/cluster';
import { Cluster } from '@corral/cluster';
import { findTool } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const hasEtcd = findTool('etcd', process.env, []) !== undefined;
if (!hasEtcd) reportNotTested('membership changes of a real etcd: etcd is not on PATH');

async function boot(store: string) {
  const home = createTempHome(onTestFinished);
  const name = `members-${process.pid}`;
  const corral = (line: string) =>
    runInProcess(line.split(' '), { home, environment: { CORRAL_NAME: name } });
  onTestFinished(async () => {
    await corral('down');
  });
  expect(await corral(`up --workers 0 --store ${store}`)).toMatchObject({ code: 0 });
  const cluster = Cluster.attach(home, name);
  const status = (): Promise<ClusterStatus> => cluster.status();
  await cluster.waitFor.healthy({ within: '60s' });
  /**
   * etcd rejects membership changes until the members have been connected for 5 s. The v2 API of a
   * real etcd gives no reason.
   */
  const changeMembers = async (args: string): Promise<void> => {
    const change = async () => (await corral(`etcdctl member ${args}`)).stderr;
    await expect
      .poll(change, { interval: 1_000 })
      .not.toMatch(/unhealthy|not enough started|Internal Server Error/);
  };
  const removeMember = async (target: string): Promise<string> => {
    const node = await cluster.resolve(target);
    await changeMembers(`remove ${node.memberId}`);
    return node.name;
  };
  return { corral, cluster, status, changeMembers, removeMember };
}

describe.each(hasEtcd ? ['corral', 'etcd'] : ['corral'])('with --store %s', (store) => {
  it('stops counting a removed member, also after a restart with or without a saved member list', async () => {
    const { corral, cluster, status, removeMember } = await boot(store);

    const removed = await removeMember('follower');

    await expect.poll(status).toMatchObject({ state: 'healthy', tolerates: 0 });
    expect(await cluster.resolve(removed)).toMatchObject({ removed: true, raft: null });
    await expect
      .poll(async () => (await corral('status')).stdout)
      .toMatch(/^HEALTHY {2}2 of 2 central nodes · one failure loses quorum/);
    const { stdout: text } = await corral('status');
    expect(text).toContain(`fix: corral node rm ${removed}`);
    expect(text).toMatch(new RegExp(`^${removed} +- +removed `, 'm'));
    expect(text).not.toMatch(/missing|failed/);
    expect(await cluster.endpoints()).toHaveLength(2);
    expect((await corral('env')).stdout).toMatch(/ETCDCTL_ENDPOINTS=[^,\n]+,[^,\n]+\n/);
    await cluster.waitFor.converged({ within: '60s' });

    await corral('stop');
    expect(await cluster.resolve(removed)).toMatchObject({ removed: true });
    for (const command of [
      'fault kill leader',
      'fault partition n1 n2',
      'node restart n1',
      'node inspect leader',
    ]) {
      const { code, stderr } = await corral(command);
      expect(code).not.toBe(0);
      expect(stderr).toContain(`"${cluster.name}" is stopped`);
      expect(stderr).toContain(`corral start ${cluster.name}`);
    }
    expect(await corral('start')).toMatchObject({ code: 0 });

    await corral('stop');
    // Earlier versions did not save the list.
    rmSync(`${cluster.folder}/members.json`);
    const started = await corral('start');
    expect(started.code, started.stderr).toBe(0);
    expect(await cluster.resolve(removed)).toMatchObject({ removed: true });
    await expect.poll(status).toMatchObject({ state: 'healthy', tolerates: 0 });

    expect(await corral('reset')).toMatchObject({ code: 0 });
    expect((await corral(`node start ${removed}`)).stderr).toContain(
      `${removed} was removed from the member list`,
    );

    expect(await corral(`node rm ${removed}`)).toMatchObject({ code: 0 });
    expect(await corral('node add --role central')).toMatchObject({ code: 0 });
    await expect.poll(status).toMatchObject({ state: 'healthy', tolerates: 1 });
  });

  it('heals the fault of a node that was removed while it was down', async () => {
    const { corral, cluster, status, changeMembers } = await boot(store);
    const { name, memberId } = await cluster.resolve('follower');
    await cluster.kill(name);
    await changeMembers(`remove ${memberId}`);

    expect(await corral('fault heal --all')).toMatchObject({ code: 0 });
    await expect.poll(status).toMatchObject({ state: 'healthy', tolerates: 0 });
  });

  it('counts an unstarted member as a missing voter, but not a learner', async () => {
    const { corral, cluster, status, changeMembers } = await boot(store);
    // The new members have the address of a node, but are not that node's member.
    const { address } = await cluster.resolve('n1');

    await changeMembers(`add a --learner --peer-urls=http://${address}:12380`);
    await expect
      .poll(status)
      .toMatchObject({ state: 'healthy', tolerates: 1, otherMembers: [{ learner: true }] });

    await changeMembers(`add b --peer-urls=http://${address}:22380`);
    await expect.poll(status).toMatchObject({ state: 'degraded', tolerates: 0 });
    expect((await corral('status')).stdout).toMatch(
      /was added, but has not started +fix: corral etcdctl.* member remove [0-9a-f]+/,
    );
    expect((await corral('wait ready --timeout 1s')).stderr).toContain('has not started');

    await cluster.kill('follower');
    // Only real etcd lets a member vote that has never connected.
    await expect.poll(status).toMatchObject({ state: store === 'etcd' ? 'no-quorum' : 'degraded' });
    if (store === 'etcd') return;
    expect(await corral('etcdctl put a b')).toMatchObject({ code: 0 });
    expect((await corral('status')).stdout).toMatch(/^DEGRADED +2 of 4 .* writes work/);
  });
});
