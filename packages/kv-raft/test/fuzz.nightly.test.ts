// Sends the same random requests to Corral and etcd 3.4. The responses must match, Corral must
// return no 5xx that etcd does not, and no request may hang. FUZZ_REQUESTS sets the number of
// requests, and FUZZ_SEED reproduces a run.
import { randomPrng, seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { Connection, describeDifference } from './fuzz/compare.js';
import type { FuzzResponse } from './fuzz/compare.js';
import { randomRequest, cleanupRequests } from './fuzz/requests.js';
import { get, parseV2Response } from './support/api/exchange.js';
import type { RawRequest } from './support/api/exchange.js';
import { startSingleMember } from './support/member.js';
import { hasEtcd, startEtcd } from './support/programs.js';

const requests = Number(process.env['FUZZ_REQUESTS'] ?? 2_000);
/**
 * The number of Corral and etcd pairs that are fuzzed concurrently, each with its own seed. This
 * speeds up the test, which mostly waits for I/O.
 */
const lanes = Number(process.env['FUZZ_LANES'] ?? 1);
const seed = Number(process.env['FUZZ_SEED'] ?? randomPrng().below(2 ** 31));
const disagreementsMax = 20;
/** The store is emptied after this many requests, so that listings stay short. */
const cleanupIntervalRequests = 2_000;

describe.runIf(hasEtcd)('random requests', () => {
  it(
    `get the same responses as from etcd (FUZZ_REQUESTS=${requests} FUZZ_LANES=${lanes} FUZZ_SEED=${seed})`,
    { timeout: 60_000 + requests * 60 },
    async () => {
      const requestsPerLane = Math.ceil(requests / lanes);
      const seeds = Array.from({ length: lanes }, (_unused, lane) => seed + lane);

      const differencesByLane = await Promise.all(
        seeds.map((laneSeed) => findDisagreements(laneSeed, requestsPerLane)),
      );

      const results = seeds.map((laneSeed, i) => [
        `FUZZ_REQUESTS=${requestsPerLane} FUZZ_SEED=${laneSeed}`,
        differencesByLane[i],
      ]);
      expect(results.filter(([, differences]) => differences?.length !== 0)).toEqual([]);
    },
  );
});

async function findDisagreements(laneSeed: number, count: number): Promise<readonly string[]> {
  const prng = seededPrng(laneSeed);
  await using member = await startSingleMember();
  await using etcd = await startEtcd(['--cors', 'http://nobody.example:80']);
  using corralConnection = new Connection(member.url);
  using etcdConnection = new Connection(etcd.url);
  const differences: string[] = [];
  let index = 0;

  const compare = async (request: RawRequest): Promise<FuzzResponse> => {
    const [corralReply, etcdReply] = await Promise.all([
      corralConnection.send(request),
      etcdConnection.send(request),
    ]);
    const difference = describeDifference(request, corralReply, etcdReply);
    if (difference !== undefined) differences.push(difference);
    return corralReply;
  };
  for (let i = 1; i <= count && differences.length < disagreementsMax; i += 1) {
    const { index: replyIndex } = await compare(randomRequest(prng, index));
    index = Math.max(index, Number(replyIndex ?? 0));
    if (i % cleanupIntervalRequests !== 0) continue;
    for (const request of cleanupRequests(await listKeys(member.url))) await compare(request);
  }
  if ((await get(member.url, '/version')).status !== 200)
    differences.push('Corral no longer responds');
  const errors = member.log.lines.filter(({ level }) => level === 'error');
  return [...differences, ...errors.map(({ message }) => `Corral logged an error: ${message}`)];
}

async function listKeys(url: string): Promise<readonly string[]> {
  const nodes = parseV2Response(await get(url, '/v2/keys')).node?.nodes ?? [];
  return nodes.map(({ key = '' }) => key);
}
