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
      rate: 60,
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
