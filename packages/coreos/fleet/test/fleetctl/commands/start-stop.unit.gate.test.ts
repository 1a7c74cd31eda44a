// Tests start, stop and restart in cases where fleetctl 1.0 gives up, does nothing, or waits
// without saying why.
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FleetctlFixture } from '../../support/fleetctl-fixture.js';
import { fastClock } from '../../support/fleetctl.js';
import { useStore } from '../../support/store.js';

const client = useStore();
const globalUnit = '[X-Fleet]\nGlobal=true\n';
let fixture: FleetctlFixture;

beforeEach(async () => {
  fixture = await FleetctlFixture.start(client());
  fixture.writeUnit('a.service', '/bin/a');
});
afterEach(() => fixture.close());

describe('start', () => {
  it('waits for an activating unit, and prints what it is waiting for', async () => {
    const { outcomes } = fixture.agent;
    outcomes.set('a.service', { activeState: 'activating', subState: 'start-pre' });
    const stderr: string[] = [];

    const result = await fixture.run('start ./a.service', {
      clock: fastClock,
      stderr: (text) => {
        stderr.push(text);
        if (text.includes('activating')) outcomes.delete('a.service');
      },
    });

    expect(result.code).toBe(0);
    expect(stderr).toContain(
      'Waiting for unit a.service, which is activating (start-pre) on m1.../10.0.0.3\n',
    );
  });

  it('prints the same reason as explain when no machine can run the unit', async () => {
    fixture.agent.unplaced.add('a.service');
    fixture.writeUnit('a.service', '/bin/a', '[X-Fleet]\nMachineMetadata=region=us\n');

    const line = 'start --block-attempts 1 ./a.service';
    const result = await fixture.run(line, { clock: fastClock });

    const reasonPattern = /no machine can run it\. m1: .*region/;
    expect(result.code).toBe(1);
    expect(result.stderr).toMatch(reasonPattern);
    const explained = await fixture.run('explain a');
    expect(explained.stdout).toMatch(reasonPattern);
    expect(explained.stdout).toContain('\n  m1.../10.0.0.3: ');
    const registry = `--driver etcd --etcd-key-prefix ${fixture.cluster.prefix} explain a`;
    const endpoint = `--endpoint ${client().endpoints[0] ?? ''}`;
    expect(await fixture.run(`${endpoint} ${registry}`)).toEqual(explained);
    expect((await fixture.run('explain b')).stderr).toBe('Unit b.service not found\n');
  });

  it('fails when the unit fails', async () => {
    fixture.agent.outcomes.set('a.service', { activeState: 'failed', subState: 'failed' });

    const result = await fixture.run('start ./a.service');

    expect(result).toMatchObject({
      code: 1,
      stdout: 'Unit a.service inactive\nUnit a.service launched on m1.../10.0.0.3\n',
      stderr:
        'Unit a.service is failed (failed) on m1.../10.0.0.3. See fleetctl status a.service\n',
    });
  });

  it('starts a launched unit again after it has failed', async () => {
    const { agent } = fixture;
    agent.outcomes.set('a.service', { activeState: 'failed', subState: 'failed' });
    await fixture.run('start ./a.service');

    expect((await fixture.run('start a')).code).toBe(0);
    expect(agent.actions).toEqual(['start a.service', 'stop a.service', 'start a.service']);
  });

  it('counts an exited unit as a success only if it is a oneshot unit', async () => {
    const exited = { activeState: 'inactive', subState: 'dead' };
    fixture.writeUnit('once.service', '/bin/a', 'Type=oneshot\n');
    fixture.agent.outcomes.set('once.service', exited).set('a.service', exited);

    const clock = fastClock;
    expect((await fixture.run('start ./once.service', { clock })).code).toBe(0);
    const { stderr } = await fixture.run('start ./a.service', { clock });
    expect(stderr).toContain('Unit a.service is inactive (dead)');
  });

  it('does not wait with --no-block', async () => {
    fixture.agent.unplaced.add('a.service');

    const result = await fixture.run('start --no-block ./a.service');

    expect(result.stdout).toBe('Unit a.service inactive\nTriggered unit a.service start\n');
  });

  it('exits with 130 when interrupted', async () => {
    fixture.agent.unplaced.add('a.service');
    const interrupt = new AbortController();
    const stderr = (): void => interrupt.abort();

    const io = { clock: fastClock, signal: interrupt.signal, stderr };
    const result = await fixture.run('start ./a.service', io);

    expect(result.code).toBe(130);
  });
});

