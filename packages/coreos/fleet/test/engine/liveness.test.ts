// When an engine forgets a missing machine, whose vote for an outage may still count.
import { expect, it } from 'vitest';
import { hasOutlastedVoters, updateLiveness } from '../../src/engine/liveness.js';
import type { MachineLiveness } from '../../src/engine/liveness.js';
import type { SchedulingState } from '../../src/model/snapshot.js';
import { buildJob, buildMachine } from '../support/builders.js';

const agentTtlMs = 30_000;
const seenAtStart: MachineLiveness = {
  storeAvailableSinceMs: -Infinity,
  lastSeenMs: new Map(['m1', 'm2', 'm3'].map((id) => [id, 0])),
};

function buildState(ids: readonly string[], target?: string): SchedulingState {
  const machines = new Map(ids.map((id) => [id, buildMachine(id)]));
  const jobs = new Map([['a.service', { ...buildJob('a.service'), target }]]);
  return { machines, jobs, index: 1 };
}

function remembersM3(nowMs: number, liveness: MachineLiveness, target?: string): boolean {
  const cluster = buildState(['m1', 'm2'], target);
  return updateLiveness(cluster, { nowMs, liveness, agentTtlMs }).lastSeenMs.has('m3');
}

it('forgets a machine after one TTL, unless units are still placed on it', () => {
  expect(remembersM3(agentTtlMs - 1, seenAtStart)).toBe(true);
  expect(remembersM3(agentTtlMs, seenAtStart)).toBe(false);
  expect(remembersM3(10 * agentTtlMs, seenAtStart, 'm3')).toBe(true);
});

it.each([
  ['a store outage', { ...seenAtStart, storeAvailableSinceMs: 0 }],
  [
    'a minority',
    updateLiveness(buildState(['m1']), { nowMs: 0, liveness: seenAtStart, agentTtlMs }),
  ],
])('remembers machines and distrusts silence for two TTLs after %s', (_name, liveness) => {
  const timesMs = [2 * agentTtlMs - 1, 2 * agentTtlMs];
  const trustsSilence = (nowMs: number): boolean =>
    hasOutlastedVoters(buildState(['m1', 'm2']), { nowMs, liveness, agentTtlMs });

  expect(timesMs.map((nowMs) => remembersM3(nowMs, liveness))).toEqual([true, false]);
  expect(timesMs.map(trustsSilence)).toEqual([false, true]);
});
