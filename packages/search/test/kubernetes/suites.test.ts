// What a search finds out by itself about a suite: whether its runs can share an API server and a machine, and where its
// time is best spent.
import { expect, it } from 'vitest';
import { getVerdict } from '../../src/index.js';
import { searchOperator } from './played.js';
import type { Play } from './played.js';

function robust(play: Play): void {
  play.extra = { hasReusedServer: play.options.needsNewServer !== true, ...play.extra };
  play.watch();
  for (const one of ['Pod a', 'Claim a', 'Volume a']) {
    if (!play.write('operator', 'create', one)) play.write('operator', 'create', one);
  }
}

it.each([
  ['from the first run on', 1],
  ['from the second run on', 2],
])('gives each run a new server where a test fails on a reused one %s', async (_, first) => {
  const { found, said } = await searchOperator((play) => {
    robust(play);
    if (play.options.needsNewServer !== true && play.number >= first) play.fail('already exists');
  });

  expect(said).toContain('orders fails on a reused server');
  expect([getVerdict(found), found.survived.length, found.coverage?.setAside]).toEqual([
    'survived',
    3,
    [],
  ]);
});

it('does not take one flaky run for that', async () => {
  const asked: unknown[] = [];

  await searchOperator((play) => {
    robust(play);
    asked.push(play.options.needsNewServer);
    if (play.number === 1) play.fail('by chance');
  }).catch(() => undefined);

  expect(new Set(asked)).toEqual(new Set([false]));
});

it('runs one job at a time where the manager listens on a fixed port, and says why', async () => {
  const saidWith = async (fixedPorts: readonly number[]): Promise<string> => {
    const script = (play: Play): void => {
      play.extra = { fixedPorts };
      robust(play);
    };
    return (await searchOperator(script, { jobs: 4 })).said;
  };

  const [fixed, free] = [await saidWith([8080]), await saidWith([])];

  expect(fixed).toContain('one job at a time: the tests listen on port 8080');
  expect(fixed).not.toContain('in parallel');
  expect(free).toContain('jobs in parallel');
});

it.each([
  ['too short for all tests, new kinds of faults come before more tests', 60_000, true],
  ['long enough, each test gets a fault first', Infinity, false],
])('where the time is %s', async (_, timeMs, isDeep) => {
  const script = (play: Play): void => {
    play.now = 10_000;
    play.watch();
    for (const kind of 'ABCDEFGHIJKL') {
      if (!play.write('operator', 'create', `${kind} a`))
        play.write('operator', 'create', `${kind} a`);
    }
  };
  const tests = Array.from({ length: 20 }, (_one, i) => `test ${i}`);

  const { runs } = await searchOperator(script, { tests, timeMs });

  const faults = runs.slice(0, 18).filter((one) => one !== 'baseline');
  expect(faults.length > 9).toBe(isDeep);
});

it('has no clear result for a difference that was seen once when the time ended', async () => {
  const off = new AbortController();
  const script = (play: Play): void => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    play.write('operator', 'create', 'Claim a');
    play.cleanUp('Order tea');
    if (play.options.pause !== undefined) off.abort();
  };

  const { found } = await searchOperator(script, { signal: off.signal });

  expect([found.toReview.length, found.unclear.length, getVerdict(found)]).toEqual([
    0,
    1,
    'untested',
  ]);
});
