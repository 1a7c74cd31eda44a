// Runs etcd 2 era programs against a Corral cluster: etcdctl, the etcd proxy, and a real etcd that
// is configured as a peer.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import {
  createMemberConfigs,
  sharedCluster,
  spawnEtcd2,
  stableLeaderArgs,
} from '../support/etcd2.js';
import { sendForm, get, parseV2Response } from '../support/api/exchange.js';
import { cleanEnvironment, stopChild, hasEtcd, hasEtcdctl, run } from '../support/programs.js';
import type { RunResult } from '../support/programs.js';

const cluster = sharedCluster(...stableLeaderArgs);
const { members } = cluster;

async function etcdctl(...args: string[]): Promise<RunResult> {
  // etcdctl picks any member, so each must have applied the previous write before a plain read.
  await Promise.all(members.map(({ url }) => get(url, '/v2/keys?quorum=true')));
  const endpoints = members.map(({ url }) => url).join(',');
  const timeouts = ['--timeout=30s', '--total-timeout=30s'];
  return run('etcdctl', ['--endpoints', endpoints, ...timeouts, ...args], { ETCDCTL_API: '2' });
}

describe.runIf(hasEtcdctl)('etcdctl', () => {
  it('sets, gets, lists, creates, updates and removes keys', async () => {
    const results = [
      await etcdctl('set', '/app/color', 'blue'),
      await etcdctl('get', '/app/color'),
      await etcdctl('-o', 'extended', 'get', '--quorum', '/app/color'),
      await etcdctl('mk', '/app/size', '7'),
      await etcdctl('mk', '/app/size', '8'),
      await etcdctl('update', '/app/size', '9'),
      await etcdctl('update', '/app/none', '9'),
      await etcdctl('mkdir', '/app/empty'),
      await etcdctl('ls', '--sort', '-r', '-p', '/app'),
      await etcdctl('rm', '/app/size'),
      await etcdctl('rmdir', '/app/empty'),
      await etcdctl('get', '/app/size'),
      await etcdctl('rm', '--recursive', '/app'),
    ];

    expect(results.map(({ code, stdout, stderr }) => [code, maskIndexes(stdout + stderr)])).toEqual(
      [
        [0, 'blue\n'],
        [0, 'blue\n'],
        [0, 'Key: /app/color\nCreated-Index: N\nModified-Index: N\nTTL: 0\nIndex: N\n\nblue\n'],
        [0, '7\n'],
        [4, 'Error:  105: Key already exists (/app/size) [N]\n'],
        [0, '9\n'],
        [4, 'Error:  100: Key not found (/app/none) [N]\n'],
        [0, ''],
        [0, '/app/color\n/app/empty/\n/app/size\n'],
        [0, 'PrevNode.Value: 9\n'],
        [0, ''],
        [4, 'Error:  100: Key not found (/app/size) [N]\n'],
        [0, ''],
      ],
    );
  });

  it('swaps and removes keys conditionally', async () => {
    await etcdctl('set', '/lock', 'mine');

    const failedSwap = await etcdctl('set', '--swap-with-value', 'yours', '/lock', 'stolen');
    const swap = await etcdctl('set', '--swap-with-value', 'mine', '/lock', 'still mine');
    const removed = await etcdctl('rm', '--with-value', 'still mine', '/lock');

    expect([failedSwap.code, maskIndexes(failedSwap.stderr)]).toEqual([
      4,
      'Error:  101: Compare failed ([yours != mine]) [N]\n',
    ]);
    expect([swap.code, swap.stdout]).toEqual([0, 'still mine\n']);
    expect(removed.code).toBe(0);
  });

  it('watches keys', async () => {
    const watchResult = etcdctl('watch', '--recursive', '/watched');
    // etcdctl does not report when its watch is established, so keep writing until it sees an event.
    const watchDone = watchResult.then(() => true);
    await poll(
      async () => {
        await sendForm(members[1]!.url, 'PUT', '/v2/keys/watched/key', 'value=seen');
        return Promise.race([watchDone, systemClock.sleep(50).then(() => undefined)]);
      },
      { what: 'etcdctl watch', timeoutMs: 15_000, clock: systemClock },
    );

    expect(await watchResult).toEqual({
      code: 0,
      stdout: '[set] /watched/key\nseen\n',
      stderr: '',
    });
  });

  it('lists members and reports their health', async () => {
    const list = await etcdctl('member', 'list');
    const health = await etcdctl('cluster-health');

    const lines = list.stdout.trim().split('\n');
    const names = lines.map((line) => /name=(\w+) /.exec(line)?.[1]);
    expect(names.sort()).toEqual(['a', 'b', 'c']);
    expect(lines.filter((line) => line.endsWith('isLeader=true'))).toHaveLength(1);
    expect(health.code).toBe(0);
    expect(
      health.stdout.match(/member \w+ is healthy: got healthy result from http:/g),
    ).toHaveLength(3);
    expect(health.stdout).toMatch(/\ncluster is healthy\n$/);
  });

  it('adds, updates and removes a member', async () => {
    const added = await etcdctl('member', 'add', 'd', 'http://127.0.0.1:9');
    const id = /with ID (\w+) to cluster/.exec(added.stdout)?.[1] ?? '';
    const updated = await etcdctl('member', 'update', id, 'http://127.0.0.1:8');
    const listWithUnstarted = await etcdctl('member', 'list');
    const removed = await etcdctl('member', 'remove', id);
    const secondRemoval = await etcdctl('member', 'remove', id);

    expect(added.stdout).toMatch(
      /^Added member named d .*\n\nETCD_NAME="d"\nETCD_INITIAL_CLUSTER=/,
    );
    expect(updated.stdout).toBe(`Updated member with ID ${id} in cluster\n`);
    expect(listWithUnstarted.stdout).toContain(`${id}[unstarted]: peerURLs=http://127.0.0.1:8\n`);
    expect(removed.stdout).toBe(`Removed member ${id} from cluster\n`);
    expect(secondRemoval.code).toBe(1);
  });
});

