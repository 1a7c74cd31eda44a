// Counts the requests that the rounds of a run look at, which must not grow faster than the run.
import type { Operation } from '@corral/history-checker';
import { expect, it } from 'vitest';
import { ViolationMonitor } from '../../src/check/violation-monitor.js';
import { ServiceTarget } from '../../src/service/service-target.js';
import { probe } from '../../src/workload/service-workload.js';
import { listWriters } from '../../src/workload/traffic.js';
import { createFakeService, createWrite } from '../support/fake-service.js';

const requestsPerRound = 5_000;

/** Returns the size of the history at each verification. */
async function verifyService(rounds: number): Promise<readonly number[]> {
  const sizes: number[] = [];
  const operations: Operation[] = [];
  const hasAnomaly = () => {
    sizes.push(operations.length);
    return Promise.resolve(false);
  };
  const workload = {
    history: { operations, marks: [] },
    progress: () => Promise.resolve(),
    isHalted: false,
    failures: [],
    [probe]: { timeoutMs: 1, hasAnomaly },
  };
  const target = new ServiceTarget(createFakeService(), [workload], {});
  for (let i = 0; i < rounds; i += 1) {
    operations.length += requestsPerRound;
    await target.hasAnomaly();
  }
  return sizes;
}

async function verifyEtcd(rounds: number): Promise<readonly number[]> {
  const sizes: number[] = [];
  const counts = { operations: 0 };
  const workload = {
    counts: counts as never,
    get settledHistory() {
      sizes.push(counts.operations);
      return { operations: [], marks: [] };
    },
  };
  await using monitor = new ViolationMonitor({ workloads: [workload] });
  for (let i = 0; i < rounds; i += 1) {
    counts.operations += requestsPerRound;
    await monitor.verify();
  }
  return sizes;
}

it.for([
  ['a service', verifyService],
  ['etcd', verifyEtcd],
] as const)(
  'verifies each early round of %s, and does linear work in a run ten times as long',
  async ([, verify]) => {
    const sum = (sizes: readonly number[]): number => sizes.reduce((a, b) => a + b);

    const growth = sum(await verify(300)) / sum(await verify(30));

    expect(await verify(4)).toHaveLength(4);
    expect(growth).toBeGreaterThan(7);
    expect(growth).toBeLessThan(14);
  },
);

it('finds the recent writers without looking at old requests', () => {
  let visits = 0;
  const old = {
    ...createWrite('w1'),
    get returnedAt() {
      visits += 1;
      return 0;
    },
  };
  const late = { ...createWrite('w2'), invokedAt: 4, returnedAt: 6 };
  const recent = { ...late, node: 'w3', invokedAt: 5 };
  const operations = [...Array.from({ length: 100 }, () => old), late, recent];

  expect(listWriters([{ history: { operations, marks: [] } }], 5)).toEqual(['w3']);
  expect(visits).toBe(1);
});
