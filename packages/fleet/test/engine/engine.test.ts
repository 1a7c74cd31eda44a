import { silentLogger, systemClock } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ClusterView } from '../../src/registry/cluster-view.js';
import { Engine } from '../../src/engine/engine.js';
import { Leadership } from '../../src/engine/leadership.js';
import { LeaseKeys } from '../../src/registry/lease-keys.js';
import { Placements } from '../../src/registry/placements.js';
import { Registry } from '../../src/registry/registry.js';
import { TestCluster } from '../support/cluster.js';
import { Line } from '../support/line.js';
import { useStore } from '../support/store.js';

const client = useStore();
let cluster: TestCluster;
const started: (() => Promise<void>)[] = [];

beforeEach(() => {
  cluster = new TestCluster(client());
});

afterEach(async () => {
  await Promise.all(started.splice(0).map((close) => close()));
});

type Started = { readonly line: Line; close(): Promise<void> };

function startEngine(
  machineId: string,
  {
    clock = systemClock,
    logger = silentLogger,
    intervalMs = 50,
    leaseMs = 1_000,
    agentTtlMs = 30_000,
  }: {
    readonly clock?: Clock;
    readonly logger?: Logger;
    readonly intervalMs?: number;
    readonly leaseMs?: number;
    readonly agentTtlMs?: number;
  } = {},
): Started {
  const line = new Line(client());
  const { etcd } = line;
  const { prefix } = cluster;
  const view = new ClusterView({
    etcd,
    prefix,
    clock,
    logger,
    rereadMs: 10_000,
    isWatching: true,
    registry: new Registry({ etcd, prefix, logger }),
  });
  const keys = new LeaseKeys({ etcd, prefix });
  const engine = new Engine({
    view,
    clock,
    logger,
    intervalMs,
    agentTtlMs,
    movesInMinority: false,
    leadership: new Leadership({ keys, clock, machineId, ttlMs: leaseMs }),
    placements: new Placements({ etcd, prefix }),
  });
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => (closing ??= engine.close().then(() => view.close()));
  started.push(close);
  return { line, close };
}

async function targets(): Promise<Readonly<Record<string, string | undefined>>> {
  const { jobs } = await cluster.registry.assignments();
  return Object.fromEntries([...jobs.values()].map(({ name, target }) => [name, target]));
}

const until = (assertion: () => Promise<void>): Promise<void> =>
  vi.waitFor(assertion, { timeout: 10_000 });
const untilLeader = (machineId: string): Promise<void> =>
  until(async () => expect((await cluster.registry.snapshot()).lease?.machineId).toBe(machineId));

describe('the leading engine', () => {
  it('places units and moves them as the cluster changes', async () => {
    await Promise.all([cluster.addMachine('m1'), cluster.addMachine('m2')]);
    startEngine('m1');
    await untilLeader('m1');

    await cluster.submit('a.service', 'launched');
    await cluster.submit('b.service', 'launched');
    await until(async () =>
      expect(await targets()).toEqual({ 'a.service': 'm1', 'b.service': 'm2' }),
    );
    await cluster.registry.setTargetState('a.service', 'inactive');

    await until(async () =>
      expect(await targets()).toEqual({ 'a.service': undefined, 'b.service': 'm2' }),
    );
  });

  it('lets another engine take over when it is closed', async () => {
    const lease = { leaseMs: 60_000 };
    const first = startEngine('m1', lease);
    await untilLeader('m1');
    startEngine('m2', lease);

    await first.close();

    await untilLeader('m2');
  });

  it('is replaced by another engine when its lease expires', async () => {
    const keys = new LeaseKeys({ etcd: client(), prefix: cluster.prefix });
    await keys.take({ machineId: 'lost', version: 1, ttlMs: 1_000 }, undefined);

    startEngine('m1');

    await untilLeader('m1');
  });

  it('does not mistake the interval between its rounds for an outage', async () => {
    await cluster.submit('a.service', 'launched');
    await cluster.place('a.service', 'lost');
    await cluster.addMachine('m1');
    const clock = new ManualClock();
    startEngine('m1', { clock, intervalMs: 2_000, leaseMs: 10_000, agentTtlMs: 3_000 });

    await until(async () => {
      await clock.advance(100);
      expect(await targets()).toEqual({ 'a.service': 'm1' });
    });
  });

  it('moves nothing after a store outage until machines have had time to reconnect', async () => {
    await Promise.all([cluster.addMachine('m1'), cluster.addMachine('m2')]);
    await cluster.submit('a.service', 'launched');
    await cluster.place('a.service', 'm2');
    const clock = new ManualClock();
    const log = new RecordingLog();
    const { line } = startEngine('m1', {
      clock,
      logger: log,
      intervalMs: 2_000,
      leaseMs: 10_000,
    });
    const pass = async (ms: number): Promise<void> => {
      for (let at = 0; at < ms; at += 1_000) {
        await clock.advance(1_000);
        await line.quiet();
      }
    };
    await pass(40_000);

    line.isCut = true;
    await pass(16_000);
    await client().keys.delete(`${cluster.prefix}machines/m2`, { recursive: true });
    line.isCut = false;
    await pass(25_000);
    const early = await targets();
    await pass(20_000);

    expect(early).toEqual({ 'a.service': 'm2' });
    expect(log.lines.map(({ message }) => message)).toContain(
      'units stay placed on machines that are gone',
    );
    expect(await targets()).toEqual({ 'a.service': 'm1' });
  });
});
