// Tests which node an isolation hits, and when it ends, on a service whose responses each test scripts.
import { seededPrng, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { Round } from '../../src/engine/schedule.js';
import { isolatePrimary } from '../../src/engine/situations.js';
import { prepareFaults } from '../../src/service/run-faults.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createFakeService, layout, toRound } from '../support/fake-service.js';

/** `seconds` is the time since the injection, or -1 while no fault is active. Each write has one of three shards. */
type Request = { readonly node: string; readonly shard: number; readonly seconds: number };

type Script = {
  /** Whether the write is acknowledged. Default: all are. */
  readonly write?: (request: Request) => boolean | 'hang';
  readonly primary?: (request: Request) => string | readonly string[];
};

const isolation = isolatePrimary('partition', 1_000);

/** With the seed 0, the first round hits w1 unless other primaries are known. */
async function run({ write, primary }: Script, ...rounds: readonly Round[]) {
  const clock = installFakeClock();
  const prng = seededPrng(1);
  let injectedAt = Infinity;
  const toRequest = (node: string): Request => ({
    node,
    shard: prng.below(3),
    seconds: Math.max(-1, (systemClock.now() - injectedAt) / 1_000),
  });
  const service = createFakeService({
    inject: () => Promise.resolve(void (injectedAt = systemClock.now())),
    heal: () => Promise.resolve((injectedAt = Infinity)),
  });
  const workload = new SetWorkload(
    {
      nodes: layout.targets,
      clients: 3,
      rate: 30,
      add(_, { node }) {
        const result = write?.(toRequest(node)) ?? true;
        if (result === 'hang') return new Promise(() => undefined);
        return result ? Promise.resolve() : Promise.reject(new Error('unavailable'));
      },
      read: () => Promise.resolve([]),
      findPrimary: primary && (({ node }) => Promise.resolve(primary(toRequest(node)))),
    },
    { ids: new IdSequence() },
  );
  await clock.settle(workload.start());
  const schedule = { version: 1, rounds } as const;
  const result = await clock.settle(
    prepareFaults(service, { seed: 0, forMs: 1, schedule })([workload]),
  );
  await clock.settle(workload.halt());
  return { ...result, heldSeconds: Number(result.injected[0]?.holdMs) / 1_000 };
}

describe('a sharded service that names its primaries', () => {
  it('lets them take turns, and keeps the other nodes as the first replicas', async () => {
    const round = toRound('pause primary,replica-1');

    const { injected, schedule, tookTurns } = await run(
      { primary: ({ node }) => (node === 'w1' ? ['w1', 'w2'] : ['w2', 'w1']) },
      round,
      round,
    );

    expect(injected.map(({ faults }) => faults[0]?.nodes.join())).toEqual(['w1,w3', 'w2,w3']);
    expect(schedule.rounds).toEqual([round, round]);
    expect(tookTurns).toBe(false);
  });

  it.for<[string, Script['primary'] & {}]>([
    ['names', ({ node }) => node],
    ['lists', ({ node }) => [node, 'w1']],
  ])('has no known primary if the %s differ', async ([, primary]) => {
    expect((await run({ primary }, toRound('pause primary'))).tookTurns).toBe(true);
  });

  it.for([[['w1', 'w2']], [['w2']]])(
    'is isolated until the list changes from %j to one with a new primary',
    async ([meanwhile = []]) => {
      const { heldSeconds, situations } = await run(
        {
          primary: ({ seconds }) =>
            seconds < 0 ? ['w1', 'w2'] : seconds < 30 ? meanwhile : ['w2', 'w3'],
        },
        isolation,
      );

      expect(heldSeconds).toBeGreaterThan(30);
      expect(heldSeconds).toBeLessThan(33);
      expect(situations).toEqual(['isolated-primary']);
    },
  );
});

const isBefore = ({ seconds }: Request, limit: number): boolean => seconds >= 0 && seconds < limit;
const isIsolated = (request: Request): boolean => request.node === 'w1' && request.seconds >= 0;

describe.for([8, 30])('without a known primary, and with a failover of %i s', (failover) => {
  const isOutage = (request: Request): boolean => isBefore(request, failover);

  it.for<[string, Script['write'] & {}, Round?]>([
    ['all writes fail', (request) => !isIsolated(request) && !isOutage(request)],
    ['all writes hang', (request) => (isIsolated(request) || isOutage(request) ? 'hang' : true)],
    [
      "one shard's writes fail",
      (request) => !isIsolated(request) && !(isOutage(request) && request.shard === 0),
    ],
    [
      "one shard's writes hang",
      (request) =>
        !isIsolated(request) && (isOutage(request) && request.shard === 0 ? 'hang' : true),
    ],
    [
      'another shard fails over sooner',
      (request) => !isIsolated(request) && !isBefore(request, [failover, 4, 0][request.shard] ?? 0),
    ],
    [
      'the isolated node keeps acknowledging',
      (request) => isIsolated(request) || !isOutage(request),
    ],
    [
      "a replica rejects writes until it takes over one shard's",
      (request) => (request.node === 'w3' ? request.seconds >= failover : !isIsolated(request)),
    ],
    [
      'every client finds its way around a paused node',
      (request) => !(isOutage(request) && request.shard === 0),
      isolatePrimary('pause', 1_000),
    ],
  ])('an isolation ends soon after the failover if %s', async ([, write, round = isolation]) => {
    const { heldSeconds, situations, tookTurns } = await run({ write }, round);

    expect(heldSeconds).toBeGreaterThan(failover);
    expect(heldSeconds).toBeLessThan(failover + 10);
    expect({ situations, tookTurns }).toEqual({ situations: [round.name], tookTurns: true });
  });
});

it.for<[string, Script['write'] & {}]>([
  ['no write stops', () => true],
  ["only the isolated node's writes stop", (request) => !isIsolated(request)],
  ['the errors continue', ({ seconds }) => seconds < 0],
  ["one shard's errors continue", ({ seconds, shard }) => seconds < 0 || shard > 0],
  [
    "one node's errors continue",
    (request) => request.seconds < 0 || (request.node === 'w2' && !isBefore(request, 8)),
  ],
  [
    'the other nodes fail only for a moment',
    (request) => !isIsolated(request) && !isBefore(request, 0.3),
  ],
  [
    'the other nodes have rare errors',
    (request) => !isIsolated(request) && !(request.seconds > 0 && request.seconds % 6 < 0.1),
  ],
  [
    'all writes may have resumed on the isolated node',
    (request) => !isBefore(request, 10) || 'hang',
  ],
])('without a known primary, an isolation lasts 45 s if %s', async ([, write]) => {
  expect(await run({ write }, isolation)).toMatchObject({ heldSeconds: 45, situations: [] });
});

it('ends an isolation when a primary of another shard has taken over, and the writes have resumed', async () => {
  const { heldSeconds } = await run(
    {
      primary: ({ seconds }) => (seconds < 0 ? ['w1', 'w2'] : ['w2']),
      write: (request) => !isIsolated(request) && !(isBefore(request, 8) && request.shard === 0),
    },
    isolation,
  );

  expect(heldSeconds).toBeGreaterThan(8);
  expect(heldSeconds).toBeLessThan(18);
});
