import { ManualClock } from '@corral/kit/testing';
import { beforeEach, expect, it } from 'vitest';
import { LeaderElection } from '../../src/engine/leader-election.js';
import { EngineLeaseStore } from '../../src/registry/engine-lease-store.js';
import { useStore, readValuesUnder } from '../support/store.js';

const client = useStore();
const clock = new ManualClock();
const ttlMs = 10_000;

let testCount = 0;
let prefix: string;
let keys: EngineLeaseStore;
const createLeadership = (machineId: string): LeaderElection =>
  new LeaderElection({ keys, clock, machineId, ttlMs });

beforeEach(() => {
  testCount += 1;
  prefix = `/leases-${testCount}/`;
  keys = new EngineLeaseStore({ etcd: client(), prefix });
});

it('grants leadership to one engine at a time, until its lease expires', async () => {
  const [engine, rival] = [createLeadership('m1'), createLeadership('m2')];

  await engine.acquireOrRenew();
  await rival.acquireOrRenew();

  expect([engine.isLeading, rival.isLeading]).toEqual([true, false]);
  expect(Object.fromEntries(await readValuesUnder(client(), prefix))).toEqual({
    'engine/version': '1',
    'lease/engine-leader': '{"MachineID":"m1","Version":1}',
  });
  await clock.advance(ttlMs);
  expect(engine.isLeading).toBe(false);
  await engine.acquireOrRenew();
  expect(engine.isLeading).toBe(true);
});

it('takes over the lease immediately from an earlier engine on the same machine', async () => {
  await createLeadership('m1').acquireOrRenew();
  const successor = createLeadership('m1');

  await successor.acquireOrRenew();

  expect(successor.isLeading).toBe(true);
});

it('loses leadership when another engine holds the lease', async () => {
  const engine = createLeadership('m1');
  await engine.acquireOrRenew();
  await client().keys.set(`${prefix}lease/engine-leader`, '{"MachineID":"m2","Version":1}');

  await engine.acquireOrRenew();

  expect(engine.isLeading).toBe(false);
});

it('waits out the remaining TTL after taking the lease from an older engine version', async () => {
  await client().keys.set(`${prefix}lease/engine-leader`, 'm0', { ttl: 5 });
  const engine = createLeadership('m1');

  await engine.acquireOrRenew();
  const leadsImmediately = engine.isLeading;
  await clock.advance(5_000);

  expect([leadsImmediately, engine.isLeading]).toEqual([false, true]);
});

it('does not lead if the cluster requires a newer engine version', async () => {
  const engine = createLeadership('m1');
  await engine.acquireOrRenew();
  await client().keys.set(`${prefix}engine/version`, '2');

  await engine.acquireOrRenew();

  expect(engine.isLeading).toBe(false);
  expect((await readValuesUnder(client(), prefix)).get('engine/version')).toBe('2');
});

it("raises the cluster's engine version if it is lower than its own", async () => {
  await client().keys.set(`${prefix}engine/version`, '0');

  await createLeadership('m1').acquireOrRenew();

  expect((await readValuesUnder(client(), prefix)).get('engine/version')).toBe('1');
});

it('lets another engine lead immediately after resigning', async () => {
  const [engine, rival] = [createLeadership('m1'), createLeadership('m2')];
  await engine.acquireOrRenew();

  await engine.resign();
  await rival.acquireOrRenew();

  expect([engine.isLeading, rival.isLeading]).toEqual([false, true]);
});
