// Tests that seeds keep their meaning. released-faults.txt was recorded
// from the released implementation, so do not regenerate it.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { createEtcdTarget, toEtcdLayout } from '../../src/check/etcd-target.js';
import { planSeededFaults } from '../../src/check/fault-schedule.js';
import { readSchedule } from '../../src/engine/parse-schedule.js';
import { planReplay, runRounds } from '../../src/engine/runner.js';
import type { RoundPlan } from '../../src/engine/runner.js';
import type { Schedule } from '../../src/engine/schedule.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createFakeEtcdCluster, createView } from '../support/fake-etcd-cluster.js';
import { createBusyClient } from '../support/fake-service.js';

const recording = readFileSync(new URL('released-faults.txt', import.meta.url), 'utf8');
const faults = [
  'kill',
  'pause',
  'stop',
  'partition',
  'one-way',
  'refuse',
  'reset',
  'slow',
  'drop',
  'power-loss',
  'disk',
  'clock',
] as const;
const defaults = { workload: 'register', clients: 1, seed: 1, timeMs: 100_000, faults } as const;

async function runOnEngine(plan: RoundPlan, seed: number) {
  const cluster = createFakeEtcdCluster();
  const target = createEtcdTarget(cluster, toEtcdLayout(createView()), {
    clients: [createBusyClient()],
    hasAnomaly: () => Promise.resolve(false),
    violated: new AbortController().signal,
  });
  const { schedule } = await installFakeClock().settle(
    runRounds(target, plan, { ...defaults, seed }),
  );
  return { schedule, events: cluster.events };
}

describe.for([
  [1, 1],
  [2, 3],
  [3, 3],
] as const)('seed %i with at most %i faulty members', ([seed, victimsMax]) => {
  const options = { ...defaults, seed };
  const expected = (recording.split(/^seed .*$/m)[seed] ?? '').trim().split('\n');
  const runSeeded = () => runOnEngine(planSeededFaults(options, { central: 3, victimsMax }), seed);

  it('gets the released faults from a check', async () => {
    expect((await runSeeded()).events.slice(0, expected.length)).toEqual(expected);
  });

  it('saves a schedule that replays the same faults with another seed', async () => {
    const { schedule, events } = await runSeeded();
    const saved = readSchedule(JSON.parse(JSON.stringify(schedule)) as Schedule);

    expect((await runOnEngine(planReplay(saved), 99)).events).toEqual(events);
  });
});