describe('restart', () => {
  it('stops and starts the units one at a time', async () => {
    fixture.writeUnit('b.service', '/bin/b');
    await fixture.run('start ./a.service ./b.service');
    fixture.agent.actions.length = 0;

    const result = await fixture.run('restart a b');

    expect([result.code, result.stderr]).toEqual([0, '']);
    const expectedActions = [
      'stop a.service',
      'start a.service',
      'stop b.service',
      'start b.service',
    ];
    expect(fixture.agent.actions).toEqual(expectedActions);
  });

  it('leaves the unit launched when interrupted', async () => {
    await fixture.run('start ./a.service');
    await fixture.agent.stop();
    const interrupt = new AbortController();
    fastClock.setTimer(1_000, () => interrupt.abort());

    const result = await fixture.run('restart a', { signal: interrupt.signal });

    expect(result.code).toBe(130);
    const { jobs } = await fixture.cluster.registry.snapshot();
    expect(jobs.get('a.service')?.targetState).toBe('launched');
  });

  it('requests a restart on all machines of a global unit', async () => {
    fixture.writeUnit('g.service', '/bin/g', globalUnit);
    await fixture.run('start ./g.service');

    const result = await fixture.run('restart g');

    expect([result.code, result.stdout]).toEqual([0, 'Triggered global unit g.service restart\n']);
    const { jobs } = await fixture.cluster.registry.snapshot();
    expect(jobs.get('g.service')?.startRequest?.command).toBe('restart');
  });

  it('skips an inactive unit', async () => {
    await fixture.run('submit ./a.service');

    const result = await fixture.run('restart a');

    expect(result.stderr).toBe('Unable to restart unit a.service in state inactive\n');
    expect(result.code).toBe(0);
  });

  it('fails for an unknown unit, and restarts none of the others', async () => {
    await fixture.run('start ./a.service');

    const result = await fixture.run('restart a typo');

    expect(result.stderr).toBe('unable to find Unit(typo.service) in Registry or on filesystem\n');
    expect(result.code).toBe(1);
    expect(fixture.agent.actions).toEqual(['start a.service']);
  });
});

describe('stop', () => {
  it('fails for an inactive unit, but stops the others', async () => {
    fixture.writeUnit('b.service', '/bin/b');
    await fixture.run('submit ./a.service');
    await fixture.run('start ./b.service');

    const result = await fixture.run('stop a b');

    expect(result.stderr).toBe('Unable to stop unit a.service in state inactive\n');
    expect(result.code).toBe(1);
    expect(await fixture.targetStateOf('b.service')).toBe('loaded');
  });
});

describe('a loaded unit that systemd has started as a dependency', () => {
  async function loadWithState(activeState: string, subState: string): Promise<void> {
    await fixture.run('load ./a.service');
    fixture.agent.loadedStates.set('a.service', { activeState, subState });
    await fixture.agent.waitUntilIdle();
  }

  it.each([
    ['stop a', 'active', 'running', ''],
    ['stop a', 'activating', 'auto-restart', ''],
    ['stop --no-block a', 'active', 'running', ''],
    ['stop a', 'active', 'exited', globalUnit],
  ])('makes `%s` fail while it is %s (%s)', async (line, activeState, subState, extraLines) => {
    fixture.writeUnit('a.service', '/bin/a', extraLines);
    await loadWithState(activeState, subState);

    const { code, stderr } = await fixture.run(line, { clock: fastClock });

    expect(stderr).toContain(`Unit a.service is still ${activeState} (${subState}) on m1`);
    expect(stderr).not.toContain('Successfully');
    expect(code).toBe(1);
  });

  it('makes `stop` wait while it is deactivating', async () => {
    await loadWithState('deactivating', 'stop-sigterm');
    const { loadedStates } = fixture.agent;

    const { code } = await fixture.run('stop a', {
      clock: fastClock,
      stderr: (text) => {
        if (text.includes('deactivating')) loadedStates.clear();
      },
    });

    expect([code, loadedStates.size]).toEqual([0, 0]);
  });

  it('is stopped and started by `restart`', async () => {
    await loadWithState('active', 'running');

    expect((await fixture.run('restart a')).code).toBe(0);
    expect(fixture.agent.actions.slice(-2)).toEqual(['stop a.service', 'start a.service']);
  });
});

it('stops a unit that is still waiting for a machine', async () => {
  fixture.agent.unplaced.add('a.service');
  await fixture.run('start --no-block ./a.service');

  expect((await fixture.run('stop a')).code).toBe(0);
});
