// Booting a node, including job ordering and jobs that never finish.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { UnitCommand } from '../../src/supervisor/boot.js';
import { fakeNode } from '../test-node.js';
import type { FakeNode } from '../test-node.js';

/**
 * Creates a node with one oneshot service per entry, whose value holds its [Unit] lines. Also adds
 * an etcd2.service of Type=notify.
 */
function nodeWithOneshots(units: Readonly<Record<string, string>>): FakeNode {
  const node = fakeNode();
  for (const [name, text] of Object.entries(units)) {
    node.writeUnit(
      `${name}.service`,
      `[Unit]\n${text}\n[Service]\nType=oneshot\nExecStart=/${name}\n[Install]\nWantedBy=multi-user.target\n`,
    );
  }
  node.writeUnit('etcd2.service', '[Service]\nType=notify\nExecStart=/corral/server\n');
  return node;
}

const etcdUnit = 'etcd2.service';

function boot(node: FakeNode, commands: readonly UnitCommand[]): Promise<void> {
  return node.supervisor.boot(commands, { wanted: [etcdUnit], urgent: etcdUnit });
}

function startCommands(...names: string[]): UnitCommand[] {
  return names.map((name) => ({ command: 'start', unit: `${name}.service` }));
}

describe('cloud-config commands at boot', () => {
  it('starts the units one at a time, even if one fails or is also wanted by a target', async () => {
    await using node = nodeWithOneshots({ a: '', b: '', c: '' });
    await node.supervisor.enable('c.service', { runtime: false });

    const booted = boot(node, startCommands('a', 'b', 'c', 'etcd2'));
    const snapshots: string[][] = [];
    for (const [name, code] of [
      ['a', 0],
      ['b', 1],
      ['c', 0],
    ] as const) {
      await node.clock.advance(0);
      snapshots.push([...node.processes.events]);
      node.processes.exit(`/${name}`, { code });
    }
    await node.clock.advance(0);
    node.processes.signalReady('/corral/server');
    await booted;

    expect(snapshots.map((events) => events.at(-1))).toEqual(['start /a', 'start /b', 'start /c']);
    expect(node.processes.events).toEqual([
      'start /a',
      'start /b',
      'start /c',
      'start /corral/server',
    ]);
  });

  it('starts a unit with After=etcd2.service after etcd, even if it is listed first', async () => {
    await using node = nodeWithOneshots({ a: 'After=etcd2.service', b: '' });

    const booted = boot(node, startCommands('a', 'b', 'etcd2'));
    await node.clock.advance(0);
    const eventsBefore = [...node.processes.events];
    const reason = node.reasonOf('a.service');
    node.processes.signalReady('/corral/server');
    await node.clock.advance(0);
    for (const name of ['a', 'b']) {
      node.processes.exit(`/${name}`, {});
      await node.clock.advance(0);
    }
    await booted;

    expect(eventsBefore).toEqual(['start /corral/server']);
    expect(reason).toBe('waiting for etcd2.service');
    expect(node.processes.events.slice(1)).toEqual(['start /a', 'start /b']);
  });

  it('starts a queued unit out of turn if it is requested while an earlier one runs', async () => {
    await using node = nodeWithOneshots({ a: '', b: '' });

    const booted = boot(node, startCommands('etcd2', 'a', 'b'));
    await node.clock.advance(0);
    node.processes.signalReady('/corral/server');
    await node.clock.advance(0);
    const job = node.supervisor.command('start', 'b.service');
    await node.clock.advance(0);
    for (const name of ['b', 'a']) node.processes.exit(`/${name}`, {});

    expect(await job).toBe('done');
    await booted;
    expect(node.processes.events.slice(1)).toEqual(['start /a', 'start /b']);
  });

  it('starts a unit that is listed twice only once, and skips one with a stop command', async () => {
    await using node = nodeWithOneshots({ a: '', b: '' });
    await node.supervisor.enable('a.service', { runtime: false });
    for (const path of ['/a', '/b']) node.processes.exitOnStart(path, {});

    const booted = boot(node, [
      ...startCommands('b', 'etcd2'),
      { command: 'restart', unit: 'b.service' },
      { command: 'stop', unit: 'a.service' },
    ]);
    await node.clock.advance(0);
    node.processes.signalReady('/corral/server');
    await booted;

    expect(node.processes.events).toEqual(['start /b', 'start /corral/server']);
  });
});

describe('a boot without options', () => {
  it.each([
    ['starts etcd if a cloud-config configures it', '20-cloudinit.conf', ['/corral/server']],
    ['does not start etcd without a cloud-config drop-in', '10-other.conf', []],
  ])('%s', async (_, dropIn, started) => {
    await using node = nodeWithOneshots({});
    node.writeUnit(`${etcdUnit}.d/${dropIn}`, '[Service]\n');

    const booted = node.supervisor.boot();
    await node.clock.advance(0);
    if (started.length > 0) node.processes.signalReady('/corral/server');
    await booted;

    expect(node.processes.events).toEqual(started.map((path) => `start ${path}`));
  });
});

