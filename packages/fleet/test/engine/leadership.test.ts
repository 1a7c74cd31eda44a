import { ManualClock } from '@corral/kit/testing';
import { beforeEach, expect, it } from 'vitest';
import { Leadership } from '../../src/engine/leadership.js';
import { LeaseKeys } from '../../src/registry/lease-keys.js';
import { useStore, readValuesUnder } from '../support/store.js';

const client = useStore();
const clock = new ManualClock();
const ttlMs = 10_000;

let testCount = 0;
let prefix: string;
let keys: LeaseKeys;
const createLeadership = (machineId: string): Leadership =>
  new Leadership({ keys, clock, machineId, ttlMs });

beforeEach(() => {
  testCount += 1;
  prefix = `/leases-${testCount}/`;
  keys = new LeaseKeys({ etcd: client(), prefix });
});

it('grants leadership to one engine at a time, until its lease expires', async () => {
  const [engine, rival] = [createLeadership('m1'), createLeadership('m2')];

  await engine.claim();
  await rival.claim();

  expect([engine.isLeading, rival.isLeading]).toEqual([true, false]);
  expect(Object.fromEntries(await readValuesUnder(client(), prefix))).toEqual({
    'engine/version': '1',
    'lease/engine-leader': '{"MachineID":"m1","Version":1}',
  });
  await clock.advance(ttlMs);
  expect(engine.isLeading).toBe(false);
  await engine.claim();
  expect(engine.isLeading).toBe(true);
});

it('takes over the lease immediately from an earlier engine on the same machine', async () => {
  await createLeadership('m1').claim();
  const successor = createLeadership('m1');

  await successor.claim();

  expect(successor.isLeading).toBe(true);
});

it('loses leadership when another engine holds the lease', async () => {
  const engine = createLeadership('m1');
  await engine.claim();
  await client().keys.set(`${prefix}lease/engine-leader`, '{"MachineID":"m2","Version":1}');

  await engine.claim();

  expect(engine.isLeading).toBe(false);
});

it('waits out the remaining TTL after taking the lease from an older engine version', async () => {
  await client().keys.set(`${prefix}lease/engine-leader`, 'm0', { ttl: 5 });
  const engine = createLeadership('m1');

  await engine.claim();
  const leadsImmediately = engine.isLeading;
  await clock.advance(5_000);

  expect([leadsImmediately, engine.isLeading]).toEqual([false, true]);
});

it('does not lead if the cluster requires a newer engine version', async () => {
  const engine = createLeadership('m1');
  await engine.claim();
  await client().keys.set(`${prefix}engine/version`, '2');

  await engine.claim();

  expect(engine.isLeading).toBe(false);
  expect((await readValuesUnder(client(), prefix)).get('engine/version')).toBe('2');
});

it("raises the cluster's engine version if it is lower than its own", async () => {
  await client().keys.set(`${prefix}engine/version`, '0');

  await createLeadership('m1').claim();

  expect((await readValuesUnder(client(), prefix)).get('engine/version')).toBe('1');
});

it('lets another engine lead immediately after resigning', async () => {
  const [engine, rival] = [createLeadership('m1'), createLeadership('m2')];
  await engine.claim();

  await engine.resign();
  await rival.claim();

  expect([engine.isLeading, rival.isLeading]).toEqual([false, true]);
});