describe.runIf(hasEtcd)('a real etcd proxy', () => {
  it('forwards reads, writes and watches to a Corral cluster', async () => {
    const [port = 0] = await freePorts(1);
    const url = `http://127.0.0.1:${port}`;
    const initialCluster = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
    const proxy = spawn(
      'etcd',
      [
        '--proxy',
        'on',
        '--enable-v2',
        '--data-dir',
        join(cluster.dir, 'proxy'),
        '--listen-client-urls',
        url,
        '--initial-cluster',
        initialCluster,
      ],
      { stdio: 'ignore', env: cleanEnvironment() },
    );
    try {
      const endpoints = await poll(
        async () => {
          const response = await get(url, '/v2/config/local/proxy').catch(() => undefined);
          return response?.body.includes('http://') === true ? response.body : undefined;
        },
        { what: 'the proxy', timeoutMs: 20_000, clock: systemClock },
      );
      // etcd's proxy sends no response headers before the first event, so the test cannot tell when
      // the watch is established. Watching from an index avoids that race.
      const { headers } = await get(url, '/v2/keys?quorum=true');
      const nextIndex = Number(headers['x-etcd-index']) + 1;
      const watchResult = get(url, `/v2/keys/p?wait=true&waitIndex=${nextIndex}`);
      const put = await sendForm(url, 'PUT', '/v2/keys/p', 'value=through');
      const event = parseV2Response(await watchResult);
      const readResponse = await get(members[2]!.url, '/v2/keys/p?quorum=true');

      expect((JSON.parse(endpoints) as { endpoints: string[] }).endpoints.sort()).toEqual(
        members.map((member) => member.url).sort(),
      );
      expect(put.status).toBe(201);
      expect(event.node?.value).toBe('through');
      expect(parseV2Response(readResponse).node?.value).toBe('through');
    } finally {
      await stopChild(proxy, 'SIGKILL');
    }
  });
});

describe.runIf(hasEtcd)('a real etcd configured as a peer', () => {
  it('is rejected with a log message, and both servers keep running', async () => {
    const [corralConfig, etcdConfig] = await createMemberConfigs(join(cluster.dir, 'mixed'), [
      'ours',
      'theirs',
    ]);
    const args = etcdConfig!.args.map((arg) => arg.replace(/^-(?=[a-z])/, '--'));
    const etcd = spawn('etcd', [...args, '--enable-v2'], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: cleanEnvironment(),
    });
    let etcdLog = '';
    etcd.stderr.on('data', (data: Buffer) => (etcdLog += data.toString('utf8')));
    await using etcd2 = spawnEtcd2(corralConfig!.args);
    try {
      const line = await etcd2.waitForLog('a real etcd member is trying to join this cluster');
      await poll(() => (etcdLog.includes(corralConfig!.peerUrl.slice(7)) ? true : undefined), {
        what: 'the real etcd to log the failed peer',
        timeoutMs: 15_000,
        clock: systemClock,
      });
      const leader = await get(corralConfig!.url, '/v2/members/leader');

      expect(line.msg).toContain(
        'share discovery, proxies and clients, but cannot be members of the same cluster',
      );
      expect([leader.status, leader.body]).toEqual([503, '{"message":"During election"}']);
      expect(etcd2.child.exitCode).toBeNull();
      expect(etcd.exitCode).toBeNull();
    } finally {
      await stopChild(etcd, 'SIGKILL');
    }
  });
});

function maskIndexes(text: string): string {
  return text.replace(/\[\d+\]/g, '[N]').replace(/Index: \d+/g, 'Index: N');
}
