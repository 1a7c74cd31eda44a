import { ManualClock } from '@corral/kit/testing';
import { beforeEach, expect, it } from 'vitest';
import { Leadership } from '../../src/engine/leadership.js';
import { LeaseKeys } from '../../src/registry/lease-keys.js';
import { useStore, valuesBelow } from '../support/store.js';

const client = useStore();
const clock = new ManualClock();
const ttlMs = 10_000;

let count = 0;
let prefix: string;
let keys: LeaseKeys;
const leadershipOf = (machineId: string): Leadership =>
  new Leadership({ keys, clock, machineId, ttlMs });

beforeEach(() => {
  count += 1;
  prefix = `/leases-${count}/`;
  keys = new LeaseKeys({ etcd: client(), prefix });
});

it("grants leadership to one engine for the lease's TTL, in fleet's format", async () => {
  const [one, other] = [leadershipOf('m1'), leadershipOf('m2')];

  await one.claim();
  await other.claim();

  expect([one.isLeading, other.isLeading]).toEqual([true, false]);
  expect(Object.fromEntries(await valuesBelow(client(), prefix))).toEqual({
    'engine/version': '1',
    'lease/engine-leader': '{"MachineID":"m1","Version":1}',
  });
  await clock.advance(ttlMs);
  expect(one.isLeading).toBe(false);
  await one.claim();
  expect(one.isLeading).toBe(true);
});

it('takes over the lease immediately from an earlier engine on the same machine', async () => {
  await leadershipOf('m1').claim();
  const next = leadershipOf('m1');

  await next.claim();

  expect(next.isLeading).toBe(true);
});

it('loses leadership when another engine holds the lease', async () => {
  const one = leadershipOf('m1');
  await one.claim();
  await client().keys.set(`${prefix}lease/engine-leader`, '{"MachineID":"m2","Version":1}');

  await one.claim();

  expect(one.isLeading).toBe(false);
});

it('takes the lease from an older engine, but leads only after the old lease would have expired', async () => {
  await client().keys.set(`${prefix}lease/engine-leader`, 'm0', { ttl: 5 });
  const one = leadershipOf('m1');

  await one.claim();
  const early = one.isLeading;
  await clock.advance(5_000);

  expect([early, one.isLeading]).toEqual([false, true]);
});

it('does not lead if the cluster requires a newer engine version', async () => {
  const one = leadershipOf('m1');
  await one.claim();
  await client().keys.set(`${prefix}engine/version`, '2');

  await one.claim();

  expect(one.isLeading).toBe(false);
  expect((await valuesBelow(client(), prefix)).get('engine/version')).toBe('2');
});

it('raises the version that older engines agreed on', async () => {
  await client().keys.set(`${prefix}engine/version`, '0');

  await leadershipOf('m1').claim();

  expect((await valuesBelow(client(), prefix)).get('engine/version')).toBe('1');
});

it('lets another engine lead immediately after resigning', async () => {
  const [one, other] = [leadershipOf('m1'), leadershipOf('m2')];
  await one.claim();

  await one.resign();
  await other.claim();

  expect([one.isLeading, other.isLeading]).toEqual([false, true]);
});
