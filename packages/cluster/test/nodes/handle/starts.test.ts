// Tests starts of a node that overlap with other starts, a stop or a reboot.
import { expect, it } from 'vitest';
import { Starts } from '../../../src/nodes/handle/starts.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { planOf } from '../../support/plan.js';

/** Returns a coordinator whose starts block until `release` is called. `startCount` counts the starts that ran. */
function starting(): {
  readonly starts: Starts;
  readonly begin: () => Promise<void>;
  readonly letGo: () => void;
  readonly begun: () => number;
} {
  const starts = new Starts(new MemoryNode(planOf().nodes[0]!));
  let [count, letGo] = [0, (): void => undefined];
  const held = new Promise<void>((resolve) => (letGo = resolve));
  const begin = (): Promise<void> =>
    starts.join(async (checkWanted) => {
      count += 1;
      await held;
      checkWanted();
    });
  return { starts, begin, letGo: () => letGo(), begun: () => count };
}

it('runs one start for concurrent callers', async () => {
  const { begin, letGo, begun } = starting();

  const both = Promise.all([begin(), begin()]);
  letGo();
  await both;

  expect(begun()).toBe(1);
});

it('fails a canceled start, and resolves a start that a reboot replaces', async () => {
  const ended = starting();
  const rebooted = starting();
  const first = ended.begin();
  const second = rebooted.begin();

  ended.starts.end();
  const reboot = rebooted.starts.replace(() => Promise.resolve());
  ended.letGo();
  rebooted.letGo();

  await expect(first).rejects.toThrow('n1 was ended while it was starting');
  await expect(Promise.all([second, reboot])).resolves.toHaveLength(2);
});
