// How the scheduler interleaves the steps of long-running work, and how the work is canceled.
import { expect, it } from 'vitest';
import { Scheduler } from '../../../../src/api/v3/machine/scheduler.js';

/** A scheduler whose event-loop iterations the test runs by hand. */
function byHand() {
  const deferred: (() => void)[] = [];
  const steps: string[] = [];
  const scheduler = new Scheduler(
    (run) => deferred.push(run),
    () => steps.push('finished'),
  );
  const turn = async (): Promise<void> => {
    deferred.shift()?.();
    await new Promise((resolve) => setImmediate(resolve));
  };
  function* work(name: string, parts: number): Generator<undefined, string> {
    try {
      for (let part = 1; part < parts; part += 1) {
        steps.push(`${name}${part}`);
        yield;
      }
      return name;
    } finally {
      steps.push(`${name} exited`);
    }
  }
  return { scheduler, turn, steps, work, waiting: () => deferred.length };
}

it('returns the result of short work synchronously', () => {
  const { scheduler, work, waiting } = byHand();

  expect(scheduler.run(work('a', 1))).toBe('a');
  expect(waiting()).toBe(0);
});

it('starts only the first of several long tasks in the current iteration', () => {
  const { scheduler, steps, work } = byHand();

  for (const name of ['a', 'b', 'c']) void scheduler.run(work(name, 3));

  expect(steps).toEqual(['a1']);
});

it('runs one step per iteration, however many tasks wait', async () => {
  const { scheduler, turn, steps, work, waiting } = byHand();
  const both = Promise.all([scheduler.run(work('a', 3)), scheduler.run(work('b', 3))]);
  const perTurn: number[] = [];

  while (waiting() > 0) {
    const before = steps.filter((step) => /\d/.test(step)).length;
    await turn();
    perTurn.push(steps.filter((step) => /\d/.test(step)).length - before);
  }

  expect(await both).toEqual(['a', 'b']);
  expect(perTurn).toEqual([1, 1, 0, 1, 0]);
  expect(steps.filter((step) => /\d/.test(step))).toEqual(['a1', 'a2', 'b1', 'b2']);
});

it('abandons the work of a client that cancels, and still calls its earlier listener', async () => {
  const { scheduler, turn, steps, work, waiting } = byHand();
  const client = { onCancel: () => void steps.push('canceled') };
  const answer = Promise.resolve(scheduler.run(work('a', 100), client));
  const refused = expect(answer).rejects.toMatchObject({ code: 1 });

  await turn();
  client.onCancel();
  await turn();

  await refused;
  expect(steps).toEqual(['a1', 'a2', 'canceled', 'a exited', 'finished']);
  expect(waiting()).toBe(0);
});

it('does not start waiting work if its client cancels meanwhile', async () => {
  const { scheduler, steps, work } = byHand();
  const client = { onCancel: () => void steps.push('canceled') };
  const begin = () => scheduler.run(work('a', 1), client);
  let goOn = (): void => undefined;
  const wait = new Promise<void>((resolve) => (goOn = resolve));
  const refused = expect(scheduler.runBehind(wait, begin, client)).rejects.toMatchObject({
    code: 1,
  });

  client.onCancel();
  goOn();

  await refused;
  expect(steps).toEqual(['canceled']);
  expect(await scheduler.runBehind(wait, begin, client)).toBe('a');
});
