// Benchmarks requests through a proxy, which is how the containers on a worker node reach etcd.
import { join } from 'node:path';
import { serves } from '../http.js';
import { figure, turns } from '../row.js';
import type { Context, Figure, Row } from '../row.js';
import { cpuMsOf, end, start } from '../trio.js';
import type { Member, Trio } from '../trio.js';
import { warmTrios } from '../warm.js';
import { load } from '../wrk.js';
import type { LoadResult } from '../wrk.js';

const warmUpSeconds = 10;

export const proxyRows: readonly Row[] = [
  {
    id: 'proxy-get',
    what: 'GET through a proxy, 64 connections',
    isWarm: true,
    play: (context) => play(context, 0),
  },
  {
    id: 'proxy-put',
    what: 'PUT through a proxy, 64 connections',
    isWarm: true,
    play: (context) => play(context, 1),
  },
];

async function play(context: Context, writes: number): Promise<readonly Figure[]> {
  const { folder, seconds } = context;
  const trios = await warmTrios(context);
  const proxies = trios.map((trio, i) => startProxy(trio, folder, `http://127.76.0.${i + 1}:2379`));
  try {
    for (const { client } of proxies) await serves(client);
    const ask = ({ client }: Member, forSeconds: number): Promise<LoadResult> => {
      const to = { urls: [client], connections: 64, seconds: forSeconds };
      return load(folder, { name: `proxy-${writes}`, writes }, to);
    };
    for (const proxy of proxies) await ask(proxy, warmUpSeconds);
    const results = await turns(context, async (side) => {
      const proxy = proxies[side];
      if (proxy === undefined) throw new Error('no proxy');
      const before = cpuMsOf(proxy.child?.pid);
      const result = await ask(proxy, seconds);
      const cpuMs = cpuMsOf(proxy.child?.pid) - before;
      return { ...result, cpuMicros: (cpuMs * 1000) / result.requests };
    });
    return [
      figure(results, 'requests', '/s', ({ perSecond }) => perSecond, { ratioLeast: 1.5 }),
      figure(results, 'p99', 'ms', ({ p99Ms }) => p99Ms),
      figure(results, 'CPU of the proxy', 'µs/request', ({ cpuMicros }) => cpuMicros),
    ];
  } finally {
    for (const proxy of proxies) await end(proxy);
  }
}

export function startProxy(trio: Trio, folder: string, client: string, name = 'proxy'): Member {
  const child = start(trio.side, [
    '--proxy',
    'on',
    '--listen-client-urls',
    client,
    '--name',
    name,
    '--data-dir',
    join(folder, `${name}-${trio.side.name}`),
    '--initial-cluster',
    trio.cluster,
  ]);
  return { name, client, peer: '', child };
}