it('starts a configured locksmithd at boot unless the cloud-config stops it', async () => {
  await using node = nodeWithOneshots({ locksmithd: '' });
  node.writeUnit('locksmithd.service.d/20-cloudinit.conf', '[Service]\n');
  node.processes.exitOnStart('/locksmithd', {});

  await node.supervisor.boot([{ command: 'stop', unit: 'locksmithd.service' }]);
  expect(node.processes.events).toEqual([]);
  await node.supervisor.boot();

  expect(node.processes.events).toEqual(['start /locksmithd']);
});

describe('a hanging job', () => {
  it('delays etcd and the boot only until a timeout expires', async () => {
    await using node = nodeWithOneshots({ hangs: '', later: '' });

    const booted = boot(node, startCommands('hangs', 'etcd2', 'later'));
    await node.clock.advance(9_999);
    const eventsBefore = [...node.processes.events];
    await node.clock.advance(1);
    node.processes.signalReady('/corral/server');
    await node.clock.advance(0);
    node.processes.exit('/later', {});
    await node.clock.advance(10_000);
    await booted;

    expect(eventsBefore).toEqual(['start /hangs']);
    expect(node.processes.events).toEqual(['start /hangs', 'start /corral/server', 'start /later']);
    expect(node.stateOf('hangs.service')).toBe('activating');
    expect(node.log.lines).toContainEqual(
      expect.objectContaining({ level: 'warn', fields: { unit: 'hangs.service' } }),
    );
  });

  it('is canceled along with the jobs after it when the node is killed', async () => {
    await using node = nodeWithOneshots({ hangs: '', later: 'After=hangs.service' });

    const booted = boot(node, startCommands('etcd2', 'hangs', 'later'));
    await node.clock.advance(0);
    node.processes.signalReady('/corral/server');
    await node.clock.advance(0);
    await node.supervisor.killAll();
    await booted;

    expect(node.processes.events).not.toContain('start /later');
    expect(node.supervisor.units().map(({ state }) => state)).toEqual(['inactive', 'inactive']);
  });

  it('is canceled by a stop, which unblocks the jobs after it', async () => {
    await using node = nodeWithOneshots({ hangs: '', later: 'After=hangs.service' });

    const first = node.supervisor.start('hangs.service');
    const second = node.supervisor.start('later.service');
    await node.clock.advance(0);
    await node.supervisor.stop('hangs.service');
    node.processes.exit('/later', {});

    expect([await first, await second]).toEqual(['canceled', 'done']);
  });
});

describe('the job queue', () => {
  it('orders jobs from separate starts by both After= and Before=', async () => {
    await using node = nodeWithOneshots({ a: '', b: 'After=a.service', c: 'Before=b.service' });

    const jobs = ['a', 'c', 'b'].map((name) => node.supervisor.start(`${name}.service`));
    await node.clock.advance(0);
    const eventsBefore = [...node.processes.events];
    for (const name of ['a', 'c']) node.processes.exit(`/${name}`, {});
    await node.clock.advance(0);
    node.processes.exit('/b', {});

    expect(await Promise.all(jobs)).toEqual(['done', 'done', 'done']);
    expect(eventsBefore).toEqual(['start /a', 'start /c']);
    expect(node.processes.events.at(-1)).toBe('start /b');
  });

  it('evaluates a condition when the job runs, not when it is queued', async () => {
    await using node = nodeWithOneshots({ a: '', b: 'After=a.service\nConditionPathExists=/made' });

    const jobs = ['a', 'b'].map((name) => node.supervisor.start(`${name}.service`));
    await node.clock.advance(0);
    node.writeFile('made', '');
    node.processes.exit('/a', {});
    await node.clock.advance(0);
    node.processes.exit('/b', {});

    expect(await Promise.all(jobs)).toEqual(['done', 'done']);
  });

  it('expands specifiers in dependency names', async () => {
    await using node = nodeWithOneshots({});
    node.writeUnit('web@.service', '[Service]\nExecStart=/web\n');
    node.writeUnit(
      'side@.service',
      '[Unit]\nBindsTo=web@%i.service\nAfter=web@%i.service\n[Service]\nExecStart=/side\n',
    );

    await node.supervisor.start('side@1.service');
    await node.supervisor.stop('web@1.service');

    expect(node.processes.events).toEqual([
      'start /web',
      'start /side',
      'SIGTERM /side',
      'SIGTERM /web',
    ]);
  });
});

it('forgets units of the previous boot whose files are gone', async () => {
  await using node = nodeWithOneshots({ kept: '' });
  for (const name of ['gone', 'kept']) node.processes.exitOnStart(`/${name}`, {});
  node.writeFile('run/fleet/units/gone.service', '[Service]\nType=oneshot\nExecStart=/gone\n');
  await node.supervisor.start('gone.service');
  await node.supervisor.killAll();
  rmSync(join(node.path, 'run'), { recursive: true });

  await node.supervisor.boot([{ command: 'start', unit: 'kept.service' }]);

  expect(node.supervisor.units().map(({ name }) => name)).toEqual(['kept.service']);
});
