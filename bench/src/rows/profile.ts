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
const analysisWindow = { fromEndMs: 7_000, toEndMs: 1_000 };

export const profileRows: readonly Row[] = [
  {
    id: 'profile',
    what: "leader's main thread: PUT, 64 connections",
    play: (context) => runProfile(context, 'v2', ({ members }) => runPutLoad(context, members, 64)),
  },
  {
    id: 'put-1-profile',
    what: "leader's main thread: PUT to the leader, 1 connection",
    play: (context) =>
      runProfile(context, 'v2', async (cluster) =>
        runPutLoad(context, [await cluster.leader()], 1),
      ),
  },
  defineV3Profile('v3-profile', 'Put', put),
  defineV3Profile('v3-txn-profile', 'Txn', txn),
  defineV3Profile('v3-range-profile', 'linearizable Range', range),
  {
    id: 'v3-list-profile',
    api: 'v3',
    what: "v3: leader's main thread: lists of 50,000 objects of 2 KiB",
    long: true,
    play: (context) => runProfile(context, 'v3', (cluster) => listRepeatedly(context, cluster)),
  },
];

function defineV3Profile(id: string, callName: string, call: Call): Row {
  const runLoad = async ({ folder: dir }: Context, { members }: Trio): Promise<void> => {
    const urls = members.map(({ client: clientUrl }) => clientUrl);
    // Create the key first, because the measured call may read it.
    await callTimes(dir, put, { url: urls[0] ?? '', times: 1 });
    await loadCalls(dir, call, { urls, callers, seconds: loadSeconds });
  };
  return {
    id,
    api: 'v3',
    what: `v3: leader's main thread: ${callName}, ${callers} callers`,
    play: (context) => runProfile(context, 'v3', (cluster) => runLoad(context, cluster)),
  };
}

function runPutLoad(
  { folder: dir }: Context,
  targetMembers: readonly Member[],
  connections: number,
) {
  const urls = targetMembers.map(({ client: clientUrl }) => clientUrl);
  return load(dir, { name: 'put', writes: 1 }, { urls, connections, seconds: loadSeconds });
}

async function runProfile(
  { sides: [side], folder: dir, say: log }: Context,
  api: Api,
  runLoad: (cluster: Trio) => Promise<unknown>,
): Promise<readonly Figure[]> {
  log(`${loadSeconds} s of requests`);
  const [node = '', ...program] = side.program;
  const flags = ['--cpu-prof', '--cpu-prof-interval', '500', '--cpu-prof-dir', dir];
  const profiled = { ...side, program: [node, ...flags, ...program] };
  // A member without the v3 API rejects these flags.
  const storeFlags = api === 'v3' ? largeFlags : [];
  const cluster = await Trio.start({ side: profiled, folder: dir, api, flags: storeFlags });
  const { child } = await cluster.leader();
  await runLoad(cluster);
  await cluster.stop('SIGINT');
  const name = readdirSync(dir).find((file) => file.includes(`.${child?.pid}.`)) ?? '';
  return sharesOf(JSON.parse(readFileSync(join(dir, name), 'utf8')) as CpuProfile);
}

async function listRepeatedly({ folder: dir, scale }: Context, cluster: Trio): Promise<void> {
  const objects = { prefix: 'large', count: Math.ceil(50_000 * scale), valueBytes: 2_048 };
  await fill(cluster, objects);
  const { client: clientUrl } = await cluster.leader();
  const bytesMin = objects.count * objects.valueBytes;
  const deadline = performance.now() + loadSeconds * 1000;
  while (performance.now() < deadline) {
    await list(dir, clientUrl, {
      api: 'gRPC',
      prefix: objects.prefix,
      clients: 1,
      leastBytes: bytesMin,
    });
  }
}

/** Returns each category's share of the busy time. Only the first metric, idle, is a share of the total time. */
export function sharesOf(
  { nodes, samples, timeDeltas }: CpuProfile,
  window = analysisWindow,
): Figure[] {
  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]));
  const endUs = timeDeltas.reduce((sum, delta) => sum + delta, 0);
  const usByCategory = new Map<string, number>();
  const usByFunction = new Map<string, number>();
  const add = (map: Map<string, number>, key: string, us: number): void => {
    map.set(key, (map.get(key) ?? 0) + us);
  };
  let us = 0;
  for (const [i, sample] of samples.entries()) {
    const delta = timeDeltas[i] ?? 0;
    us += delta;
    const toEndMs = (endUs - us) / 1000;
    const frame = frames.get(sample);
    if (toEndMs > window.fromEndMs || toEndMs < window.toEndMs || frame === undefined) continue;
    const category = categorize(frame);
    add(usByCategory, category, delta);
    if (category === "Corral's code")
      add(usByFunction, `${frame.functionName}:${frame.lineNumber}`, delta);
  }
  const totalUs = [...usByCategory.values()].reduce((sum, time) => sum + time, 0);
  const idleUs = usByCategory.get('idle') ?? 0;
  const share = (
    name: string,
    time = usByCategory.get(name) ?? 0,
    baseUs = totalUs - idleUs,
  ): Figure => {
    return { what: name, unit: '%', values: [[(100 * time) / baseUs], []] };
  };
  return [
    share('idle', idleUs, totalUs),
    share('of busy time: system calls'),
    share('garbage collector'),
    share("Node's code"),
    share("Corral's code"),
    share("Corral's most expensive function", Math.max(0, ...usByFunction.values())),
  ];
}

function categorize({ functionName, url }: CpuProfile['nodes'][number]['callFrame']): string {
  if (functionName === '(idle)') return 'idle';
  if (functionName === '(garbage collector)') return 'garbage collector';
  if (url.startsWith('node:')) return "Node's code";
  // Functions without a file are native calls, and nearly all of them write to sockets.
  return url === '' ? 'of busy time: system calls' : "Corral's code";
}
