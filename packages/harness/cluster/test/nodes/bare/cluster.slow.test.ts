// Boots bare clusters, which work on every system.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { identifyProcess, isAlive, isRunning } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../../src/client/cluster.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { findEtcd } from '../../../src/nodes/host/real-etcd.js';

const spec = {
  name: 'bare',
  isBare: true,
  central: 3,
  workers: 0,
  cloudConfigs: {},
  ignoreUnknown: false,
};
const etcdSkipReason = await findEtcd(spec, process.env).then(() => undefined, String);
if (etcdSkipReason !== undefined)
  reportNotTested(`bare clusters of real etcd are not tested here: ${etcdSkipReason}`);
const stores = etcdSkipReason === undefined ? (['corral', 'etcd'] as const) : (['corral'] as const);
const pollOptions = { timeout: 40_000 };

async function boot(changes: Partial<ClusterSpec> = {}): Promise<Cluster> {
  const home = mkdtempSync(join(tmpdir(), 'corral-bare-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return Cluster.up({
    home,
    spec: { ...spec, ...changes },
    environment: process.env,
    isTemporary: true,
  });
}

it('elects another leader when the links of the leader are cut', async () => {
  await using cluster = await boot();
  const { name } = await cluster.waitFor.leader();

  await cluster.isolate(name);

  await expect
    .poll(async () => (await cluster.status()).leader ?? name, pollOptions)
    .not.toBe(name);
});

it('adds and removes the right member, and advertises only client proxies', async () => {
  await using cluster = await boot({ central: 2 });

  await cluster.addNode('central');
  await cluster.removeNode('n2');
  await cluster.waitFor.healthy();

  const endpoints = await cluster.endpoints();
  const response = await fetch(`${endpoints[0]}/v2/members`);
  const { members } = (await response.json()) as {
    members: { name: string; clientURLs: string[] }[];
  };
  expect(members.map(({ name }) => name).toSorted()).toEqual(['n1', 'n3']);
  expect(members.flatMap(({ clientURLs }) => clientURLs).toSorted()).toEqual(endpoints.toSorted());
});

it('restarts a member that has crashed, once its port is free again', async () => {
  await using cluster = await boot({ central: 1 });
  const { pid, clientUrls } = await cluster.resolve('n1');
  const { port } = new URL(clientUrls[0]!);
  const member = identifyProcess(pid!);

  process.kill(pid!, 'SIGKILL');
  await expect.poll(() => isRunning(member)).toBe(false);
  const otherServer = createServer((socket) => socket.destroy()).listen(Number(port), '127.0.0.1');
  onTestFinished(() => void otherServer.close());
  await expect
    .poll(() => readFileSync(join(cluster.folder, 'keeper.log'), 'utf8'), pollOptions)
    .toMatch(new RegExp(`${port}.* in use`));
  otherServer.close();

  await expect
    .poll(async () => (await cluster.resolve('n1')).pid ?? pid, pollOptions)
    .not.toBe(pid);
  await cluster.waitFor.healthy();
});

it.each(stores)('ends running and paused %s members when the daemon is killed', async (store) => {
  await using cluster = await boot({ store, central: 2 });
  const pids = (await cluster.status()).nodes.map(({ pid }) => pid!);
  await cluster.inject({ kind: 'pause', node: 'n1' });
  const daemon = Number(execFileSync('ps', ['-o', 'ppid=', '-p', String(pids[0])]));

  process.kill(daemon, 'SIGKILL');

  await expect.poll(() => pids.filter((pid) => isAlive(pid)), pollOptions).toEqual([]);
});

it.skipIf(etcdSkipReason !== undefined)(
  'rejects faults between real etcd members, but not between client and member',
  async () => {
    await using cluster = await boot({ store: 'etcd' });
    const unavailable = { code: 'E_FAULT_UNAVAILABLE' };

    await expect(cluster.isolate('n1')).rejects.toMatchObject(unavailable);
    await expect(cluster.loseLeader()).rejects.toMatchObject(unavailable);
    await cluster.inject({ kind: 'refuse', links: [{ from: 'client', to: 'n1' }] });

    expect(await cluster.faults()).toMatchObject([{ spec: { kind: 'refuse' } }]);
  },
);
