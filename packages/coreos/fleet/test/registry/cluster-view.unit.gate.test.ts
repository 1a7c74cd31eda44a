// The view of machine m1, in a cluster where m2 runs a unit.
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { EtcdApiError } from '@corral/etcd-client';
import { ClusterView } from '../../src/registry/cluster-view.js';
import { digestOf } from '../../src/registry/digest.js';
import { encodeLease } from '../../src/registry/encoding.js';
import { TestCluster } from '../support/cluster.js';
import { StoreConnection } from '../support/store-connection.js';
import { useStore } from '../support/store.js';

const client = useStore();
const verifyIntervalMs = 3_600_000;
let cluster: TestCluster;
let clock: ManualClock;
let connection: StoreConnection;
let view: ClusterView;
let hasSlowHeartbeats: boolean;

beforeEach(async () => {
  cluster = new TestCluster(client());
  await Promise.all([cluster.addMachine('m1'), cluster.addMachine('m2')]);
  for (const [unit, machineId] of [
    ['mine.service', 'm1'],
    ['other.service', 'm2'],
  ] as const) {
    await cluster.submit(unit, 'launched');
    await cluster.place(unit, machineId);
  }
  hasSlowHeartbeats = false;
  clock = new ManualClock();
  connection = new StoreConnection(client());
  view = new ClusterView({
    etcd: connection.etcd,
    prefix: cluster.prefix,
    machineId: 'm1',
    clock,
    logger: silentLogger,
    verifyIntervalMs,
    enableWatches: true,
    hasSlowHeartbeats: () => hasSlowHeartbeats,
  });
  await catchUp();
  return () => view.close();
});

/** Waits until the view equals the registry. Returns the directories that it has read since the last call. */
async function catchUp(): Promise<readonly string[]> {
  const { jobs, machines } = await cluster.registry.assignments();
  await vi.waitFor(
    async () => {
      await clock.advance(50);
      await connection.waitUntilIdle();
      expect([view.latest?.jobs, view.latest?.machines]).toEqual([jobs, machines]);
    },
    { timeout: 10_000, interval: 5 },
  );
  const names = connection.requestedKeys.splice(0).map((key) => key.slice(cluster.prefix.length));
  return [...new Set(names.filter((name) => !name.includes('/')))];
}

async function writeLease(hasDigest = true): Promise<void> {
  const digest = hasDigest ? digestOf(await cluster.registry.assignments()) : undefined;
  await client().keys.set(
    `${cluster.prefix}lease/engine-leader`,
    encodeLease({ machineId: 'm2', version: 1 }, digest),
  );
}

const changes: readonly (readonly [string, readonly string[], () => Promise<unknown>])[] = [
  ['a machine joins', [], () => cluster.addMachine('m3')],
  ['a machine leaves', [], () => cluster.agent('m2').leave()],
  [
    "another machine's metadata changes",
    [],
    () => cluster.registry.setMachineMetadata('m2', 'a', 'b'),
  ],
  [
    'a unit is submitted',
    [],
    () => cluster.submit('new.service', 'loaded', '[Service]\nExecStart=/bin/true\n'),
  ],
  [
    "another machine's unit is restarted",
    [],
    () => cluster.registry.startUnit('other.service', 'restart'),
  ],
  ["another machine's unit is destroyed", [], () => cluster.registry.destroyUnit('other.service')],
  [
    'its own metadata changes',
    ['machines'],
    () => cluster.registry.setMachineMetadata('m1', 'a', 'b'),
  ],
  [
    'its own unit is stopped',
    ['job'],
    () => cluster.registry.setTargetState('mine.service', 'loaded'),
  ],
  ['its own unit is removed', ['job'], () => cluster.unplace('mine.service', 'm1')],
  [
    'it gets a unit',
    ['job'],
    () => client().keys.set(`${cluster.prefix}job/other.service/target`, 'm1'),
  ],
  [
    'all units are deleted',
    ['job'],
    () => client().keys.delete(`${cluster.prefix}job`, { recursive: true }),
  ],
];

describe.each(changes)('when %s', (_, reads, change) => {
  it(`reads [${reads.join()}], and nothing at the next verification`, async () => {
    await change();
    expect(await catchUp()).toEqual(reads);

    await writeLease();
    await clock.advance(verifyIntervalMs);
    expect(await catchUp()).toEqual([]);
  });

  it('finds the change by the digest if its watch hangs', async () => {
    connection.hangsWatches = true;
    await change();
    await writeLease();

    await clock.advance(verifyIntervalMs);

    expect(await catchUp()).toEqual(['job', 'machines']);
  });
});

