// Tests the exact effect, duration and events of each kind of fault.
import { linksBetween } from '@corral/check';
import type { Fault } from '@corral/check';
import { seededPrng } from '@corral/kit';
import { expect, it, vi } from 'vitest';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import { createFaultFixture } from '../../support/fault-fixture.js';

const links = [{ from: 'n1', to: 'n2' }];
const pauseUnit = { kind: 'pause', node: 'n1', unit: 'a.service' } as const;
const lastingFaults: readonly Fault[] = [
  { kind: 'kill', node: 'n1' },
  { kind: 'clock', node: 'n1', offsetMs: 1 },
  { kind: 'cut', links },
  { kind: 'discovery' },
  { kind: 'no-leader' },
  pauseUnit,
];

it.for(lastingFaults)('records %j when it begins, and when its duration ends', async (spec) => {
  const { faults, clock, events, eventTimes } = await createFaultFixture();
  await clock.advance(10);

  await faults.inject(spec, 500);
  await clock.advance(2_000);

  expect(events).toEqual([
    { kind: 'fault', fault: 1, spec },
    { kind: 'healed', fault: 1, spec },
  ]);
  expect(eventTimes).toEqual([10, 510]);
});

it.for(lastingFaults)('keeps %j when a node that it spares is healed', async (spec) => {
  const { faults, events, listSpecs } = await createFaultFixture();
  await faults.inject(spec, 0);

  await faults.healNode('w1');

  expect([listSpecs(), events.length]).toEqual([[spec], 1]);
});

it('records the kill of a unit when it begins', async () => {
  const { faults, eventTimes } = await createFaultFixture();

  await faults.inject({ ...pauseUnit, kind: 'kill' }, 0);

  expect(eventTimes).toEqual([0]);
});

it('ends a fault on one node when the fault that replaces it began, but not before its own start', async () => {
  const { faults, clock, node, eventTimes } = await createFaultFixture();
  for (const name of ['n1', 'n2']) node(name).kill = () => clock.sleep(20);
  const earlyKill = faults.inject({ kind: 'kill', node: 'n1' }, 0);
  await clock.advance(5);
  await faults.inject({ kind: 'pause', node: 'n1,n2,n3,w1' }, 0);
  await clock.advance(5);
  const lateKill = faults.inject({ kind: 'kill', node: 'n2' }, 0);

  await Promise.all([earlyKill, lateKill, clock.advance(30)]);
  await faults.healNode('n3');

  // The pause, its end on n1, the early kill, its end on n2, the late kill, and its end on n3.
  expect(eventTimes).toEqual([5, 5, 0, 10, 10, 40]);
});

it('leaves no timer after a fault is healed, or the daemon closes', async () => {
  const { faults, clock } = await createFaultFixture();
  await faults.inject({ kind: 'cut', links }, 500);
  await faults.inject({ kind: 'discovery' }, 500);

  await faults.heal(1);
  expect(clock.pendingTimers).toBe(1);

  faults.close();
  expect(clock.pendingTimers).toBe(0);
});

it('compounds packet losses, and neither limits the rate nor resets connections', async () => {
  const { faults, runtime } = await createFaultFixture({ runtime: 'docker' });

  await faults.inject({ kind: 'drop', links, lossRatio: 0.5 }, 0);
  expect(runtime.rules.get('n1>n2')?.lossRatio).toBe(0.5);
  await faults.inject({ kind: 'drop', links, lossRatio: 0.25 }, 0);

  expect(runtime.rules.get('n1>n2')).toEqual({ ...healthyLinkRule, lossRatio: 0.625 });
  expect(runtime.resets).toEqual([]);
});

it('extends only the links of `client` to the published ports, and labels each link once', async () => {
  const { faults, runtime } = await createFaultFixture({ publish: [{ target: 'w1', port: 80 }] });
  const fromWorker = linksBetween(['w1'], ['client', 'n1'], { oneWay: true });

  await faults.inject({ kind: 'cut', links: [...fromWorker, ...links], published: true }, 0);

  expect([...runtime.rules.keys()]).toEqual(['w1>client', 'w1>n1', 'n1>n2', 'w1>client:published']);
  expect(faults.listLabels('w1')).toEqual(['cut:w1>client', 'cut:w1>n1']);
});

it('reports the seed that it chose for a power loss, and derives the losses from it', async () => {
  const { faults, node } = await createFaultFixture();
  const seed = seededPrng(1).below(2 ** 31);

  const { spec } = await faults.inject({ kind: 'power-loss', node: 'n1' }, 0);

  expect(spec).toEqual({ kind: 'power-loss', node: 'n1', seed });
  const nodePrng = seededPrng(seed).fork('n1');
  expect(node('n1').machine.seeds).toEqual([nodePrng.below(2 ** 31)]);
});

it('reports losses only for the nodes whose disk is simulated', async () => {
  const { faults, node } = await createFaultFixture();
  node('w1').machine.getDiskCoverage = () => Promise.resolve({ disks: [], store: 'none' });

  const { losses } = await faults.inject({ kind: 'power-loss', node: 'n1,w1' }, 0);

  expect(losses).toMatchObject([{ node: 'n1' }]);
});

it('does not list a power loss again that was healed before its losses were known', async () => {
  const { faults, clock, node } = await createFaultFixture();
  const losses = { keptWrites: 1, tornWrites: 0, lostWrites: 0 };
  node('n1').machine.loseUnsyncedData = () => clock.sleep(10).then(() => losses);
  const injection = faults.inject({ kind: 'power-loss', node: 'n1' }, 500);
  await clock.advance(1);

  await Promise.all([faults.healAll(), clock.advance(9)]);

  expect(await injection).toMatchObject({ losses: [losses], until: null });
  expect(faults.list()).toEqual([]);
});

it('counts a node as being injected while it reboots after a failed disk', async () => {
  const { faults, node } = await createFaultFixture();
  await faults.inject({ kind: 'clock', node: 'n1', offsetMs: 1 }, 0);
  Object.assign(node('n1').machine, { needsReboot: () => Promise.resolve(true) });
  const states: boolean[] = [];
  node('n1').start = () => Promise.resolve(void states.push(faults.isInjecting('n1')));

  await faults.healAll();

  expect([...states, faults.isInjecting('n1')]).toEqual([true, false]);
});

it('drops the unit pauses of a node that shuts down, and leaves its healthy machine alone', async () => {
  const { faults, node } = await createFaultFixture();
  await faults.inject(pauseUnit, 0);
  const setRule = vi.spyOn(node('n1').machine, 'setRule');

  await faults.releaseMachine('n1');

  expect([...faults.list(), ...setRule.mock.calls]).toEqual([]);
});
