// Tests starts of a node that overlap with other starts, a stop or a reboot.
import { expect, it } from 'vitest';
import { Starts } from '../../../src/nodes/handle/starts.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { planOf } from '../../support/plan.js';

/** Returns a coordinator whose starts block until `release` is called. `startCount` counts the starts that ran. */
function createFixture(): {
  readonly starts: Starts;
  readonly begin: () => Promise<void>;
  readonly letGo: () => void;
  readonly begun: () => number;
} {
  const coordinator = new Starts(new MemoryNode(planOf().nodes[0]!));
  let [count, release] = [0, (): void => undefined];
  const released = new Promise<void>((resolve) => (release = resolve));
  const start = (): Promise<void> =>
    coordinator.join(async (throwIfCanceled) => {
      count += 1;
      await released;
      throwIfCanceled();
    });
  return { starts: coordinator, begin: start, letGo: () => release(), begun: () => count };
}

it('runs one start for concurrent callers', async () => {
  const { begin: start, letGo: release, begun: startCount } = createFixture();

  const bothStarts = Promise.all([start(), start()]);
  release();
  await bothStarts;

  expect(startCount()).toBe(1);
});

it('fails a canceled start, and resolves a start that a reboot replaces', async () => {
  const canceled = createFixture();
  const rebooted = createFixture();
  const first = canceled.begin();
  const second = rebooted.begin();

  canceled.starts.end();
  const reboot = rebooted.starts.replace(() => Promise.resolve());
  canceled.letGo();
  rebooted.letGo();

  await expect(first).rejects.toThrow('n1 was ended while it was starting');
  await expect(Promise.all([second, reboot])).resolves.toHaveLength(2);
});
