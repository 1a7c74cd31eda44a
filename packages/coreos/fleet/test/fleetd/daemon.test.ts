// Clusters of in-process daemons, with a manual clock.
import type { EtcdClientOptions } from '@corral/etcd-client';
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { FakeUnits } from '@corral/units/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { Fleetd } from '../../src/fleetd/daemon.js';
import { Registry } from '../../src/registry/registry.js';
import { parseUnitText } from '../../src/model/unit-text.js';
import { useStore } from '../support/store.js';

const client = useStore();
const daemons: Fleetd[] = [];

afterEach(async () => {
  await Promise.all(daemons.splice(0).map((daemon) => daemon.abandon()));
});

const config = {
  engineIntervalMs: 2_000,
  agentTtlMs: 30_000,
  metadata: new Map(),
  pageLimit: 100,
  reportsPort: 0,
  isEngineDisabled: false,
  isWatching: true,
  isFencing: true,
  movesInMinority: false,
};

function startDaemon(
  id: number,
  options: Pick<EtcdClientOptions, 'onRequest'> & {
    readonly keyPrefix: string;
    readonly clock: ManualClock;
  },
): { readonly daemon: Fleetd; readonly units: FakeUnits } {
  const { keyPrefix, clock, onRequest = () => undefined } = options;
  const units = new FakeUnits();
  const daemon = new Fleetd({
    config: { ...config, keyPrefix },
    etcd: { endpoints: client().endpoints, onRequest },
    machineId: `m${id}`,
    publicIp: () => `10.0.0.${id}`,
    fenceMemory: { ageMs: () => undefined, keep: () => undefined },
    units,
    clock,
    logger: silentLogger,
  });
  daemons.push(daemon);
  return { daemon, units };
}

const countActive = async (units: FakeUnits): Promise<number> =>
  (await units.states()).filter(({ activeState }) => activeState === 'active').length;

it('sends under 20 store requests per second from five idle machines with 100 units', async () => {
  const clock = new ManualClock();
  const keyPrefix = '/idle/';
  const registry = new Registry({ etcd: client(), prefix: keyPrefix, logger: silentLogger });
  const options = parseUnitText('[Service]\nExecStart=/bin/sleep 60\n');
  let requests = 0;
  const onRequest = (): void => void (requests += 1);
  const machines = [1, 2, 3, 4, 5].map((id) => startDaemon(id, { keyPrefix, clock, onRequest }));
  await vi.waitFor(
    async () => {
      await clock.advance(100);
      expect((await registry.assignments()).machines.size).toBe(5);
    },
    { timeout: 10_000 },
  );

  await Promise.all(
    Array.from({ length: 100 }, (_, i) =>
      registry.createUnit({ name: `u${i}.service`, options, targetState: 'launched' }),
    ),
  );
  await vi.waitFor(
    async () => {
      await clock.advance(100);
      expect((await registry.snapshot()).states.size).toBe(100);
    },
    { timeout: 20_000 },
  );
  const active = await Promise.all(machines.map(({ units }) => countActive(units)));
  const advanceSeconds = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      await clock.advance(1_000);
      // Wait for the requests that this second triggered, by queuing quorum reads behind them.
      await client().keys.get('', { quorum: true });
      await client().keys.get('', { quorum: true });
    }
  };
  await advanceSeconds(15);
  requests = 0;
  await advanceSeconds(45);

  expect(active).toEqual([20, 20, 20, 20, 20]);
  expect(requests / 45).toBeLessThan(20);
  expect(requests / 45).toBeGreaterThan(1);
});
