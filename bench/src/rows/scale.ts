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
const waiting = 5_000;
const proxies = 10;
const warmUpSeconds = 5;

export const scaleRows: readonly Row[] = [3, 5, 7].map((members) => ({
  id: `scale-${members}`,
  what: `${members} members: writes, ${waiting.toLocaleString('en')} waiting clients, ${proxies} workers behind proxies`,
  long: true,
  play: (context) => play(members, context),
}));

type Turn = {
  readonly puts: LoadResult;
  readonly gets: LoadResult;
  readonly heardMs: number;
  readonly through: LoadResult;
};

/** Runs one side at a time, because even idle members of the other side would use part of the host. */
async function play(members: number, context: Context): Promise<readonly Figure[]> {
  const { folder, seconds, sides } = context;
  const results = await turns(context, async (side, round): Promise<Turn> => {
    const place = join(folder, String(round));
    await using trio = await Trio.start({ side: sides[side], folder: place, members });
    const ask = (
      writes: number,
      urls: readonly string[],
      forSeconds: number,
    ): Promise<LoadResult> =>
      load(folder, { name: `scale-${writes}`, writes }, { urls, connections, seconds: forSeconds });
    const urls = trio.members.map(({ client }) => client);
    await ask(1, urls, warmUpSeconds);
    const puts = await ask(1, urls, seconds);
    const gets = await ask(0, urls, seconds);
    await fanOut(v2Watch, trio, 'warm', waiting);
    const { tookMs: heardMs } = await fanOut(v2Watch, trio, 'heard', waiting);
    const workers = Array.from({ length: proxies }, (_, i) =>
      startProxy(trio, place, `http://127.76.${i + 1}.${side + 1}:2379`, `proxy${i + 1}`),
    );
    try {
      await Promise.all(workers.map(({ client }) => serves(client)));
      const through = await ask(
        1,
        workers.map(({ client }) => client),
        seconds,
      );
      return { puts, gets, heardMs, through };
    } finally {
      await Promise.all(workers.map((worker) => end(worker)));
    }
  });
  return [
    figure(results, 'PUT, 64 connections', '/s', ({ puts }) => puts.perSecond),
    figure(results, 'GET, 64 connections', '/s', ({ gets }) => gets.perSecond),
    figure(results, 'one write to 5,000 watchers, last response', 'ms', ({ heardMs }) => heardMs),
    figure(results, 'PUT through 10 proxies', '/s', ({ through }) => through.perSecond),
  ];
}
