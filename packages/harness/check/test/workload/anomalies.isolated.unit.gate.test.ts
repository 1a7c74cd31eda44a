// Tests the verification of a set or a register whose clients are still running.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { IdSequence } from '../../src/workload/id-sequence.js';
import { RegisterWorkload } from '../../src/workload/register-workload.js';
import { probe } from '../../src/workload/service-workload.js';
import { confirmSetAnomaly } from '../../src/workload/set-anomalies.js';
import type { SetVerifier } from '../../src/workload/set-verifier.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createWrite } from '../support/fake-service.js';

const { signal } = new AbortController();

/** The adds of a and b were acknowledged, that of r was rejected, and that of u has an unknown outcome. */
async function confirm(read: () => string | Promise<string>): Promise<boolean> {
  const adds = [
    createWrite('w1', 'a'),
    createWrite('w1', 'b'),
    createWrite('w1', 'r', 'not-taken'),
    createWrite('w1', 'u', 'unknown'),
  ];
  const source = { listAdds: () => adds, read: async () => (await read()).split(' ') };
  return (await installFakeClock().settle(confirmSetAnomaly(source, signal))).hasAnomaly;
}

/** Verifies a running set on three nodes. `read` gets the IDs that have been added when it is called. */
async function verifySet(
  read: (ids: readonly number[], node: string) => Promise<readonly number[]>,
): Promise<boolean> {
  const clock = installFakeClock();
  const ids: number[] = [];
  await using workload = new SetWorkload(
    {
      add: (id) => Promise.resolve(ids.push(id)),
      read: ({ node }) => read([...ids], node),
      nodes: ['w1', 'w2', 'w3'],
      rate: 10,
      isReadRepeatable: true,
    },
    { ids: new IdSequence() },
  );
  await clock.settle(workload.start());
  return await clock.settle(workload[probe].hasAnomaly!({ withinMs: 10_000, signal }));
}

it.for(['a', 'a b b', 'a b r', 'a b u u'])(
  'confirms an anomaly if every read returns "%s"',
  async (ids) => {
    expect(await confirm(() => ids)).toBe(true);
  },
);

it.for(['a b', 'a b u', 'a b newer'])('accepts "%s" without waiting', async (ids) => {
  expect(await confirm(() => ids)).toBe(false);
  expect(systemClock.now()).toBe(0);
});

it.for([
  ['the missing ID appears', 'a b'],
  ['another ID is missing', 'b'],
] as const)('confirms nothing if %s seconds later', async ([, ids]) => {
  expect(await confirm(() => (systemClock.now() < 4_500 ? 'a' : ids))).toBe(false);
});

it('does not let slow reads use up the time for catching up', async () => {
  const responses = ['a', 'a'];

  expect(await confirm(() => systemClock.sleep(20_000).then(() => responses.pop() ?? 'a b'))).toBe(
    false,
  );
});

it.for(['w1', 'w2', 'w3'])(
  'confirms nothing if only the reads via %s are stale',
  async (staleNode) => {
    expect(await verifySet((ids, node) => Promise.resolve(node === staleNode ? [] : ids))).toBe(
      false,
    );
  },
);

it('does not suspect the IDs that are added during a read', async () => {
  let reads = 0;

  const hasAnomaly = await verifySet((ids) => {
    reads += 1;
    return systemClock.sleep(900).then(() => ids);
  });

  expect({ hasAnomaly, reads }).toEqual({ hasAnomaly: false, reads: 1 });
});

it('does not pass a set whose confirmed anomaly is missing from the final read', async () => {
  const clock = installFakeClock();
  const ids: number[] = [];
  let isStale = true;
  const workload = new SetWorkload(
    {
      add: (id) => Promise.resolve(ids.push(id)),
      read: () => Promise.resolve(isStale ? [] : ids),
      rate: 10,
      isReadRepeatable: true,
    },
    { ids: new IdSequence() },
  );
  await clock.settle(workload.start());

  expect(await clock.settle(workload[probe].hasAnomaly!({ withinMs: 1_000, signal }))).toBe(true);
  isStale = false;

  await expect(clock.settle(workload.stop())).rejects.toThrow('but the final read is right');
});

