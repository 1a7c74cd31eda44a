// Tests which writes count as proof that a client bypasses the service.
import type { Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import type { FaultInjector } from '../../src/engine/target.js';
import type { Fault, FaultRecord } from '../../src/faults.js';
import { BypassDetector } from '../../src/service/bypass-detector.js';
import { listSituations } from '../../src/service/group-rounds.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createFakeService, createWrite, layout } from '../support/fake-service.js';

const killAll: Fault = { kind: 'kill', node: 'w1,w2' };
const slowInjector: FaultInjector = {
  inject: (...args) => systemClock.sleep(100).then(() => createFakeService().inject(...args)),
  heal: () => systemClock.sleep(100),
};

function createDetector(write: Partial<Operation> = {}) {
  const { settle, advance } = installFakeClock();
  const operations = [{ ...createWrite('w1'), invokedAt: 500, returnedAt: 600, ...write }];
  const detector = new BypassDetector(
    slowInjector,
    ['w1', 'w2'],
    [{ history: { operations, marks: [] } }],
  );
  return {
    detector,
    inject: (fault: Fault, forMs = 9_000) =>
      settle(detector.inject(fault, { forMs, onReach: () => undefined })) as Promise<FaultRecord>,
    /** Starts the healing at the time 1,000. */
    healLater: async (...records: readonly FaultRecord[]) => {
      await advance(1_000 - systemClock.now());
      for (const record of records) await settle(detector.heal([record]));
    },
  };
}

it('counts a write once while different faults keep all nodes down', async () => {
  const { detector, inject, healLater } = createDetector();

  await healLater(
    await inject({ kind: 'power-loss', node: 'w1' }),
    await inject({ kind: 'kill', node: 'w2' }),
  );

  expect(detector.listGaps(false)[0]?.reason).toMatch(
    /^1 write was sent and acknowledged while .* \(w1 w2\) was down/,
  );
});

it.for<[string, Partial<Operation>, Fault, number?]>([
  ['it was sent during the injection', { invokedAt: 99 }, killAll],
  ['it was acknowledged during the healing', { returnedAt: 1_001 }, killAll],
  ['it failed', { outcome: { kind: 'unknown' } }, killAll],
  ['another node with a unit is up', {}, { kind: 'kill', node: 'w1,n1' }],
  ['only a unit was killed', {}, { ...killAll, unit: 'db.service' }],
  ['the fault leaves the nodes running', {}, { kind: 'disk', node: 'w1,w2', delayMs: 1 }],
  ['the fault may have healed by itself', {}, killAll, 550],
])('ignores a write if %s', async ([, write, fault, forMs]) => {
  const { detector, inject, healLater } = createDetector(write);

  await healLater(await inject(fault, forMs));

  expect(detector.listGaps(false)).toEqual([]);
});

it('does not rely on the kill of a node that an earlier healing is still starting', async () => {
  const { detector, inject, healLater } = createDetector();
  void detector.heal([await inject({ kind: 'kill', node: 'w1' })]);

  await healLater(await inject(killAll));

  expect(detector.listGaps(false)).toEqual([]);
});

it('gets an outage from a generated schedule, even if a node has no disk', () => {
  const [crash] = listSituations(
    { ...layout, diskTargets: ['w1', 'w2'] },
    ['power-loss', 'kill'],
    'unknown',
    false,
  );

  expect(crash).toMatchObject({
    holdMs: 2_000,
    faults: [
      { kind: 'power-loss', nodes: ['w1', 'w2'] },
      { kind: 'kill', nodes: ['w3'] },
    ],
  });
});
