// Tests how `MachineFaults` brings a node back after a disk fault was healed.
import type { Fault, FaultRecord } from '@corral/check/faults';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { MachineFaults } from '../../../src/daemon/controller/machine-faults.js';
import type { InspectOptions } from '../../../src/model/runtime/runtime.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

const failed: Fault = { kind: 'disk', node: 'n1', error: true };
const slow: Fault = { kind: 'disk', node: 'n1', delayMs: 1 };
const shifted: Fault = { kind: 'clock', node: 'n1', offsetMs: 1 };

/** Injects `healed` and `remaining` on n1, and heals the first. `steps` records what happens to n1 from then on. */
async function createFixture(healed: Fault, ...remaining: readonly Fault[]) {
  const node = new MemoryNode(testPlan().nodes[0]!);
  await node.start();
  const info = await node.inspect();
  const clock = new ManualClock();
  const logger = new RecordingLog();
  const steps: string[] = [];
  const member = {
    unit: { state: 'active' } as { state: string; detail?: string } | undefined,
    hasRecovered: false,
    needsReboot: false,
    restart: (): Promise<void> => Promise.resolve(),
  };
  Object.assign(node.machine, { needsReboot: () => Promise.resolve(member.needsReboot) });
  Object.assign(node, {
    inspect({ units, fresh }: InspectOptions) {
      const store = member.unit === undefined ? [] : [{ name: 'etcd2.service', ...member.unit }];
      const all = [{ name: 'other.service', state: 'failed' }, ...store];
      // A cached result is from before the fault.
      const current = { ...info, state: node.state, units: units ? all : [] };
      return Promise.resolve(fresh === true ? current : info);
    },
    restartUnit(unit: string) {
      steps.push(`restart ${unit}`);
      return member.restart();
    },
    kill: () => Promise.resolve(steps.push('kill')),
  });
  let specs = [healed, ...remaining];
  const machines: MachineFaults = new MachineFaults({
    runtime: {},
    clock,
    logger,
    getHandle: () => node,
    listFaults: () => specs.map((spec) => ({ spec }) as FaultRecord),
    hasRecovered: () => Promise.resolve(member.hasRecovered),
    async start(name) {
      await machines.prepareStart(name);
      steps.push(machines.isRebooting(name) ? 'reboot' : 'start');
    },
  });
  await machines.update('n1');
  specs = [...remaining];
  await machines.update('n1');

  /** Returns how long the recovery waited on the manual clock. `onWait` runs after each second. */
  async function recover(onWait: () => void = () => undefined): Promise<number> {
    const startedAt = clock.now();
    const progress = { isDone: false };
    const recovery = machines.recover('n1').finally(() => (progress.isDone = true));
    await new Promise(setImmediate);
    while (!progress.isDone) {
      onWait();
      await clock.advance(1_000);
      await new Promise(setImmediate);
    }
    await recovery;
    return clock.now() - startedAt;
  }
  return { machines, node, member, steps, logger, recover };
}

describe('healing', () => {
  it.each([failed, slow])('%j waits for the member, but only once', async (fault) => {
    const { member, recover, steps } = await createFixture(fault);

    expect(await recover(() => (member.hasRecovered = true))).toBe(1_000);
    member.hasRecovered = false;
    expect(await recover()).toBe(0);
    expect(steps).toEqual([]);
  });

  it('waits again for a member whose disk was still slow', async () => {
    const { member, recover } = await createFixture(failed, slow);
    await recover(() => (member.hasRecovered = true));
    member.hasRecovered = false;

    expect(await recover(() => (member.hasRecovered = true))).toBe(1_000);
  });

  it('gives up on a member that does not recover', async () => {
    const { member, recover } = await createFixture(failed);
    member.unit = undefined;

    expect(await recover()).toBe(15_000);
  });

  it.each<[string, readonly [Fault, ...Fault[]], string, boolean]>([
    ['a clock fault', [shifted], 'failed', false],
    ['one of two disk errors', [failed, failed], 'failed', false],
    ['the disk of a paused node', [failed], 'failed', true],
    ['the disk of a member that was stopped', [failed], 'inactive', false],
  ])('%s neither waits nor restarts', async (_, faults, state, isPaused) => {
    const { node, member, recover, steps } = await createFixture(...faults);
    member.unit = { state };
    if (isPaused) await node.pause();

    expect(await recover()).toBe(0);
    expect(steps).toEqual([]);
  });
});

describe('a member that has exited', () => {
  it.each([{ state: 'failed' }, { state: 'activating', detail: 'restarting' }])(
    'is restarted once if its unit stays %j',
    async (unit) => {
      const { member, recover, steps } = await createFixture(failed);
      member.unit = unit;

      expect(await recover()).toBe(1_000);
      expect(steps).toEqual(['restart etcd2.service']);
    },
  );

  it.each(['failed', 'inactive'])(
    'is awaited while it restarts with a unit that is %s',
    async (state) => {
      const { member, recover, steps } = await createFixture(failed);
      member.unit = { state: 'failed' };
      member.restart = () => new Promise(() => undefined);

      expect(await recover(() => (member.unit = { state }))).toBe(15_000);
      expect(steps).toEqual(['restart etcd2.service']);
    },
  );

  it('has a failed restart logged', async () => {
    const { member, recover, logger } = await createFixture(failed);
    member.unit = { state: 'failed' };
    member.restart = () => Promise.reject(new Error('no such unit'));

    await recover();

    expect(JSON.stringify(logger)).toMatch(/cannot restart a member.*n1.*no such unit/);
  });
});

describe('a node whose disk was shut down', () => {
  it('is killed and started again', async () => {
    const { machines, member, recover, steps } = await createFixture(failed);
    Object.assign(member, { needsReboot: true, hasRecovered: true });

    await recover();

    expect(steps).toEqual(['kill', 'reboot']);
    expect(machines.isRebooting('n1')).toBe(false);
  });

  it('stays paused', async () => {
    const { node, member, recover, steps } = await createFixture(failed);
    member.needsReboot = true;
    await node.pause();

    await recover();

    expect(steps).toEqual([]);
  });
});

it('sets no rule when a node without disk or clock faults starts', async () => {
  const { machines, node, steps } = await createFixture(failed, { kind: 'kill', node: 'n1' });
  node.machine.setRule = () => expect.unreachable();

  await machines.prepareStart('n1');

  expect(steps).toEqual([]);
});
