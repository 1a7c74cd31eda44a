// Simulates machines that run the real fleetd against a three-member store. Faults affect both
// the machines and the store.
import { expect, it } from 'vitest';
import { runSeed } from '../../src/index.js';
import { profile } from '../../src/options/profiles.js';

const fleet = { machines: 4, ttlMs: 6_000, isFencing: true } as const;
const noStoreFaults = { everyMs: {}, clients: 0, faultyMs: 40_000 };

it.each([
  [4, 6_000],
  [12, 10_000],
])(
  'restores all units of %i machines after faults, and never runs one twice',
  async (machines, ttlMs) => {
    const { failure, counts } = await runSeed(8, {
      change: profile('fleet', { faultyMs: 40_000, fleet: { ...fleet, machines, ttlMs } }),
    });

    expect(failure).toBeUndefined();
    // The user launches six units at the start, so expect more starts than that.
    expect(counts.get('unit started')).toBeGreaterThan(6);
  },
);

it('moves units among 50 machines during faults, and never runs one twice', async () => {
  // Random faults rarely hit one of the few machines with units for a whole TTL, so the run adds such a fault.
  const { failure, counts } = await runSeed(8, {
    change: profile('fleet', {
      faultyMs: 90_000,
      fleet: { ...fleet, machines: 50, ttlMs: 30_000, cutOffAtMs: 20_000 },
    }),
  });

  expect(failure).toBeUndefined();
  expect(counts.get('unit moved')).toBeGreaterThan(0);
});

it('produces the same run twice from one seed', async () => {
  const change = profile('fleet', { faultyMs: 5_000, fleet });

  const [first, second] = [await runSeed(3, { change }), await runSeed(3, { change })];

  expect([second.trace, second.events]).toEqual([first.trace, first.events]);
});

it("stops a partitioned machine's units in time, even if its fleetd restarts during the partition", async () => {
  const faults = ['fleetd killed while cut off'] as const;
  // With this seed, a unit would run on two machines if the restarted fleetd waited another full
  // TTL before stopping it.
  const { failure, counts } = await runSeed(10, {
    change: profile('fleet', { ...noStoreFaults, faultyMs: 20_000, fleet: { ...fleet, faults } }),
  });

  expect(failure).toBeUndefined();
  expect(counts.get(faults[0])).toBeGreaterThan(0);
});

it('never runs a unit twice while machines are firewalled or partitioned', async () => {
  const faults = ['connections refused', 'machines partitioned'] as const;
  const { failure, counts } = await runSeed(6, {
    change: profile('fleet', { ...noStoreFaults, fleet: { ...fleet, faults } }),
  });

  expect(failure).toBeUndefined();
  expect(faults.filter((kind) => !counts.has(kind))).toEqual([]);
});

it.each([
  ['machine drained', 4, 3],
  ['machine drained', 4, 5],
  ['machine drained', 12, 7],
  ['clock jump while cut off', 4, 6],
] as const)(
  'runs no unit or dependency twice with the fault "%s" among %i machines',
  async (kind, machines, seed) => {
    const { failure, counts } = await runSeed(seed, {
      change: profile('fleet', {
        ...noStoreFaults,
        faultyMs: 90_000,
        fleet: { ...fleet, machines, faults: [kind] },
      }),
    });

    expect(failure).toBeUndefined();
    expect(counts.get(kind)).toBeGreaterThan(0);
  },
);

it("reschedules a lost machine's units within 5 seconds of its TTL expiring", async () => {
  const faults = ['machine lost'] as const;
  const { failure, counts } = await runSeed(15, {
    change: profile('fleet', { ...noStoreFaults, faultyMs: 20_000, fleet: { ...fleet, faults } }),
  });

  expect(failure).toBeUndefined();
  expect(counts.get('unit of a lost machine')).toBeGreaterThan(0);
});

it.each([
  [4002, 4],
  [0, 4],
  [4002, 12],
])(
  'keeps units running without a quorum (reports port %i, %i machines)',
  async (reportsPort, machines) => {
    const faults = ['store without majority'] as const;
    // With this seed, the outage is long enough that units would stop if fleetd did not recognize the
    // loss of quorum.
    const { failure, counts } = await runSeed(9, {
      change: profile('fleet', {
        ...noStoreFaults,
        fleet: { ...fleet, reportsPort, machines, faults },
      }),
    });

    expect(failure).toBeUndefined();
    expect(counts.get(faults[0])).toBeGreaterThan(0);
  },
);

it('detects a unit that runs on two machines when fencing is disabled', async () => {
  const faults = ['machine cut off'] as const;
  // With this seed, a machine is cut off for long enough to lose its units.
  const { failure } = await runSeed(6, {
    change: profile('fleet', { ...noStoreFaults, fleet: { ...fleet, isFencing: false, faults } }),
  });

  expect(failure?.invariant).toBe('a unit runs on one machine');
});
