// Tests start, stop and restart in cases where fleetctl 1.0 gives up, does nothing, or waits
// without saying why.
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { World } from '../support/fleetctl-world.js';
import { fastClock } from '../support/fleetctl.js';
import { useStore } from '../support/store.js';

const client = useStore();
const globalUnit = '[X-Fleet]\nGlobal=true\n';
let world: World;

beforeEach(async () => {
  world = await World.start(client());
  world.write('a.service', '/bin/a');
});
afterEach(() => world.close());

describe('start', () => {
  it('waits while a unit is activating, and reports that after a few seconds', async () => {
    const { outcomes } = world.agent;
    outcomes.set('a.service', { activeState: 'activating', subState: 'start-pre' });
    const stderr: string[] = [];

    const ran = await world.run('start ./a.service', {
      clock: fastClock,
      stderr: (text) => {
        stderr.push(text);
        if (text.includes('activating')) outcomes.delete('a.service');
      },
    });

    expect(ran.code).toBe(0);
    expect(stderr).toContain(
      'Waiting for unit a.service, which is activating (start-pre) on m1.../10.0.0.3\n',
    );
  });

  it('reports why a unit has no machine, as explain does', async () => {
    world.agent.unplaced.add('a.service');
    world.write('a.service', '/bin/a', '[X-Fleet]\nMachineMetadata=region=us\n');

    const line = 'start --block-attempts 1 ./a.service';
    const ran = await world.run(line, { clock: fastClock });

    const why = /no machine can run it\. m1: .*region/;
    expect(ran.code).toBe(1);
    expect(ran.stderr).toMatch(why);
    const explained = await world.run('explain a');
    expect(explained.stdout).toMatch(why);
    expect(explained.stdout).toContain('\n  m1.../10.0.0.3: ');
    const registry = `--driver etcd --etcd-key-prefix ${world.cluster.prefix} explain a`;
    const endpoint = `--endpoint ${client().endpoints[0] ?? ''}`;
    expect(await world.run(`${endpoint} ${registry}`)).toEqual(explained);
    expect((await world.run('explain b')).stderr).toBe('Unit b.service not found\n');
  });

  it('fails when the unit fails', async () => {
    world.agent.outcomes.set('a.service', { activeState: 'failed', subState: 'failed' });

    const ran = await world.run('start ./a.service');

    expect(ran).toMatchObject({
      code: 1,
      stdout: 'Unit a.service inactive\nUnit a.service launched on m1.../10.0.0.3\n',
      stderr:
        'Unit a.service is failed (failed) on m1.../10.0.0.3. See fleetctl status a.service\n',
    });
  });

  it('starts a launched unit again after it has failed', async () => {
    const { agent } = world;
    agent.outcomes.set('a.service', { activeState: 'failed', subState: 'failed' });
    await world.run('start ./a.service');

    expect((await world.run('start a')).code).toBe(0);
    expect(agent.deeds).toEqual(['start a.service', 'stop a.service', 'start a.service']);
  });

  it('counts an exited unit as a success only if it is a oneshot unit', async () => {
    const ended = { activeState: 'inactive', subState: 'dead' };
    world.write('once.service', '/bin/a', 'Type=oneshot\n');
    world.agent.outcomes.set('once.service', ended).set('a.service', ended);

    const clock = fastClock;
    expect((await world.run('start ./once.service', { clock })).code).toBe(0);
    const { stderr } = await world.run('start ./a.service', { clock });
    expect(stderr).toContain('Unit a.service is inactive (dead)');
  });

  it('does not wait with --no-block', async () => {
    world.agent.unplaced.add('a.service');

    const ran = await world.run('start --no-block ./a.service');

    expect(ran.stdout).toBe('Unit a.service inactive\nTriggered unit a.service start\n');
  });

  it('exits with 130 when interrupted', async () => {
    world.agent.unplaced.add('a.service');
    const interrupt = new AbortController();
    const stderr = (): void => interrupt.abort();

    const io = { clock: fastClock, signal: interrupt.signal, stderr };
    const ran = await world.run('start ./a.service', io);

    expect(ran.code).toBe(130);
  });
});

describe('restart', () => {
  it('stops and starts the units one at a time', async () => {
    world.write('b.service', '/bin/b');
    await world.run('start ./a.service ./b.service');
    world.agent.deeds.length = 0;

    const ran = await world.run('restart a b');

    expect([ran.code, ran.stderr]).toEqual([0, '']);
    const deeds = ['stop a.service', 'start a.service', 'stop b.service', 'start b.service'];
    expect(world.agent.deeds).toEqual(deeds);
  });

  it('leaves the unit launched when interrupted', async () => {
    await world.run('start ./a.service');
    await world.agent.stop();
    const interrupt = new AbortController();
    fastClock.setTimer(1_000, () => interrupt.abort());

    const ran = await world.run('restart a', { signal: interrupt.signal });

    expect(ran.code).toBe(130);
    const { jobs } = await world.cluster.registry.snapshot();
    expect(jobs.get('a.service')?.targetState).toBe('launched');
  });

  it('requests a restart on all machines of a global unit', async () => {
    world.write('g.service', '/bin/g', globalUnit);
    await world.run('start ./g.service');

    const ran = await world.run('restart g');

    expect([ran.code, ran.stdout]).toEqual([0, 'Triggered global unit g.service restart\n']);
    const { jobs } = await world.cluster.registry.snapshot();
    expect(jobs.get('g.service')?.startRequest?.command).toBe('restart');
  });

  it('skips an inactive unit', async () => {
    await world.run('submit ./a.service');

    const ran = await world.run('restart a');

    expect(ran.stderr).toBe('Unable to restart unit a.service in state inactive\n');
    expect(ran.code).toBe(0);
  });

  it('fails for an unknown unit, and restarts none of the others', async () => {
    await world.run('start ./a.service');

    const ran = await world.run('restart a typo');

    expect(ran.stderr).toBe('unable to find Unit(typo.service) in Registry or on filesystem\n');
    expect(ran.code).toBe(1);
    expect(world.agent.deeds).toEqual(['start a.service']);
  });
});

describe('stop', () => {
  it('fails for an inactive unit, but stops the others', async () => {
    world.write('b.service', '/bin/b');
    await world.run('submit ./a.service');
    await world.run('start ./b.service');

    const ran = await world.run('stop a b');

    expect(ran.stderr).toBe('Unable to stop unit a.service in state inactive\n');
    expect(ran.code).toBe(1);
    expect(await world.targetOf('b.service')).toBe('loaded');
  });
});

it('stops a unit that is still waiting for a machine', async () => {
  world.agent.unplaced.add('a.service');
  await world.run('start --no-block ./a.service');

  expect((await world.run('stop a')).code).toBe(0);
});
