import { expect, test } from 'vitest';
import { describeScale, measureScale } from '../../src/runs/scale.js';

test("measures the workers' load at startup, in steady state and during failover", async () => {
  const workers = 6;
  const report = await measureScale({ workers, members: 3, seed: 1 });
  // Each worker checks who the fleet engine leader is every 2 seconds, and renews its own key up to
  // six times per 30 seconds.
  expect(report.calm.reads).toBeGreaterThanOrEqual(workers / 2);
  expect(report.calm.writes).toBeGreaterThanOrEqual(Math.floor((workers * 5) / 30));
  expect(report.start.busiest).toBeGreaterThan(report.calm.busiest);
  expect(report.failover.writes).toBeGreaterThan(0);
  expect(describeScale(report)).toMatch(/^6 workers on 3 members/);
});
