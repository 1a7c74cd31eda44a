// Benchmarks watch fan-out, which is the time from one write until the last of many watchers
// receives the event.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { watchRequest, watchResponse } from '@corral/v3-protocol';
import { encodeStreamingCall } from '../clients/grpc-encoding.js';
import { sendRequest, putOverJson } from '../harness/http.js';
import { toMetric, runRounds } from '../harness/benchmark.js';
import type { BenchContext, Metric, PerSide, Benchmark } from '../harness/benchmark.js';
import type { BenchCluster } from '../harness/bench-cluster.js';
import { getWarmClusters } from './warm-up.js';

const connectBatchSize = 250;
/** Events to deliver before measuring, because V8 optimizes code only after enough calls. */
const warmUpEvents = 20_000;
/** File descriptors to leave for the members, the log files and this process's own use. */
const reservedFiles = 200;
/** The raw response bytes are searched for this v3 watch ID, so it must be unlikely to occur by chance. */
const watchId = 2 ** 40 + 77;

type WatchProtocol = {
  readonly watcherCount: number;
  readonly getClusters: (context: BenchContext) => Promise<PerSide<BenchCluster>>;
  readonly encodeWatch: (host: string, key: string) => string | Buffer;
  /** Text that appears in the response once the watch is established. */
  readonly startedMarker: string;
  /** Returns the text that identifies the watch event for `key` in the response. */
  readonly eventMarker: (key: string) => string;
  readonly write: (clientUrl: string, key: string) => Promise<unknown>;
};

export const v2Watch: WatchProtocol = {
  watcherCount: 5_000,
  getClusters: getWarmClusters,
  encodeWatch: (host, key) => `GET /v2/keys/${key}?wait=true HTTP/1.1\r\nHost: ${host}\r\n\r\n`,
  // Both etcd and Corral send the response headers as soon as the watch starts.
  startedMarker: '\r\n\r\n',
  eventMarker: () => '"action"',
  write: (clientUrl, key) => sendRequest('PUT', `${clientUrl}/v2/keys/${key}`, 'value=1'),
};

const v3Watch: WatchProtocol = {
  watcherCount: 1_000,
  getClusters: (context) => context.getSharedClusters('v3'),
  encodeWatch: (host, key) => {
    const request = watchRequest.encode({ createRequest: { key, watchId } });
    return encodeStreamingCall(host, '/etcdserverpb.Watch/Watch', request);
  },
  startedMarker: Buffer.from(watchResponse.encode({ watchId })).toString('latin1'),
  eventMarker: (key) => key,
  write: (clientUrl, key) => putOverJson(clientUrl, key, '1'),
};

export const watchBenchmarks: readonly Benchmark[] = [
  {
    id: 'watch',
    description: 'one write to 5,000 watchers, last response',
    usesSharedClusters: true,
    run: (context) => runWatchBenchmark(v2Watch, context),
  },
  {
    id: 'v3-watch',
    description: 'v3: one write to 1,000 watchers, last event',
    api: 'v3',
    usesSharedClusters: true,
    run: (context) => runWatchBenchmark(v3Watch, context),
  },
];

async function runWatchBenchmark(
  protocol: WatchProtocol,
  context: BenchContext,
): Promise<readonly Metric[]> {
  const clusters = await protocol.getClusters(context);
  const watcherCount = Math.max(1, Math.min(protocol.watcherCount, openFilesMax() - reservedFiles));
  if (watcherCount < protocol.watcherCount)
    context.log(`${watcherCount} clients: limited by the number of open files`);
  for (const cluster of clusters) {
    for (let eventCount = 0; eventCount < warmUpEvents; eventCount += watcherCount) {
      await measureFanOut(protocol, cluster, `warm${eventCount}`, watcherCount);
    }
  }
  const results = await runRounds(context, async (side, round) => {
    return measureFanOut(protocol, clusters[side], `watched${round}`, watcherCount);
  });
  return [
    toMetric(results, 'time', 'ms', ({ durationMs }) => durationMs, { ratioMost: 1 }),
    toMetric(results, 'CPU', 'µs/client', ({ cpuMicros }) => cpuMicros),
    toMetric(results, 'elections', '', ({ elections }) => elections, { most: 0 }),
  ];
}

export async function measureFanOut(
  protocol: WatchProtocol,
  cluster: BenchCluster,
  key: string,
  watcherCount: number,
): Promise<{ durationMs: number; cpuMicros: number; elections: number }> {
  const leader = await cluster.waitForLeader();
  const { hostname, port } = new URL(leader.clientUrl);
  const watchBytes = protocol.encodeWatch(hostname, key);
  const sockets: Socket[] = [];
  const events: Promise<void>[] = [];
  while (sockets.length < watcherCount) {
    const batch = Array.from(
      { length: Math.min(connectBatchSize, watcherCount - sockets.length) },
      () => {
        const socket = connect({ host: hostname, port: Number(port) });
        socket.write(watchBytes);
        return socket;
      },
    );
    sockets.push(...batch);
    await Promise.all(batch.map((socket) => waitForText(socket, protocol.startedMarker)));
    events.push(...batch.map((socket) => waitForText(socket, protocol.eventMarker(key))));
  }
  const cpuMsBefore = cluster.cpuMs();
  const startMs = performance.now();
  await protocol.write(leader.clientUrl, key);
  await Promise.all(events);
  const durationMs = performance.now() - startMs;
  const cpuMicros = ((cluster.cpuMs() - cpuMsBefore) * 1000) / watcherCount;
  for (const socket of sockets) socket.destroy();
  const elections = (await cluster.waitForLeader()) === leader ? 0 : 1;
  return { durationMs, cpuMicros, elections };
}

function waitForText(socket: Socket, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    let received = '';
    const onData = (chunk: Buffer): void => {
      received += chunk.toString('latin1');
      if (!received.includes(text)) return;
      socket.off('data', onData);
      socket.off('error', reject);
      resolve();
    };
    socket.on('data', onData);
    socket.on('error', reject);
  });
}

function openFilesMax(): number {
  const limits = process.report.getReport() as {
    userLimits?: { open_files?: { soft?: number | string } };
  };
  const soft = Number(limits.userLimits?.open_files?.soft);
  return Number.isFinite(soft) ? soft : Infinity;
}
