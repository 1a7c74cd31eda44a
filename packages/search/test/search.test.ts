// The search of `corral try`, side by side on several clusters.
import { once } from 'node:events';
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import type { Failure } from '@corral/witness';
import { search } from '../src/runs/search.js';
import type { Stage } from '../src/runs/stage.js';

const cases = ['a', 'b', 'c', 'd'].map((name): Failure => ({ name, count: 1, kind: 'late-start' }));
const passed = {
  protocol: 'etcd' as const,
  from: 0,
  code: 0,
  isHung: false,
  lengthMs: 1,
  output: [],
  seen: [],
};

/** Its cluster breaks down at that failure. */
function stageUntil(last = ''): Pick<Stage, 'run'> {
  return {
    run: (options) =>
      options.failure?.name === last
        ? Promise.reject(new Error('no leader within 60 s'))
        : Promise.resolve({ ...passed, failure: options.failure }),
  };
}

it.each([
  ['alone', [stageUntil('b')], ['a']],
  ['beside another', [stageUntil('a'), stageUntil()], ['b', 'c', 'd']],
])('keeps what was found when a cluster breaks down %s', async (_, stages, found) => {
  const said: string[] = [];
  const { outcomes, problems } = await search(stages, {
    cases,
    known: {
      protocol: 'etcd',
      vocabulary: { paths: [], words: [] },
      plain: { tries: 3, failed: 0 },
      limitMs: 1,
    },
    end: Infinity,
    signal: new AbortController().signal,
    say: (text) => void said.push(text),
  });

  expect(outcomes.map(({ failure }) => failure.name)).toEqual(found);
  expect(problems).toHaveLength(1);
  expect(said.join('')).toMatch(/ {2}! [ab]#1=late-start: no leader within 60 s\n/);
});

it('ends the run that is under way when the time is over, and takes nothing from it', async () => {
  const passing = stageUntil();
  let cut = 0;
  /** The first run is quick, the second one goes on until it is ended. */
  const stage: Pick<Stage, 'run'> = {
    run: async (options) => {
      const end = options.signal;
      if (options.failure?.name !== 'a' && end?.aborted === false) {
        await once(end, 'abort');
        cut += 1;
      }
      return passing.run(options);
    },
  };

  const { outcomes, problems } = await search([stage], {
    cases,
    known: {
      protocol: 'etcd',
      vocabulary: { paths: [], words: [] },
      plain: { tries: 3, failed: 0 },
      limitMs: 1,
    },
    end: systemClock.now() + 100,
    signal: new AbortController().signal,
    say: () => undefined,
  });

  expect(outcomes.map(({ failure }) => failure.name)).toEqual(['a']);
  expect(cut).toBe(1);
  expect(problems).toEqual([]);
});
