// Tests how Corral adapts to a test suite: whether runs can reuse an API server, whether they can
// run in parallel, and how the time is divided among them.
import { expect, it } from 'vitest';
import { getVerdict } from '../../src/index.js';
import type { ScriptedRun } from './scripted-run.js';
import { searchOperator } from './scripted-search.js';

function runRobustOperator(run: ScriptedRun): void {
  run.overrides = { hasReusedServer: run.options.needsNewServer !== true, ...run.overrides };
  run.watch();
  for (const object of ['Pod a', 'Claim a', 'Volume a']) {
    if (!run.write('operator', 'create', object)) run.write('operator', 'create', object);
  }
}

it.each([
  ['from the first run on', 1],
  ['from the second run on', 2],
])(
  'starts a new API server for each run when a test fails on a reused server %s',
  async (_, firstFailing) => {
    const { result, progress } = await searchOperator((run) => {
      runRobustOperator(run);
      if (run.options.needsNewServer !== true && run.number >= firstFailing)
        run.fail('already exists');
    });

    expect(progress).toContain('orders fails on a reused server');
    expect([getVerdict(result), result.survived.length, result.coverage?.setAside]).toEqual([
      'survived',
      3,
      [],
    ]);
  },
);

it('keeps reusing the API server when a test fails only once', async () => {
  const newServerRequests: unknown[] = [];

  await searchOperator((run) => {
    runRobustOperator(run);
    newServerRequests.push(run.options.needsNewServer);
    if (run.number === 1) run.fail('by chance');
  }).catch(() => undefined);

  expect(new Set(newServerRequests)).toEqual(new Set([false]));
});

it('runs one job at a time and explains why when the operator listens on a fixed port', async () => {
  const getProgress = async (fixedPorts: readonly number[]): Promise<string> => {
    const script = (run: ScriptedRun): void => {
      run.overrides = { fixedPorts };
      runRobustOperator(run);
    };
    return (await searchOperator(script, { jobs: 4 })).progress;
  };

  const [fixed, free] = [await getProgress([8080]), await getProgress([])];

  expect(fixed).toContain('one job at a time: the tests listen on port 8080');
  expect(fixed).not.toContain('in parallel');
  expect(free).toContain('jobs in parallel');
});

it('starts injecting faults early instead of first running every test without a fault', async () => {
  const script = (run: ScriptedRun): void => {
    run.now = 10_000;
    run.watch();
    for (const kind of 'ABCDEFGHIJKL') {
      if (!run.write('operator', 'create', `${kind} a`))
        run.write('operator', 'create', `${kind} a`);
    }
  };
  const tests = Array.from({ length: 20 }, (_value, i) => `test ${i}`);

  const { runs } = await searchOperator(script, { tests, timeMs: 60_000 });

  const faults = runs.slice(0, 18).filter((description) => description !== 'baseline');
  expect(faults.length).toBeGreaterThan(9);
});

it('reports a difference as inconclusive when the search is aborted before a rerun confirms it', async () => {
  const controller = new AbortController();
  const script = (run: ScriptedRun): void => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    run.write('operator', 'create', 'Claim a');
    run.cleanUp('Order tea');
    if (run.options.pause !== undefined) controller.abort();
  };

  const { result } = await searchOperator(script, { signal: controller.signal });

  expect([result.toReview.length, result.unclear.length, getVerdict(result)]).toEqual([
    0,
    1,
    'untested',
  ]);
});
