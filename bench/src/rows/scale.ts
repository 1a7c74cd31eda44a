// Benchmarks how clusters of 3, 5 and 7 members scale with writes, watchers, and workers behind
// proxies.
import { join } from 'node:path';
import { serves } from '../http.js';
import { figure, turns } from '../row.js';
import type { Context, Figure, Row } from '../row.js';
import { Trio, end } from '../trio.js';
import { load } from '../wrk.js';
import type { LoadResult } from '../wrk.js';
import { startProxy } from './proxy.js';
import { fanOut, v2Watch } from './watch.js';

const connections = 64;
const watcherCount = 5_000;
const proxyCount = 10;
const warmUpSeconds = 5;

export const scaleRows: readonly Row[] = [3, 5, 7].map((members) => ({
  id: `scale-${members}`,
  what: `${members} members: writes, ${watcherCount.toLocaleString('en')} waiting clients, ${proxyCount} workers behind proxies`,
  long: true,
  play: (context) => runScaleBenchmark(members, context),
}));

type RoundResult = {
  readonly puts: LoadResult;
  readonly gets: LoadResult;
  readonly heardMs: number;
  readonly through: LoadResult;
};

/** Runs one side at a time, because even idle members of the other side would use part of the host. */
async function runScaleBenchmark(members: number, context: Context): Promise<readonly Figure[]> {
  const { folder: dir, seconds, sides } = context;
  const results = await turns(context, async (side, round): Promise<RoundResult> => {
    const roundDir = join(dir, String(round));
    await using cluster = await Trio.start({ side: sides[side], folder: roundDir, members });
    const runLoad = (
      writeRatio: number,
      urls: readonly string[],
      durationSeconds: number,
    ): Promise<LoadResult> =>
      load(
        dir,
        { name: `scale-${writeRatio}`, writes: writeRatio },
        { urls, connections, seconds: durationSeconds },
      );
    const urls = cluster.members.map(({ client: clientUrl }) => clientUrl);
    await runLoad(1, urls, warmUpSeconds);
    const puts = await runLoad(1, urls, seconds);
    const gets = await runLoad(0, urls, seconds);
    await fanOut(v2Watch, cluster, 'warm', watcherCount);
    const { tookMs: fanOutMs } = await fanOut(v2Watch, cluster, 'heard', watcherCount);
    const workers = Array.from({ length: proxyCount }, (_, i) =>
      startProxy(cluster, roundDir, `http://127.76.${i + 1}.${side + 1}:2379`, `proxy${i + 1}`),
    );
    try {
      await Promise.all(workers.map(({ client: clientUrl }) => serves(clientUrl)));
      const proxiedPuts = await runLoad(
        1,
        workers.map(({ client: clientUrl }) => clientUrl),
        seconds,
      );
      return { puts, gets, heardMs: fanOutMs, through: proxiedPuts };
    } finally {
      await Promise.all(workers.map((worker) => end(worker)));
    }
  });
  return [
    figure(results, 'PUT, 64 connections', '/s', ({ puts }) => puts.perSecond),
    figure(results, 'GET, 64 connections', '/s', ({ gets }) => gets.perSecond),
    figure(
      results,
      'one write to 5,000 watchers, last response',
      'ms',
      ({ heardMs: fanOutMs }) => fanOutMs,
    ),
    figure(
      results,
      'PUT through 10 proxies',
      '/s',
      ({ through: proxiedPuts }) => proxiedPuts.perSecond,
    ),
  ];
}
