// Tests starts of a node that overlap with other starts, a stop or a reboot.
import { expect, it } from 'vitest';
import { StartCoordinator } from '../../../src/nodes/lifecycle/start-coordinator.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

/** Returns a coordinator whose starts block until `release` is called. */
function createFixture(): {
  readonly coordinator: StartCoordinator;
  readonly start: () => Promise<void>;
  readonly release: () => void;
  readonly startCount: () => number;
} {
  const coordinator = new StartCoordinator(new MemoryNode(testPlan().nodes[0]!));
  let [count, release] = [0, (): void => undefined];
  const released = new Promise<void>((resolve) => (release = resolve));
  const start = (): Promise<void> =>
    coordinator.join(async (throwIfCanceled) => {
      count += 1;
      await released;
      throwIfCanceled();
    });
  return { coordinator, start, release: () => release(), startCount: () => count };
}

it('runs one start for concurrent callers', async () => {
  const { start, release, startCount } = createFixture();

  const bothStarts = Promise.all([start(), start()]);
  release();
  await bothStarts;

  expect(startCount()).toBe(1);
});

it('rejects a canceled start, but resolves a start that is replaced by a reboot', async () => {
  const canceled = createFixture();
  const rebooted = createFixture();
  const first = canceled.start();
  const second = rebooted.start();

  canceled.coordinator.cancel();
  const reboot = rebooted.coordinator.replace(() => Promise.resolve());
  canceled.release();
  rebooted.release();

  await expect(first).rejects.toThrow('n1 was ended while it was starting');
  await expect(Promise.all([second, reboot])).resolves.toHaveLength(2);
});