it('finds the loss of a register that the clients no longer use, also after an earlier verification', async () => {
  const clock = installFakeClock();
  const values = new Map<string, number>();
  await using workload = new RegisterWorkload(
    {
      write: (key, value) => Promise.resolve(values.set(key, value)),
      read: (key) => Promise.resolve(values.get(key) ?? null),
      seed: 1,
      clients: 1,
      isReadRepeatable: true,
    },
    { ids: new IdSequence() },
  );
  const verify = () => clock.settle(workload[probe].hasAnomaly!({ withinMs: 1_000, signal }));
  await clock.settle(workload.start().then(() => workload.progress(150)));

  expect(await verify()).toBe(false);
  values.delete([...values.keys()][0] ?? '');

  expect(await verify()).toBe(true);
});

it('does not fail a single service while its missing writes arrive, and pauses its writers meanwhile', async () => {
  const clock = installFakeClock();
  const ids: number[] = [];
  const read = () => Promise.resolve(ids.slice(0, Math.floor(systemClock.now() / 250)));
  await using workload = new SetWorkload(
    { add: (id) => Promise.resolve(ids.push(id)), read, rate: 10, isReadRepeatable: true },
    { ids: new IdSequence() },
  );
  await clock.settle(workload.start());
  await clock.advance(10_000);

  expect(await clock.settle(workload[probe].hasAnomaly!({ withinMs: 10_000, signal }))).toBe(false);
  expect(systemClock.now()).toBeGreaterThan(25_000);
  expect(ids.length).toBeLessThan(115);
  expect(workload[probe].pace?.rate).toBe(10);
});

it('finds a duplicate that arrives with the last missing write', async () => {
  expect(await confirm(() => (systemClock.now() < 1_000 ? 'a' : 'a b a'))).toBe(true);
});

it.for([
  ['arrive one by one, each within the wait', { 50: 'a', 100: 'a b', 150: 'a b c' }, false, 150],
  ['stop arriving', { 50: 'a c' }, true, 110],
  ['lack the one that was in flight when the writers paused', { 9: 'a b' }, true, 69],
  ['arrive, but that in flight does so twice', { 9: 'a c', 20: 'a b c c' }, true, 25],
  ['arrive together with a duplicate', { 9: 'a a b c' }, true, 14],
] as const)('judges the late writes of an application that %s', async ([, reads, ...expected]) => {
  const clock = installFakeClock();
  const adds = [createWrite('w1', 'a'), createWrite('w1', 'b')];
  const getIds = () => Object.entries(reads).findLast(([s]) => Number(s) * 1_000 <= clock.now());
  const source = {
    listAdds: () => adds,
    read: () => Promise.resolve(getIds()?.[1].split(' ') ?? []),
    pause: () => Promise.resolve(void adds.push(createWrite('w1', 'c'))),
    lateWriteMs: 60_000,
  };

  const { hasAnomaly } = await clock.settle(confirmSetAnomaly(source, signal));

  expect([hasAnomaly, clock.now() / 1_000]).toEqual([
    expected[0],
    expect.closeTo(expected[1], -0.7),
  ]);
});

it('resumes the writers of an application after each verification, also one whose reads fail', async () => {
  const clock = installFakeClock();
  const ids: number[] = [];
  let read = () => Promise.resolve(ids);
  await using workload = new SetWorkload(
    { add: (id) => Promise.resolve(ids.push(id)), read: () => read(), rate: 10 },
    { ids: new IdSequence() },
  );
  const verifier = workload[probe].verifier as SetVerifier;
  verifier.lateWriteMs = 60_000;
  await clock.settle(workload.start());

  for (const state of ['late', 'failing', 'late', 'lost']) {
    const [stale, until] = [ids.slice(0, -1), state === 'lost' ? Infinity : clock.now() + 20_000];
    read = () =>
      state === 'failing'
        ? Promise.reject(new Error('down'))
        : Promise.resolve(clock.now() < until ? stale : ids);
    const countBefore = ids.length;
    const verdict = await clock.settle(verifier.verify({ withinMs: 20_000, signal })).catch(String);
    expect(verdict).toEqual(
      state === 'failing' ? expect.stringContaining('down') : state === 'lost',
    );
    expect(ids.length - countBefore).toBeLessThan(20);

    await clock.advance(5_000);
    expect(ids.length - countBefore > 40, state).toBe(state !== 'lost');
  }
});
