import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Machines } from '../support/daemon.js';
import type { TestMachine } from '../support/daemon.js';
import { useStore, valuesBelow } from '../support/store.js';

const client = useStore();
let machines: Machines;

beforeEach(() => {
  machines = new Machines(client());
});

afterEach(async () => {
  await machines.close();
});

const states = async (unit: string): Promise<readonly string[]> => {
  const found = (await machines.registry.snapshot()).states.get(unit);
  return [...(found?.values() ?? [])].map(
    ({ machineId, loadState, activeState }) => `${machineId} ${loadState} ${activeState}`,
  );
};
const untilStates = (unit: string, ...wanted: readonly string[]): Promise<void> =>
  machines.until(async () => expect(await states(unit)).toEqual(wanted));
const pidOf = async ({ units }: TestMachine, unit: string): Promise<number | undefined> =>
  (await units.states([unit]))[0]?.mainPid;

describe('Agent', () => {
  it("loads all of its machine's units before starting any, and reports their states", async () => {
    await machines.launch('a.service', { on: 'm1' });
    await machines.launch('b.service', { on: 'm1' });
    await machines.launch('c.service', { on: 'm1', state: 'loaded' });
    await machines.launch('d.service', { on: 'm2' });
    const { units } = machines.start('m1');

    await untilStates('b.service', 'm1 loaded active');

    expect(units.calls).toEqual([
      'load a.service',
      'load b.service',
      'load c.service',
      'daemon-reload',
      'start a.service',
      'start b.service',
    ]);
    const { jobs } = await machines.registry.snapshot();
    expect([...jobs.values()].map(({ launchedOn }) => launchedOn)).toEqual([
      'm1',
      'm1',
      undefined,
      undefined,
    ]);
  });

  it('stops, replaces and unloads a unit as users request', async () => {
    await machines.launch('a.service', { on: 'm1' });
    const { units } = machines.start('m1');
    await untilStates('a.service', 'm1 loaded active');

    await machines.registry.setTargetState('a.service', 'loaded');
    await untilStates('a.service', 'm1 loaded inactive');
    await machines.launch('a.service', { text: 'Nice=5\n' });
    await machines.until(() => expect(units.textOf('a.service')).toContain('Nice=5'));
    await untilStates('a.service', 'm1 loaded active');
    await machines.registry.destroyUnit('a.service');
    await untilStates('a.service');

    expect(units.calls.filter((call) => call !== 'daemon-reload')).toEqual([
      'load a.service',
      'start a.service',
      'stop a.service',
      'unload a.service',
      'load a.service',
      'start a.service',
      'unload a.service',
    ]);
  });

  it('keeps a stopped unit launched long enough for fleetctl 1.0 to see it', async () => {
    await machines.launch('a.service', { on: 'm1' });
    machines.start('m1');
    const launchedOn = async (): Promise<string | undefined> =>
      (await machines.registry.assignments()).jobs.get('a.service')?.launchedOn;
    await machines.until(async () => expect(await launchedOn()).toBe('m1'));

    await machines.registry.setTargetState('a.service', 'loaded');
    await vi.waitFor(
      async () => {
        // Use small steps, because the grace period is short.
        await machines.clock.advance(10);
        expect(await states('a.service')).toEqual(['m1 loaded inactive']);
      },
      { timeout: 10_000 },
    );
    const atStop = await launchedOn();
    await machines.until(async () => expect(await launchedOn()).toBeUndefined());

    expect(atStop).toBe('m1');
  });

  it('restarts on request, starts only a unit that is down, and reports the fulfilled generation', async () => {
    await machines.launch('a.service', { on: 'm1' });
    const machine = machines.start('m1');
    await untilStates('a.service', 'm1 loaded active');
    const first = await pidOf(machine, 'a.service');
    const done = async (): Promise<number | undefined> =>
      (await machines.registry.snapshot()).states.get('a.service')?.get('m1')?.generation;

    const restart = await machines.registry.startUnit('a.service', 'restart');
    await machines.until(async () => expect(await done()).toBe(restart));
    const second = await pidOf(machine, 'a.service');
    const again = await machines.registry.startUnit('a.service', 'start');
    await machines.until(async () => expect(await done()).toBe(again));
    const third = await pidOf(machine, 'a.service');
    machine.units.set('a.service', { activeState: 'failed', subState: 'failed' });
    const last = await machines.registry.startUnit('a.service', 'start');
    await machines.until(async () => expect(await done()).toBe(last));

    expect(second).not.toBe(first);
    expect(third).toBe(second);
    expect(await states('a.service')).toEqual(['m1 loaded active']);
  });

  it('runs the global units that fit its machine', async () => {
    await machines.launch('a.service', {
      text: '[X-Fleet]\nGlobal=true\nMachineMetadata=disk=ssd',
    });
    await machines.launch('b.service', { text: '[X-Fleet]\nGlobal=true\nConflicts=a.service' });
    machines.start('m1', { metadata: { disk: 'ssd' } });
    machines.start('m2');

    await untilStates('a.service', 'm1 loaded active');
    await untilStates('b.service', 'm2 loaded active');
  });

  it('runs nothing and logs an error if another machine has the same ID', async () => {
    await machines.launch('a.service', { on: 'm1' });
    machines.start('m1');
    await machines.until(async () => expect(await states('a.service')).toHaveLength(1));

    const { log, units } = machines.start('m1', { publicIp: '10.0.0.2' });
    await machines.until(() => expect(log.lines).not.toEqual([]));

    expect(log.lines).toMatchObject([
      { fields: { error: 'another machine has the same machine ID, m1' } },
    ]);
    expect(units.calls).toEqual([]);
  });

  it('retries a start that the unit manager rejects, and logs the problem once', async () => {
    await machines.launch('a.service', { on: 'm1' });
    const { units, log } = machines.start('m1');
    const command = units.command.bind(units);
    let refusals = 0;
    units.command = (...words) => {
      refusals += 1;
      return refusals < 3
        ? Promise.reject(new Error('Unit b.service not found.'))
        : command(...words);
    };

    await untilStates('a.service', 'm1 loaded active');

    const told = log.lines.filter(
      ({ fields }) => fields['problem'] === 'Unit b.service not found.',
    );
    expect(told).toHaveLength(1);
  });

  it('retries a start until a required unit has arrived', async () => {
    await machines.launch('a.service', { on: 'm1' });
    const { units, log } = machines.start('m1');
    const command = units.command.bind(units);
    let starts = 0;
    units.command = (...words) => {
      starts += 1;
      return starts < 3 ? Promise.resolve('dependency') : command(...words);
    };

    await untilStates('a.service', 'm1 loaded active');

    expect(log.lines.filter(({ fields }) => fields['unit'] === 'a.service')).toHaveLength(1);
  });

  it('tries a unit with a bad setting once, and again after its text changes', async () => {
    const { units, log } = machines.start('m1');
    let starts = 0;
    units.command = (verb, unit) => {
      starts += 1;
      units.set(unit, { loadState: 'bad-setting' });
      return Promise.reject(new Error(`${verb} ${unit}: bad unit file setting`));
    };
    await machines.launch('a.service', { on: 'm1' });
    await machines.until(() => expect(starts).toBe(1));

    await machines.pass(20_000);
    const afterwards = starts;
    await machines.launch('a.service', { text: 'Nice=5\n' });
    await machines.until(() => expect(starts).toBe(2));

    expect(afterwards).toBe(1);
    expect(await states('a.service')).toEqual(['m1 bad-setting inactive']);
    expect(JSON.stringify(log.lines)).toContain('bad unit file setting');
  });

  it('lets a slowly stopping unit block only the units that conflict with it', async () => {
    await machines.launch('slow.service', { on: 'm1' });
    const { units } = machines.start('m1');
    await machines.until(async () => expect(await states('slow.service')).toHaveLength(1));
    const unload = units.unload.bind(units);
    let end = (): void => undefined;
    units.unload = async (unit) => {
      await new Promise<void>((resolve) => (end = resolve));
      await unload(unit);
    };

    await machines.registry.destroyUnit('slow.service');
    await machines.launch('next.service', { on: 'm1', text: '[X-Fleet]\nConflicts=slow.service' });
    await machines.launch('other.service', { on: 'm1' });
    await machines.until(async () => expect(await states('other.service')).toHaveLength(1));
    const meanwhile = await states('next.service');
    end();

    await machines.until(async () => expect(await states('next.service')).toHaveLength(1));
    expect(meanwhile).toEqual([]);
  });

  it('removes its units and its machine from the registry on close', async () => {
    await machines.launch('a.service', { on: 'm1' });
    const { agent, units } = machines.start('m1');
    await machines.until(async () => expect(await states('a.service')).toHaveLength(1));

    await agent.close();

    const left = await valuesBelow(client(), machines.prefix);
    expect([...left.keys()].filter((key) => /^(states|machines)|job-state/.test(key))).toEqual([]);
    expect(units.files.size).toBe(0);
  });
});

