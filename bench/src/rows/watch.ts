// Benchmarks watch fan-out, which is the time from one write until the last of many watchers
// receives the event.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { watchRequest, watchResponse } from '@corral/etcd3';
import { openCall } from '../grpc.js';
import { exchange, putOverJson } from '../http.js';
import { figure, turns } from '../row.js';
import type { Context, Figure, Pair, Row } from '../row.js';
import type { Trio } from '../trio.js';
import { warmTrios } from '../warm.js';

const connectBatchSize = 250;
/**
 * The number of events to deliver before measuring. It is the same for both APIs, because V8
 * optimizes code only after enough calls.
 */
const warmUpEvents = 20_000;
/** File descriptors to leave for the members, the log files and this process's own use. */
const reservedFiles = 200;
/** A distinctive watch ID, so that other bytes are not mistaken for the response that confirms the watch. */
const watchId = 2 ** 40 + 77;

type WatchProtocol = {
  readonly waiting: number;
  readonly trios: (context: Context) => Promise<Pair<Trio>>;
  /** Returns the bytes that start a watch on `key`. */
  readonly question: (host: string, key: string) => string | Buffer;
  /** Text that appears in the response once the watch is established. */
  readonly begun: string;
  /** Returns text that appears in the event for `key`. */
  readonly told: (key: string) => string;
  readonly write: (clientUrl: string, key: string) => Promise<unknown>;
};

export const v2Watch: WatchProtocol = {
  waiting: 5_000,
  trios: warmTrios,
  question: (host, key) => `GET /v2/keys/${key}?wait=true HTTP/1.1\r\nHost: ${host}\r\n\r\n`,
  // Both etcd and Corral send the response headers as soon as the watch starts.
  begun: '\r\n\r\n',
  told: () => '"action"',
  write: (clientUrl, key) => exchange('PUT', `${clientUrl}/v2/keys/${key}`, 'value=1'),
};

const v3Watch: WatchProtocol = {
  waiting: 1_000,
  trios: (context) => context.shared('v3'),
  question: (host, key) => {
    const request = watchRequest.encode({ createRequest: { key, watchId } });
    return openCall(host, '/etcdserverpb.Watch/Watch', request);
  },
  begun: Buffer.from(watchResponse.encode({ watchId })).toString('latin1'),
  told: (key) => key,
  write: (clientUrl, key) => putOverJson(clientUrl, key, '1'),
};

export const watchRows: readonly Row[] = [
  {
    id: 'watch',
    what: 'one write to 5,000 watchers, last response',
    isWarm: true,
    play: (context) => runWatchBenchmark(v2Watch, context),
  },
  {
    id: 'v3-watch',
    what: 'v3: one write to 1,000 watchers, last event',
    api: 'v3',
    isWarm: true,
    play: (context) => runWatchBenchmark(v3Watch, context),
  },
];

async function runWatchBenchmark(
  protocol: WatchProtocol,
  context: Context,
): Promise<readonly Figure[]> {
  const clusters = await protocol.trios(context);
  const watcherCount = Math.max(1, Math.min(protocol.waiting, openFilesMax() - reservedFiles));
  if (watcherCount < protocol.waiting)
    context.say(`${watcherCount} clients: limited by the number of open files`);
  // Warm up the watch code paths without measuring.
  for (const cluster of clusters) {
    for (let eventCount = 0; eventCount < warmUpEvents; eventCount += watcherCount) {
      await fanOut(protocol, cluster, `warm${eventCount}`, watcherCount);
    }
  }
  const results = await turns(context, async (side, round) => {
    return fanOut(protocol, clusters[side], `watched${round}`, watcherCount);
  });
  return [
    figure(results, 'time', 'ms', ({ tookMs: durationMs }) => durationMs, { ratioMost: 1 }),
    figure(results, 'CPU', 'µs/client', ({ cpuMicros }) => cpuMicros),
    figure(results, 'elections', '', ({ elections }) => elections, { most: 0 }),
  ];
}

export async function fanOut(
  protocol: WatchProtocol,
  cluster: Trio,
  key: string,
  watcherCount: number,
): Promise<{ tookMs: number; cpuMicros: number; elections: number }> {
  const leader = await cluster.leader();
  const { hostname, port } = new URL(leader.client);
  const watchBytes = protocol.question(hostname, key);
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
    await Promise.all(batch.map((socket) => waitForText(socket, protocol.begun)));
    events.push(...batch.map((socket) => waitForText(socket, protocol.told(key))));
  }
  const cpuMs = cluster.cpuMs();
  const startMs = performance.now();
  await protocol.write(leader.client, key);
  await Promise.all(events);
  const durationMs = performance.now() - startMs;
  const cpuMicros = ((cluster.cpuMs() - cpuMs) * 1000) / watcherCount;
  for (const socket of sockets) socket.destroy();
  const elections = (await cluster.leader()) === leader ? 0 : 1;
  return { tookMs: durationMs, cpuMicros, elections };
}

/** Resolves once the socket has received `text`. */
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
