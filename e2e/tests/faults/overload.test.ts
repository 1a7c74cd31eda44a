// Loads a cluster with thousands of watchers, idle connections or oversized requests.
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { createConnection } from 'node:net';
import type { Socket } from 'node:net';
import { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { expect } from 'corral/vitest';
import { readMemberMemoryMiB } from '../../support/member-process.js';
import { centralConfig } from '../faults/support/cloud-config.js';
import { interrupt } from '../faults/support/faults.js';
import { failedOperations, longestGapMs, measureMs } from '../faults/support/latency.js';
import {
  corralTest,
  eventually,
  listMembers,
  longTimeout,
  testWith,
  usesContainers,
  waitForWrites,
} from '../faults/support/matrix-test.js';

corralTest(
  '10,000 watchers miss no event when the leader is killed, and memory does not keep growing',
  async ({ cluster, startLoad, connect, limits, onTestFinished }) => {
    const [leader, follower] = await listMembers(cluster);
    const workload = await startLoad({ rate: 20 });
    const { keys } = await connect([follower], 60_000);
    const urls = (await cluster.status()).nodes.map(({ clientUrls }) => clientUrls[0]!);
    const clients = urls.map(
      (_, i) => new EtcdClient({ endpoints: [...urls.slice(i), ...urls.slice(0, i)] }),
    );
    const waitIndex = (await keys.get('', { quorum: true })).etcdIndex + 1;
    // A shared signal would have thousands of listeners, and adding or removing one takes linear time.
    const watchers = Array.from({ length: capSocketCount(10_000) }, () => ({
      controller: new AbortController(),
      lastEvent: 0,
    }));
    const watchLoops = watchers.map(async (watcher, i) => {
      const { signal } = watcher.controller;
      for await (const { node } of clients[i % clients.length]!.watch('/watched', {
        waitIndex,
        signal,
      })) {
        // A watcher that misses an event never catches up.
        if (Number(node.value) === watcher.lastEvent + 1) watcher.lastEvent += 1;
      }
    });
    const stopWatchers = async (): Promise<void> => {
      for (const { controller } of watchers) controller.abort();
      await Promise.all(watchLoops);
      for (const client of clients) client.close();
    };
    onTestFinished(stopWatchers);
    const publish = async (event: number): Promise<void> => {
      await keys.set('/watched', String(event));
      const countWaiting = (): number =>
        watchers.filter(({ lastEvent }) => lastEvent < event).length;
      await expect.poll(countWaiting, { timeout: 180_000 }).toBe(0);
    };
    await publish(1);

    await interrupt(cluster, 'kill', leader);
    await cluster.waitFor.leader({ ...eventually, not: leader });

    for (const event of [2, 3])
      limits.expectDuration('the delivery', await measureMs(() => publish(event)), 30_000);
    // Compare with the use under load, because V8 does not release heap memory immediately.
    const memoryUnderLoad = await readMemberMemoryMiB(cluster, follower);
    await stopWatchers();
    await waitForWrites(workload, 100);
    expect(await readMemberMemoryMiB(cluster, follower)).toBeLessThanOrEqual(
      1.25 * memoryUnderLoad,
    );
  },
);

/** By default, a member accepts 10 MB request bodies as etcd does, and is slowed down by them. */
const central = centralConfig({ service: ['Environment=ETCD_LIMIT_FORM_BYTES=1500000'] });

testWith({ store: 'corral', cloudConfigs: { central } })(
  'a leader with 1,000 slow and 100,000 idle connections rejects oversized bodies, and serves other clients',
  async ({ cluster, monitor, startLoad, limits }) => {
    const [leader] = await listMembers(cluster);
    const workload = await startLoad({ ...longTimeout, clients: 6 });
    const url = new URL((await cluster.resolve(leader)).clientUrls[0]!);
    const from = systemClock.now();
    const slowCount = 1_000;
    const sockets: Socket[] = [];
    const trickle = systemClock.every(1_000, () => {
      for (const socket of sockets.slice(0, slowCount)) if (socket.writable) socket.write('X');
    });

    try {
      for (let i = 0, count = capSocketCount(slowCount + 100_000); i < count; i += 1) {
        const socket = createConnection({ host: url.hostname, port: Number(url.port) });
        socket
          .on('error', () => undefined)
          .write(i < slowCount ? 'GET /v2/keys/ HTTP/1.1\r\n' : '');
        sockets.push(socket);
        // Wait for the member to accept each batch, because this test is not about the connection rate.
        if (i % 500 === 499) await (await fetch(new URL('/version', url))).text();
      }
      expect(sockets.filter(({ readyState }) => readyState === 'open').length).toBeGreaterThan(
        sockets.length / 2,
      );
      const body = Buffer.from(`value=${'x'.repeat(9_900_000)}`);
      const statuses = await Promise.all(Array.from({ length: 20 }, () => put(url, body)));
      await systemClock.sleep(5_000);

      expect(new Set(statuses)).toEqual(new Set([413]));
      expect(failedOperations(workload.history, { from })).toEqual([]);
      limits.expectDuration(
        'the longest write gap',
        longestGapMs(workload.history, { from }),
        2_000,
      );
      limits.expectElections('leader changes', monitor.leaders.changesSince(from));
    } finally {
      trickle.cancel();
      for (const socket of sockets) socket.destroy();
    }
  },
);

/** Returns the status code, or 0 if the request failed. */
function put(url: URL, body: Buffer): Promise<number> {
  return new Promise((resolve) => {
    const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
    request(new URL('/v2/keys/huge', url), { method: 'PUT', headers })
      .on('error', () => resolve(0))
      .on('response', (response) =>
        response.resume().on('close', () => resolve(response.statusCode ?? 0)),
      )
      .end(body);
  });
}

function capSocketCount(requested: number): number {
  const [, filesMax = '1024'] =
    /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
  // The nodes inherit this limit, and need files for other purposes too. Docker 20.10's proxy for
  // published ports crashed at 3,600 connections.
  const socketsMax = Math.max(100, usesContainers ? 2_000 : Number(filesMax) - 2_000);
  if (requested <= socketsMax) return requested;
  const reason = usesContainers
    ? 'docker-proxy crashes at a few thousand'
    : `ulimit -n is ${filesMax}`;
  reportNotTested(`an overload test uses ${socketsMax} sockets instead of ${requested}: ${reason}`);
  return socketsMax;
}