describe('a new agent after a crash', () => {
  it('adopts the running units, and unloads those that were destroyed', async () => {
    await machines.launch('a.service', { on: 'm1' });
    await machines.launch('b.service', { on: 'm1' });
    const first = machines.start('m1');
    await untilStates('a.service', 'm1 loaded active');
    await untilStates('b.service', 'm1 loaded active');
    const pid = await pidOf(first, 'a.service');
    await first.crash();
    await machines.registry.destroyUnit('b.service');
    first.units.calls.length = 0;

    machines.start('m1', first);

    await untilStates('b.service');
    await machines.until(() => expect(first.units.calls).toContain('daemon-reload'));
    expect(first.units.calls).toEqual(['unload b.service', 'daemon-reload']);
    expect(await pidOf(first, 'a.service')).toBe(pid);
  });
});

describe('an agent that cannot reach the store', () => {
  /** Starts a machine and lets it run a.service for a while. */
  async function startMachine(): Promise<TestMachine> {
    await machines.launch('a.service', { on: 'm1' });
    const machine = machines.start('m1');
    await untilStates('a.service', 'm1 loaded active');
    await machines.pass(30_000, machine.line);
    return machine;
  }

  it('keeps units running for most of a TTL, and stops them before others may start them', async () => {
    await machines.launch('g.service', { text: '[X-Fleet]\nGlobal=true' });
    const { units, line } = await startMachine();
    await untilStates('g.service', 'm1 loaded active');

    line.isCut = true;
    await machines.pass(21_000);
    const early = units.calls.includes('stop a.service');
    await machines.pass(9_000);

    expect(early).toBe(false);
    expect(units.calls).toContain('stop a.service');
    expect(units.calls).not.toContain('stop g.service');
  });

  it('keeps units running while the store has no quorum, and stops them one TTL after the last proof', async () => {
    const { units, line, store } = await startMachine();

    line.isCut = true;
    store.answers = ['refused', 'silent', 'has no leader'];
    await machines.pass(120_000);
    store.answers = ['refused', 'silent', 'silent'];
    await machines.pass(25_000);
    const early = units.calls.includes('stop a.service');
    await machines.pass(5_000);

    expect(early).toBe(false);
    expect(units.calls).toContain('stop a.service');
  });

  it('stops units if the outage is too short for engines to have noticed', async () => {
    const { units, line, store } = await startMachine();

    line.isCut = true;
    await machines.pass(20_000);
    store.answers = ['refused', 'refused', 'silent'];
    await machines.pass(10_000);

    expect(units.calls).toContain('stop a.service');
  });

  it.each([
    ['restarts a unit that is still placed here', 'm1', 'start a.service', 'active'],
    ['unloads a unit that has moved', 'm2', 'unload a.service', 'inactive'],
  ])(
    'waits for a fresh read after reconnecting, and then %s',
    async (_, target, call, activeState) => {
      const { units, line } = await startMachine();
      line.isCut = true;
      await machines.pass(31_000);
      units.calls.length = 0;
      await machines.unplace('a.service', 'm1');
      await machines.place('a.service', target);

      // The heartbeat recovers before the agent can read the current placements.
      line.isCut = false;
      line.cutKeys = /\/job$/;
      await machines.pass(11_000, line);
      const early = [...units.calls];
      line.cutKeys = undefined;
      await machines.until(() => expect(units.calls).toContain(call));

      expect(early).toEqual([]);
      expect(await units.states(['a.service'])).toMatchObject([{ activeState }]);
    },
  );
});

