// What a search finds out by itself about a suite: whether its runs can share an API server, and a machine.
import { expect, it } from 'vitest';
import { verdictOf } from '../../src/index.js';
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
  expect([verdictOf(found), found.survived.length, found.coverage?.setAside]).toEqual([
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
  expect(fixed).not.toContain('side by side');
  expect(free).toContain('jobs side by side');
});
