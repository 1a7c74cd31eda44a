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
    play: (context) => runProxyBenchmark(context, 0),
  },
  {
    id: 'proxy-put',
    what: 'PUT through a proxy, 64 connections',
    isWarm: true,
    play: (context) => runProxyBenchmark(context, 1),
  },
];

async function runProxyBenchmark(context: Context, writeRatio: number): Promise<readonly Figure[]> {
  const { folder: dir, seconds } = context;
  const clusters = await warmTrios(context);
  const proxies = clusters.map((cluster, i) =>
    startProxy(cluster, dir, `http://127.76.0.${i + 1}:2379`),
  );
  try {
    for (const { client: clientUrl } of proxies) await serves(clientUrl);
    const runLoad = (
      { client: clientUrl }: Member,
      durationSeconds: number,
    ): Promise<LoadResult> => {
      const target = { urls: [clientUrl], connections: 64, seconds: durationSeconds };
      return load(dir, { name: `proxy-${writeRatio}`, writes: writeRatio }, target);
    };
    for (const proxy of proxies) await runLoad(proxy, warmUpSeconds);
    const results = await turns(context, async (side) => {
      const proxy = proxies[side];
      if (proxy === undefined) throw new Error('no proxy');
      const cpuMsBefore = cpuMsOf(proxy.child?.pid);
      const result = await runLoad(proxy, seconds);
      const cpuMs = cpuMsOf(proxy.child?.pid) - cpuMsBefore;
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

export function startProxy(cluster: Trio, dir: string, clientUrl: string, name = 'proxy'): Member {
  const child = start(cluster.side, [
    '--proxy',
    'on',
    '--listen-client-urls',
    clientUrl,
    '--name',
    name,
    '--data-dir',
    join(dir, `${name}-${cluster.side.name}`),
    '--initial-cluster',
    cluster.cluster,
  ]);
  return { name, client: clientUrl, peer: '', child };
}
