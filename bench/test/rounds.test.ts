// Tests the order in which `runRounds` measures Corral (side 0) and the server that it is compared
// with (side 1).
import { expect, it } from 'vitest';
import { runRounds } from '../src/harness/benchmark.js';

it('alternates which side is measured first in each round', async () => {
  const order: number[] = [];

  const results = await runRounds({ rounds: 3, log: () => undefined }, (side, round) => {
    order.push(side);
    return Promise.resolve(`${side} in ${round}`);
  });

  expect(order).toEqual([0, 1, 1, 0, 0, 1]);
  expect(results).toEqual([
    ['0 in 0', '0 in 1', '0 in 2'],
    ['1 in 0', '1 in 1', '1 in 2'],
  ]);
});
