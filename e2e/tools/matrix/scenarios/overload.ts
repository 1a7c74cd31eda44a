// Scenarios with many clients: watchers whose member is killed, and clients that try to exhaust the
// server's resources.
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { centralConfig } from '../faults/cloud-config.js';
import { readMemberMemoryMiB } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { waitUntil } from '../harness/polling.js';
import { failedOperations, longestGapMs, writeLatencyMs } from './latency.js';
import type { Scenario } from './scenario.js';

const watcherCount = 10_000;
const idleSocketCount = 100_000;
const slowSocketCount = 1_000;
const watchedKey = '/watched';
const eventCount = 3;

/** Left unused for the rest of this process. The nodes inherit the same `ulimit -n`. */
const reservedFileDescriptors = 2_000;
/**
 * The connection limit on the Docker runtime, where every published port goes through docker-proxy.
 * In Docker 20.10, docker-proxy crashed at 3,600 connections and left the node unreachable.
 */
const dockerProxyConnectionsMax = 2_000;

/** By default, a member accepts 10 MB request bodies as etcd does, and is slowed down by them. */
const bodyLimitConfig = centralConfig({ service: ['Environment=ETCD_LIMIT_FORM_BYTES=1500000'] });

export const overloadScenarios: readonly Scenario[] = [
  {
    id: 'E26',
    needsCorral: true,
    fault: `${watcherCount} watchers, and the leader is killed`,
    guarantee:
      'all watchers resume on other members and miss no event; memory does not keep growing',
    run: killLeaderWithWatchers,
  },
  {
    id: 'E27',
    needsCorral: true,
    fault: `${slowSocketCount} slow connections, 10 MB request bodies, ${idleSocketCount} idle sockets`,
    guarantee:
      'with a size limit, large bodies are rejected; other clients are served; the leader does not change',
    cluster: { cloudConfigs: { central: bodyLimitConfig } },
    run: floodLeader,
  },
];

async function killLeaderWithWatchers(context: ScenarioContext): Promise<void> {
  const names = await context.memberNames();
  const [leader = '', follower = ''] = names;
  const workload = await context.startWorkload({ rate: 20 });
  const memoryBefore = await readMemberMemoryMiB(context, follower);
  const { nodes } = await context.cluster.status({ units: false });
  const urls = nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  const count = capSocketCount(context, watcherCount);
  // Give each watcher its own AbortController. A shared signal would have thousands of listeners,
  // and adding or removing one takes linear time.
  const watchControllers = Array.from({ length: count }, () => new AbortController());
  const abortWatches = (): Promise<void> => {
    for (const controller of watchControllers) controller.abort();
    return Promise.resolve();
  };
  context.defer(abortWatches);
  const clients = urls.map(
    (_, i) => new EtcdClient({ endpoints: [...urls.slice(i), ...urls.slice(0, i)] }),
  );
  const [firstClient] = clients;
  if (firstClient === undefined) throw new Error('no node has a client URL');
  const { etcdIndex } = await firstClient.keys.get('', { quorum: true });
  const lastEventByWatcher = new Array<number>(count).fill(0);
  const runWatcher = async (i: number, signal: AbortSignal): Promise<void> => {
    const client = clients[i % clients.length] ?? firstClient;
    const options = { waitIndex: etcdIndex + 1, signal };
    for await (const { node } of client.watch(watchedKey, options)) {
      // Accept only the next number in the sequence, so that a watcher that misses an event never
      // catches up.
      if (node.value === String((lastEventByWatcher[i] ?? 0) + 1))
        lastEventByWatcher[i] = Number(node.value);
    }
  };
  const watchers = watchControllers.map(({ signal }, i) => runWatcher(i, signal));
  const publishEvent = async (eventNumber: number): Promise<number> => {
    await context.createClient().then((client) => client.keys.set(watchedKey, String(eventNumber)));
    return context.measureMs(() =>
      waitUntil(
        `${count} watchers to receive event ${eventNumber}`,
        () => lastEventByWatcher.every((lastEvent) => lastEvent >= eventNumber),
        180_000,
      ),
    );
  };
  context.recordMetric('watchers', count);
  context.recordMetric('first event delivered to all after', await publishEvent(1), 'ms');
  await context.kill(leader);
  let slowestMs = 0;
  for (let eventNumber = 2; eventNumber <= eventCount; eventNumber += 1)
    slowestMs = Math.max(slowestMs, await publishEvent(eventNumber));
  context.recordMetric('slowest delivery after the kill', slowestMs, 'ms', { max: 30_000 });
  const memoryDuring = await readMemberMemoryMiB(context, follower);
  await abortWatches();
  await Promise.all(watchers);
  for (const client of clients) client.close();
  await context.waitForWrites(workload, 100);
  const memoryAfter = await readMemberMemoryMiB(context, follower);
  context.recordMetric('memory of a member before', memoryBefore, 'MiB');
  context.recordMetric('during', memoryDuring, 'MiB');
  // Compare with the memory use under load, not before it, because V8 does not release heap memory
  // immediately.
  context.recordMetric('after', memoryAfter, 'MiB', { max: 1.25 * memoryDuring });
}

