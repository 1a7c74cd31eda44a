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

const atOnce = 250;
/**
 * The number of events to deliver before measuring. It is the same for both APIs, because V8
 * optimizes code only after enough calls.
 */
const warmUpAnswers = 20_000;
/** File descriptors to leave for the members, the log files and this process's own use. */
const filesKept = 200;
/** A distinctive watch ID, so that other bytes are not mistaken for the response that confirms the watch. */
const watchId = 2 ** 40 + 77;

type Kind = {
  readonly waiting: number;
  readonly trios: (context: Context) => Promise<Pair<Trio>>;
  /** Returns the bytes that start a watch on `key`. */
  readonly question: (host: string, key: string) => string | Buffer;
  /** Text that appears in the response once the watch is established. */
  readonly begun: string;
  /** Returns text that appears in the event for `key`. */
  readonly told: (key: string) => string;
  readonly write: (client: string, key: string) => Promise<unknown>;
};

export const v2Watch: Kind = {
  waiting: 5_000,
  trios: warmTrios,
  question: (host, key) => `GET /v2/keys/${key}?wait=true HTTP/1.1\r\nHost: ${host}\r\n\r\n`,
  // Both etcd and Corral send the response headers as soon as the watch starts.
  begun: '\r\n\r\n',
  told: () => '"action"',
  write: (client, key) => exchange('PUT', `${client}/v2/keys/${key}`, 'value=1'),
};

const v3: Kind = {
  waiting: 1_000,
  trios: (context) => context.shared('v3'),
  question: (host, key) => {
    const request = watchRequest.encode({ createRequest: { key, watchId } });
    return openCall(host, '/etcdserverpb.Watch/Watch', request);
  },
  begun: Buffer.from(watchResponse.encode({ watchId })).toString('latin1'),
  told: (key) => key,
  write: (client, key) => putOverJson(client, key, '1'),
};

export const watchRows: readonly Row[] = [
  {
    id: 'watch',
    what: 'one write to 5,000 watchers, last response',
    isWarm: true,
    play: (context) => play(v2Watch, context),
  },
  {
    id: 'v3-watch',
    what: 'v3: one write to 1,000 watchers, last event',
    api: 'v3',
    isWarm: true,
    play: (context) => play(v3, context),
  },
];

async function play(kind: Kind, context: Context): Promise<readonly Figure[]> {
  const trios = await kind.trios(context);
  const waiting = Math.max(1, Math.min(kind.waiting, filesMax() - filesKept));
  if (waiting < kind.waiting)
    context.say(`${waiting} clients: limited by the number of open files`);
  // Warm up the watch code paths without measuring.
  for (const trio of trios) {
    for (let answers = 0; answers < warmUpAnswers; answers += waiting) {
      await fanOut(kind, trio, `warm${answers}`, waiting);
    }
  }
  const results = await turns(context, async (side, round) => {
    return fanOut(kind, trios[side], `watched${round}`, waiting);
  });
  return [
    figure(results, 'time', 'ms', ({ tookMs }) => tookMs, { ratioMost: 1 }),
    figure(results, 'CPU', 'µs/client', ({ cpuMicros }) => cpuMicros),
    figure(results, 'elections', '', ({ elections }) => elections, { most: 0 }),
  ];
}

export async function fanOut(
  kind: Kind,
  trio: Trio,
  key: string,
  waiting: number,
): Promise<{ tookMs: number; cpuMicros: number; elections: number }> {
  const leader = await trio.leader();
  const { hostname, port } = new URL(leader.client);
  const question = kind.question(hostname, key);
  const sockets: Socket[] = [];
  const answers: Promise<void>[] = [];
  while (sockets.length < waiting) {
    const some = Array.from({ length: Math.min(atOnce, waiting - sockets.length) }, () => {
      const socket = connect({ host: hostname, port: Number(port) });
      socket.write(question);
      return socket;
    });
    sockets.push(...some);
    await Promise.all(some.map((socket) => heard(socket, kind.begun)));
    answers.push(...some.map((socket) => heard(socket, kind.told(key))));
  }
  const cpuMs = trio.cpuMs();
  const begun = performance.now();
  await kind.write(leader.client, key);
  await Promise.all(answers);
  const tookMs = performance.now() - begun;
  const cpuMicros = ((trio.cpuMs() - cpuMs) * 1000) / waiting;
  for (const socket of sockets) socket.destroy();
  const elections = (await trio.leader()) === leader ? 0 : 1;
  return { tookMs, cpuMicros, elections };
}

/** Resolves once the socket has received `text`. */
function heard(socket: Socket, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    let seen = '';
    const onData = (chunk: Buffer): void => {
      seen += chunk.toString('latin1');
      if (!seen.includes(text)) return;
      socket.off('data', onData);
      socket.off('error', reject);
      resolve();
    };
    socket.on('data', onData);
    socket.on('error', reject);
  });
}

function filesMax(): number {
  const limits = process.report.getReport() as {
    userLimits?: { open_files?: { soft?: number | string } };
  };
  const soft = Number(limits.userLimits?.open_files?.soft);
  return Number.isFinite(soft) ? soft : Infinity;
}
