// Runs thousands of hostile clients against a cluster of three processes. Other clients must still
// be served, memory must stay bounded, and the leader must not change. Set HOSTILE_CLIENTS to use
// more clients than the default, up to the file descriptor limit.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { poll, collectProcessMetrics, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sharedCluster } from '../support/etcd2.js';
import { sendForm, get } from '../support/api/exchange.js';

const requestedClients = Number(process.env['HOSTILE_CLIENTS'] ?? 1_500);
const descriptorLimit = (await collectProcessMetrics()).get('process_max_fds') ?? Infinity;
const clientCount = Math.min(requestedClients, descriptorLimit - 500);

console.log(`hostile clients: ${clientCount} (HOSTILE_CLIENTS; ${descriptorLimit} descriptors)`);
// Use long Raft timeouts, so that a stall on a busy machine does not cause an election that the
// test would blame on the clients.
const longTimeoutArgs = ['-heartbeat-interval', '500', '-election-timeout', '10000'];
const { members } = sharedCluster(...longTimeoutArgs);

/** Opens `count` connections, round-robin across the members, and sends `text` on each. */
async function dialMany(count: number, text: string): Promise<readonly Socket[]> {
  const sockets: Socket[] = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
  });
  while (sockets.length < count) {
    const batch = Array.from({ length: Math.min(200, count - sockets.length) }, (_, i) => {
      const { port } = new URL(members[i % members.length]!.url);
      const socket = connect(Number(port), '127.0.0.1');
      socket.on('error', () => undefined);
      socket.write(text);
      return socket;
    });
    sockets.push(...batch);
    await Promise.all(batch.map((socket) => once(socket, 'connect')));
  }
  return sockets;
}

/** Returns one metric's value from each member. */
function fetchMetric(name: string): Promise<readonly number[]> {
  const pattern = new RegExp(`^${name} (\\S+)$`, 'm');
  return Promise.all(
    members.map(async ({ url }) => Number(pattern.exec((await get(url, '/metrics')).body)?.[1])),
  );
}

async function writeEverywhere(count: number): Promise<void> {
  for (let i = 0; i < count * members.length; i += 1) {
    const response = await sendForm(
      members[i % members.length]!.url,
      'PUT',
      '/v2/keys/other',
      `value=${i}`,
    );
    expect([200, 201]).toContain(response.status);
  }
}

describe('a cluster under hostile clients', () => {
  it(
    'keeps serving and keeps its leader while requests arrive byte by byte',
    { timeout: 120_000 },
    async () => {
      const leaderChanges = await fetchMetric('etcd_server_leader_changes_seen_total');
      const slowClients = await dialMany(clientCount, 'GET /v2/keys HTTP/1.1\r\nX: ');

      for (let round = 0; round < 5; round += 1) {
        for (const socket of slowClients) socket.write('x');
        await writeEverywhere(5);
      }

      expect(await fetchMetric('etcd_server_leader_changes_seen_total')).toEqual(leaderChanges);
    },
  );

  it(
    'keeps serving with bounded memory despite many watchers and stalled readers',
    { timeout: 240_000 },
    async () => {
      const leaderChanges = await fetchMetric('etcd_server_leader_changes_seen_total');
      const before = await fetchMetric('process_resident_memory_bytes');
      const stalledCount = 30;
      const streamRequest = 'GET /v2/keys/big?wait=true&stream=true HTTP/1.1\r\nHost: a\r\n\r\n';
      const stalledReaders = await dialMany(stalledCount, streamRequest);
      for (const socket of stalledReaders) socket.pause();
      const watchRequest = 'GET /v2/keys/seen?wait=true HTTP/1.1\r\nHost: a\r\n\r\n';
      const watchers = await dialMany(clientCount, watchRequest);
      let notifiedCount = 0;
      for (const socket of watchers) {
        let text = '';
        socket.on('data', (chunk: Buffer) => {
          const wasNotified = text.includes('"value":"now"');
          text += chunk.toString('latin1');
          if (!wasNotified && text.includes('"value":"now"')) notifiedCount += 1;
        });
      }
      const countWatchers = async (): Promise<number> =>
        (await fetchMetric('etcd_store_watchers')).reduce((sum, count) => sum + count, 0);
      const hasWatcherCount = async (count: number): Promise<true | undefined> =>
        (await countWatchers()) === count ? true : undefined;
      const pollOptions = { timeoutMs: 60_000, clock: systemClock };
      await poll(() => hasWatcherCount(clientCount + stalledCount), {
        ...pollOptions,
        what: 'all watchers',
      });

      await sendForm(members[0]!.url, 'PUT', '/v2/keys/seen', 'value=now');
      await poll(() => (notifiedCount === clientCount ? true : undefined), {
        ...pollOptions,
        what: 'the event',
      });
      const largeForm = `value=${'x'.repeat(1024 * 1024)}`;
      for (let i = 0; i < 16; i += 1)
        await sendForm(members[0]!.url, 'PUT', '/v2/keys/big', largeForm);
      // Clients that do not read are disconnected, and can resume by index.
      await poll(() => hasWatcherCount(0), {
        ...pollOptions,
        what: 'the stalled readers to be disconnected',
      });
      await writeEverywhere(5);

      const after = await fetchMetric('process_resident_memory_bytes');
      const growthBytes = Math.max(...after.map((bytes, i) => bytes - (before[i] ?? 0)));
      console.log(
        `hostile clients: memory grew by ${Math.round(growthBytes / 2 ** 20)} MiB per member`,
      );
      expect(growthBytes).toBeLessThan(300 * 2 ** 20 + (clientCount / members.length) * 40_000);
      expect(await fetchMetric('etcd_server_leader_changes_seen_total')).toEqual(leaderChanges);
    },
  );
});
