// Tests a leader whose syncs are slow, with the real WAL on a simulated disk.
import { expect, it, vi } from 'vitest';
import { profile } from '../../src/options/profiles.js';
import { LeaderQuorumChecker } from '../../src/simulation/leader-quorum-checker.js';
import { Simulation } from '../../src/simulation/simulation.js';

async function startWithLeader(failover: 'etcd' | 'quick') {
  const network = { delayMs: 1, tailMs: 0, loss: 0, resendMs: 200 };
  const settings = { members: 3, tickMs: 100, clockSpread: 0, faultyMs: 20_000, network, failover };
  const sim = new Simulation({ seed: 1, change: profile('calm', settings) });
  sim.start();
  await sim.loop.runUntil(3_000);
  const leader = sim.machines.find(({ isLeader }) => isLeader);
  if (leader === undefined) throw new Error('there is no leader');
  return { sim, leader };
}

it.each([
  { failover: 'etcd', slowMs: 3_000, isReplaced: true },
  { failover: 'etcd', slowMs: 1_200, isReplaced: false },
  { failover: 'quick', slowMs: 3_000, isReplaced: false },
] as const)(
  'with $failover failover and syncs of $slowMs ms, the leader is replaced: $isReplaced',
  async ({ failover, slowMs, isReplaced }) => {
    const { sim, leader } = await startWithLeader(failover);

    leader.disk.slowMs = slowMs;
    await sim.loop.runUntil(10_000);

    expect(sim.machines.filter(({ isLeader }) => isLeader).map((m) => m !== leader)).toEqual([
      isReplaced,
    ]);
  },
);

it.each([
  { slowMs: 300, isExempt: false },
  { slowMs: 60_000, isExempt: true },
])(
  'with syncs of $slowMs ms, a leader without a majority is exempt from stepping down: $isExempt',
  async ({ slowMs, isExempt }) => {
    const { sim, leader } = await startWithLeader('etcd');
    leader.disk.slowMs = slowMs;
    await sim.loop.runUntil(4_000);
    const verdicts = vi.spyOn(sim.verdicts, 'expect');
    const checker = new LeaderQuorumChecker(sim);
    leader.lastHeardAt.clear();

    checker.check();

    expect([leader.isLeader, leader.server?.isBlocked]).toEqual([true, isExempt]);
    expect(verdicts).toHaveBeenCalledTimes(isExempt ? 0 : 1);
  },
);
