// Tests how the scheduler interleaves and cancels long-running tasks.
import { expect, it } from 'vitest';
import { Scheduler } from '../../../../src/api/v3/machine/scheduler.js';

/** A scheduler whose event-loop iterations the test runs by hand. */
function createFixture() {
  const deferred: (() => void)[] = [];
  const steps: string[] = [];
  const scheduler = new Scheduler(
    (run) => deferred.push(run),
    () => steps.push('finished'),
  );
  const runIteration = async (): Promise<void> => {
    deferred.shift()?.();
    await new Promise((resolve) => setImmediate(resolve));
  };
  function* work(name: string, stepCount: number): Generator<undefined, string> {
    try {
      for (let step = 1; step < stepCount; step += 1) {
        steps.push(`${name}${step}`);
        yield;
      }
      return name;
    } finally {
      steps.push(`${name} exited`);
    }
  }
  return { scheduler, runIteration, steps, work, deferredCount: () => deferred.length };
}

it('returns the result of short work synchronously', () => {
  const { scheduler, work, deferredCount } = createFixture();

  expect(scheduler.run(work('a', 1))).toBe('a');
  expect(deferredCount()).toBe(0);
});

it('starts only one long task per event-loop iteration', () => {
  const { scheduler, steps, work } = createFixture();

  for (const name of ['a', 'b', 'c']) void scheduler.run(work(name, 3));

  expect(steps).toEqual(['a1']);
});

it('runs one step per iteration, however many tasks wait', async () => {
  const { scheduler, runIteration, steps, work, deferredCount } = createFixture();
  const results = Promise.all([scheduler.run(work('a', 3)), scheduler.run(work('b', 3))]);
  const stepsPerIteration: number[] = [];

  while (deferredCount() > 0) {
    const before = steps.filter((step) => /\d/.test(step)).length;
    await runIteration();
    stepsPerIteration.push(steps.filter((step) => /\d/.test(step)).length - before);
  }

  expect(await results).toEqual(['a', 'b']);
  expect(stepsPerIteration).toEqual([1, 1, 0, 1, 0]);
  expect(steps.filter((step) => /\d/.test(step))).toEqual(['a1', 'a2', 'b1', 'b2']);
});

it("abandons a task when its client cancels, and still calls the client's own onCancel", async () => {
  const { scheduler, runIteration, steps, work, deferredCount } = createFixture();
  const client = { onCancel: () => void steps.push('canceled') };
  const result = Promise.resolve(scheduler.run(work('a', 100), client));
  const rejection = expect(result).rejects.toMatchObject({ code: 1 });

  await runIteration();
  client.onCancel();
  await runIteration();

  await rejection;
  expect(steps).toEqual(['a1', 'a2', 'canceled', 'a exited', 'finished']);
  expect(deferredCount()).toBe(0);
});

it('does not start a delayed task if its client cancels during the wait', async () => {
  const { scheduler, steps, work } = createFixture();
  const client = { onCancel: () => void steps.push('canceled') };
  const start = () => scheduler.run(work('a', 1), client);
  let release = (): void => undefined;
  const wait = new Promise<void>((resolve) => (release = resolve));
  const rejection = expect(scheduler.runBehind(wait, start, client)).rejects.toMatchObject({
    code: 1,
  });

  client.onCancel();
  release();

  await rejection;
  expect(steps).toEqual(['canceled']);
  expect(await scheduler.runBehind(wait, start, client)).toBe('a');
});