async function floodLeader(context: ScenarioContext): Promise<void> {
  const names = await context.memberNames();
  const [leader = ''] = names;
  const workload = await context.startWorkload({ clients: 6 });
  const baselineFrom = systemClock.now();
  await context.waitForWrites(workload, 300);
  const from = systemClock.now();
  const { clientUrls } = await context.cluster.resolve(leader);
  const target = new URL(clientUrls[0] ?? '');
  const idleCount = capSocketCount(context, idleSocketCount + slowSocketCount) - slowSocketCount;
  const sockets: Socket[] = [];
  const openSockets = async (count: number, initialData: string): Promise<void> => {
    for (let i = 0; i < count; i += 1) {
      const socket = connect({ host: target.hostname, port: Number(target.port) });
      socket.on('error', () => undefined);
      socket.write(initialData);
      sockets.push(socket);
      // Wait for the member to accept each batch. The scenario tests connections that stay open,
      // not a high connection rate.
      if (i % 500 === 499) await (await fetch(new URL('/version', target))).text();
    }
  };
  context.defer(() => {
    for (const socket of sockets) socket.destroy();
    return Promise.resolve();
  });
  await openSockets(slowSocketCount, 'GET /v2/keys/ HTTP/1.1\r\n');
  await openSockets(idleCount, '');
  context.recordFault(
    `${sockets.filter(({ readyState }) => readyState === 'open').length} sockets held`,
  );
  const trickleTimer = systemClock.every(1_000, () => {
    for (const socket of sockets.slice(0, slowSocketCount)) if (socket.writable) socket.write('X');
  });
  const largeWrites = Array.from({ length: 20 }, () => putLargeValue(target));
  const rejected = (await Promise.all(largeWrites)).filter((status) => status === 413);
  await context.sleep(5_000);
  trickleTimer.cancel();
  const history = workload.history;
  context.recordMetric('idle sockets', idleCount);
  context.recordMetric('bodies rejected', rejected.length, '', { min: largeWrites.length });
  context.recordMetric(
    'p50 before',
    writeLatencyMs(history, { from: baselineFrom, to: from }).p50,
    'ms',
  );
  context.recordMetric('p50 meanwhile', writeLatencyMs(history, { from }).p50, 'ms');
  context.recordMetric('longest write gap', longestGapMs(history, { from }), 'ms', { max: 2_000 });
  context.recordMetric('requests failed', failedOperations(history, { from }).length, '', {
    max: 0,
  });
  context.recordElections('leader changes', context.leaders.changesSince(from));
}

/** Built once, because building it per request would make the clients the bottleneck. */
const largeBody = Buffer.from(`value=${'x'.repeat(9_900_000)}`);

/** Returns the status code, or 0 if the request failed. */
function putLargeValue(target: URL): Promise<number> {
  return new Promise((resolve) => {
    const httpRequest = request(new URL('/v2/keys/huge', target), {
      method: 'PUT',
      headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
    });
    httpRequest.on('error', () => resolve(0));
    httpRequest.on('response', (response) => {
      response.resume();
      response.on('close', () => resolve(response.statusCode ?? 0));
    });
    httpRequest.end(largeBody);
  });
}

function capSocketCount(context: ScenarioContext, requested: number): number {
  const limits = readFileSync('/proc/self/limits', 'utf8');
  const [, softLimit = '1024'] = /^Max open files\s+(\d+)/m.exec(limits) ?? [];
  const isDocker = context.runtime === 'docker';
  const socketsMax = isDocker
    ? dockerProxyConnectionsMax
    : Number(softLimit) - reservedFileDescriptors;
  const count = Math.max(100, Math.min(requested, socketsMax));
  if (count < requested) {
    const reason = isDocker
      ? 'docker-proxy crashes at a few thousand'
      : `ulimit -n is ${softLimit}`;
    context.notes.push(`scaled from ${requested} sockets to ${count}: ${reason}`);
  }
  return count;
}
