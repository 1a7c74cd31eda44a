import { expect, test } from 'vitest';
import { describeScale, measureScale } from '../../src/runs/scale.js';

test("a worker's steady-state load does not grow with the cluster", async () => {
  const measure = (workers: number) => measureScale({ workers, members: 3, seed: 1 });
  const [small, large] = [await measure(25), await measure(100)];

  expect(large.calm.kilobytes).toBeLessThan(4.4 * small.calm.kilobytes);
  // Each worker renews its key six times per 30 seconds, and needs about as many reads.
  expect(large.calm.writes).toBeGreaterThanOrEqual(100 / 5);
  expect(large.calm.reads).toBeLessThan(100 / 3);
  expect(large.start.busiest).toBeGreaterThan(large.calm.busiest);
  expect(large.failover.writes).toBeGreaterThan(0);
  expect(describeScale(large)).toMatch(/^100 workers on 3 members/);
});