it('reads periodically if the leading engine publishes no digest', async () => {
  await writeLease(false);

  await clock.advance(verifyIntervalMs);

  expect(await catchUp()).toEqual(['job', 'machines']);
});

it('replaces a hanging watch, even if the leading engine has missed the same change', async () => {
  await writeLease();
  connection.hangsWatches = true;
  await cluster.addMachine('m3');
  await vi.waitFor(() => expect(connection.hangingWatchCount).toBe(1), { timeout: 10_000 });
  connection.hangsWatches = false;

  await clock.advance(verifyIntervalMs);

  expect(await catchUp()).toEqual([]);
});

it('reads instead of following a burst of changes', async () => {
  await Promise.all(Array.from({ length: 200 }, (_, i) => cluster.addMachine(`new${i}`)));

  expect(await catchUp()).toEqual(['machines']);
});

it('polls once per second while machines keep joining a large cluster, and then watches again', async () => {
  const countReads = async (step: (i: number) => Promise<void>): Promise<number> => {
    for (let i = 0; i < 20; i += 1) {
      await step(i);
      await clock.advance(250);
      await connection.waitUntilIdle();
    }
    return connection.requestedKeys.splice(0).length;
  };
  await countReads((i) => cluster.addMachine(`early${i}`));
  const onEvent = (connection.beforeEvent = vi.fn(() => Promise.resolve()));

  expect(await countReads((i) => cluster.addMachine(`late${i}`))).toBeLessThanOrEqual(5);
  expect(onEvent).not.toHaveBeenCalled();

  await countReads(() => Promise.resolve());
  await cluster.addMachine('last');
  expect(await catchUp()).toEqual([]);
});

it('polls only every few seconds while the agents of 60 machines start 100 units', async () => {
  const units = Array.from({ length: 100 }, (_, i) => `u${i}.service`);
  await Promise.all(units.slice(42).map((_, i) => cluster.addMachine(`a${i}`)));
  await Promise.all(units.map((unit) => cluster.submit(unit, 'launched')));
  await catchUp();
  const onEvent = (connection.beforeEvent = vi.fn(() => Promise.resolve()));

  for (const unit of units) {
    await cluster.agent('m2').setLaunched(unit);
    await clock.advance(250);
    await connection.waitUntilIdle();
  }

  expect(connection.requestedKeys.filter((key) => key.endsWith('/job')).length).toBeOneOf([
    2, 3, 4, 5,
  ]);
  expect(onEvent.mock.calls.length).toBeLessThan(25);
});

it('reads instead of slowly working off a backlog', async () => {
  const writes = Promise.all(['a', 'b', 'c', 'd'].map((name) => cluster.submit(`${name}.service`)));
  connection.beforeEvent = () => writes.then(() => clock.sleep(400));
  await writes;

  expect(await catchUp()).toEqual(['job']);
});

it.each([
  [0, ['machines']],
  [5_000, []],
])(
  'recovers if the history of a %i ms old watch is cleared, by reading %j',
  async (ageMs, reads) => {
    await writeLease();
    await clock.advance(verifyIntervalMs);
    await catchUp();
    await clock.advance(ageMs);
    connection.beforeEvent = () => {
      connection.beforeEvent = undefined;
      return Promise.reject(
        new EtcdApiError({
          errorCode: 401,
          message: '',
          cause: '',
          index: 0,
          status: 400,
          endpoint: '',
        }),
      );
    };

    await cluster.addMachine('m3');
    await vi.waitFor(() => expect(connection.beforeEvent).toBeUndefined(), { timeout: 10_000 });

    expect(await catchUp()).toEqual(reads);
  },
);

it.each([
  [6, 2],
  [7, 1],
])('with %i more machines, sends %i reads while heartbeats are slow', async (count, readCount) => {
  for (let i = 0; i < count; i += 1) await cluster.addMachine(`new${i}`);
  await catchUp();
  hasSlowHeartbeats = true;

  view.refresh();
  await clock.advance(5_000);
  const keys = [...connection.requestedKeys];
  hasSlowHeartbeats = false;
  await connection.waitUntilIdle();
  await clock.advance(2_000);

  expect(keys).toHaveLength(readCount);
  expect((await catchUp()).toSorted()).toEqual(['job', 'machines']);
});

it('offers no digest while it cannot read', async () => {
  connection.cutKeys = /\/job$/;
  view.refresh();

  await clock.advance(1_000);
  await connection.waitUntilIdle();

  expect(view.digest).toBeUndefined();
});

it('reads after every change while its engine leads', async () => {
  view.setLeading(true);
  await clock.advance(1_000);
  await catchUp();

  await cluster.agent('m2').leave();

  expect(await catchUp()).toEqual(['job', 'machines']);
});
