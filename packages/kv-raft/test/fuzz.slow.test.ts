// Sends the same random requests to Corral and etcd 3.4. The responses must match, Corral must
// return no 5xx that etcd does not, and no request may hang. FUZZ_REQUESTS sets the number of
// requests, and FUZZ_SEED reproduces a run.
import { randomPrng, seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { Connection, disagreement } from './fuzz/both.js';
import type { Reply } from './fuzz/both.js';
import { randomRequest, sweep } from './fuzz/requests.js';
import { get, parsed } from './support/exchange.js';
import type { Asked } from './support/exchange.js';
import { startSingleMember } from './support/member.js';
import { etcdFound, startEtcd } from './support/programs.js';

const requests = Number(process.env['FUZZ_REQUESTS'] ?? 2_000);
/**
 * The number of server pairs that run concurrently, each with its own seed. This helps because most
 * of the time is spent waiting.
 */
const lanes = Number(process.env['FUZZ_LANES'] ?? 1);
const seed = Number(process.env['FUZZ_SEED'] ?? randomPrng().below(2 ** 31));
const disagreementsShown = 20;
/** The store is emptied after this many requests, so that listings stay short. */
const sweepEvery = 2_000;

describe.runIf(etcdFound)('random requests', () => {
  it(
    `get the same responses as from etcd (FUZZ_REQUESTS=${requests} FUZZ_LANES=${lanes} FUZZ_SEED=${seed})`,
    { timeout: 60_000 + requests * 60 },
    async () => {
      const each = Math.ceil(requests / lanes);
      const seeds = Array.from({ length: lanes }, (_unused, lane) => seed + lane);

      const told = await Promise.all(seeds.map((own) => disagreements(own, each)));

      const found = seeds.map((own, i) => [`FUZZ_REQUESTS=${each} FUZZ_SEED=${own}`, told[i]]);
      expect(found.filter(([, differences]) => differences?.length !== 0)).toEqual([]);
    },
  );
});

async function disagreements(own: number, count: number): Promise<readonly string[]> {
  const prng = seededPrng(own);
  await using member = await startSingleMember();
  await using etcd = await startEtcd(['--cors', 'http://nobody.example:80']);
  using ours = new Connection(member.url);
  using theirs = new Connection(etcd.url);
  const told: string[] = [];
  let index = 0;

  const compare = async (asked: Asked): Promise<Reply> => {
    const [mine, real] = await Promise.all([ours.send(asked), theirs.send(asked)]);
    const difference = disagreement(asked, mine, real);
    if (difference !== undefined) told.push(difference);
    return mine;
  };
  for (let i = 1; i <= count && told.length < disagreementsShown; i += 1) {
    const { index: after } = await compare(randomRequest(prng, index));
    index = Math.max(index, Number(after ?? 0));
    if (i % sweepEvery !== 0) continue;
    for (const asked of sweep(await keysOf(member.url))) await compare(asked);
  }
  if ((await get(member.url, '/version')).status !== 200) told.push('Corral no longer responds');
  const errors = member.log.lines.filter(({ level }) => level === 'error');
  return [...told, ...errors.map(({ message }) => `Corral logged an error: ${message}`)];
}

async function keysOf(url: string): Promise<readonly string[]> {
  const nodes = parsed(await get(url, '/v2/keys')).node?.nodes ?? [];
  return nodes.map(({ key = '' }) => key);
}
