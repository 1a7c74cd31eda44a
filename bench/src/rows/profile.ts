// Profiles the leader's main thread under load, to show what limits its throughput.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { callTimes, loadCalls } from '../h2load.js';
import type { Call } from '../h2load.js';
import { list } from '../lists.js';
import { fill, largeFlags } from '../objects.js';
import type { Context, Figure, Row } from '../row.js';
import { Trio } from '../trio.js';
import type { Api, Member } from '../trio.js';
import { load } from '../wrk.js';
import { callers, put, range, txn } from './v3.js';

/** The format that `node --cpu-prof` writes. Times are in µs. */
export type CpuProfile = {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: {
      readonly functionName: string;
      readonly url: string;
      readonly lineNumber: number;
    };
  }[];
  readonly samples: readonly number[];
  readonly timeDeltas: readonly number[];
};

const loadSeconds = 15;
/**
 * The part of the profile to analyze. Before it the JIT is still warming up, and after it the
 * process is shutting down.
 */
const lookedAt = { fromEndMs: 7_000, toEndMs: 1_000 };

export const profileRows: readonly Row[] = [
  {
    id: 'profile',
    what: "leader's main thread: PUT, 64 connections",
    play: (context) => play(context, 'v2', ({ members }) => putFrom(context, members, 64)),
  },
  {
    id: 'put-1-profile',
    what: "leader's main thread: PUT to the leader, 1 connection",
    play: (context) =>
      play(context, 'v2', async (trio) => putFrom(context, [await trio.leader()], 1)),
  },
  profileOf('v3-profile', 'Put', put),
  profileOf('v3-txn-profile', 'Txn', txn),
  profileOf('v3-range-profile', 'linearizable Range', range),
  {
    id: 'v3-list-profile',
    api: 'v3',
    what: "v3: leader's main thread: lists of 50,000 objects of 2 KiB",
    long: true,
    play: (context) => play(context, 'v3', (trio) => listAgain(context, trio)),
  },
];

function profileOf(id: string, what: string, call: Call): Row {
  const ask = async ({ folder }: Context, { members }: Trio): Promise<void> => {
    const urls = members.map(({ client }) => client);
    // Create the key first, because the measured call may read it.
    await callTimes(folder, put, { url: urls[0] ?? '', times: 1 });
    await loadCalls(folder, call, { urls, callers, seconds: loadSeconds });
  };
  return {
    id,
    api: 'v3',
    what: `v3: leader's main thread: ${what}, ${callers} callers`,
    play: (context) => play(context, 'v3', (trio) => ask(context, trio)),
  };
}

function putFrom({ folder }: Context, asked: readonly Member[], connections: number) {
  const urls = asked.map(({ client }) => client);
  return load(folder, { name: 'put', writes: 1 }, { urls, connections, seconds: loadSeconds });
}

async function play(
  { sides: [side], folder, say }: Context,
  api: Api,
  ask: (trio: Trio) => Promise<unknown>,
): Promise<readonly Figure[]> {
  say(`${loadSeconds} s of requests`);
  const [node = '', ...program] = side.program;
  const flags = ['--cpu-prof', '--cpu-prof-interval', '500', '--cpu-prof-dir', folder];
  const profiled = { ...side, program: [node, ...flags, ...program] };
  // A member without the v3 API rejects these flags.
  const more = api === 'v3' ? largeFlags : [];
  const trio = await Trio.start({ side: profiled, folder, api, flags: more });
  const { child } = await trio.leader();
  await ask(trio);
  await trio.stop('SIGINT');
  const name = readdirSync(folder).find((one) => one.includes(`.${child?.pid}.`)) ?? '';
  return sharesOf(JSON.parse(readFileSync(join(folder, name), 'utf8')) as CpuProfile);
}

async function listAgain({ folder, scale }: Context, trio: Trio): Promise<void> {
  const objects = { prefix: 'large', count: Math.ceil(50_000 * scale), valueBytes: 2_048 };
  await fill(trio, objects);
  const { client } = await trio.leader();
  const leastBytes = objects.count * objects.valueBytes;
  const end = performance.now() + loadSeconds * 1000;
  while (performance.now() < end) {
    await list(folder, client, { api: 'gRPC', prefix: objects.prefix, clients: 1, leastBytes });
  }
}

/** Returns each category's share of the busy time. Only the first metric, idle, is a share of the total time. */
export function sharesOf({ nodes, samples, timeDeltas }: CpuProfile, span = lookedAt): Figure[] {
  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]));
  const endUs = timeDeltas.reduce((sum, delta) => sum + delta, 0);
  const times = new Map<string, number>();
  const functions = new Map<string, number>();
  const add = (map: Map<string, number>, key: string, us: number): void => {
    map.set(key, (map.get(key) ?? 0) + us);
  };
  let us = 0;
  for (const [i, sample] of samples.entries()) {
    const delta = timeDeltas[i] ?? 0;
    us += delta;
    const toEndMs = (endUs - us) / 1000;
    const frame = frames.get(sample);
    if (toEndMs > span.fromEndMs || toEndMs < span.toEndMs || frame === undefined) continue;
    const kind = kindOf(frame);
    add(times, kind, delta);
    if (kind === "Corral's code")
      add(functions, `${frame.functionName}:${frame.lineNumber}`, delta);
  }
  const all = [...times.values()].reduce((sum, time) => sum + time, 0);
  const idle = times.get('idle') ?? 0;
  const share = (what: string, time = times.get(what) ?? 0, of = all - idle): Figure => {
    return { what, unit: '%', values: [[(100 * time) / of], []] };
  };
  return [
    share('idle', idle, all),
    share('of busy time: system calls'),
    share('garbage collector'),
    share("Node's code"),
    share("Corral's code"),
    share("Corral's most expensive function", Math.max(0, ...functions.values())),
  ];
}

function kindOf({ functionName, url }: CpuProfile['nodes'][number]['callFrame']): string {
  if (functionName === '(idle)') return 'idle';
  if (functionName === '(garbage collector)') return 'garbage collector';
  if (url.startsWith('node:')) return "Node's code";
  // Functions without a file are native calls, and nearly all of them write to sockets.
  return url === '' ? 'of busy time: system calls' : "Corral's code";
}