describe('oneshot units', () => {
  const text = 'Type=oneshot\n';

  it('runs a oneshot on only one machine, until a user requests another start', async () => {
    await machines.launch('a.service', { on: 'm1', text });
    const first = machines.start('m1');
    await machines.until(async () => {
      const { jobs } = await machines.registry.assignments();
      expect(jobs.get('a.service')?.run?.isCompleted).toBe(true);
    });
    await first.crash();
    await machines.unplace('a.service', 'm1');
    await machines.place('a.service', 'm2');

    const { units, line } = machines.start('m2');
    await machines.until(async () =>
      expect(await states('a.service')).toContain('m2 loaded inactive'),
    );
    line.isCut = true;
    await machines.pass(31_000);
    line.isCut = false;
    await machines.pass(11_000, line);
    const moved = [...units.calls];
    await machines.registry.startUnit('a.service', 'start');
    await machines.until(() => expect(units.calls).toContain('start a.service'));

    expect(moved).toEqual(['load a.service', 'daemon-reload']);
  });

  it('runs a oneshot with RemainAfterExit= again on each new machine', async () => {
    await machines.launch('a.service', { on: 'm1', text: `${text}RemainAfterExit=yes\n` });
    const first = machines.start('m1');
    await machines.until(async () => expect(await states('a.service')).toHaveLength(1));
    await first.crash();
    await machines.unplace('a.service', 'm1');
    await machines.place('a.service', 'm2');

    const { units } = machines.start('m2');

    await machines.until(() => expect(units.calls).toContain('start a.service'));
  });
});
