// Ordering and dependencies between units, with fake processes.
import { describe, expect, it } from 'vitest';
import { fakeNode, flushPromises } from '../test-node.js';
import type { FakeNode } from '../test-node.js';

function nodeWithServices(units: Readonly<Record<string, string>>): FakeNode {
  const node = fakeNode();
  for (const [name, text] of Object.entries(units)) {
    node.writeUnit(`${name}.service`, `[Unit]\n${text}\n[Service]\nExecStart=/${name}\n`);
  }
  return node;
}

describe('starting a unit', () => {
  it('starts its Requires= and Wants= dependencies first, in After= order', async () => {
    await using node = nodeWithServices({
      a: 'Requires=b.service\nWants=c.service none.service\nAfter=b.service',
      b: 'After=c.service',
      c: '',
      d: '',
    });

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.processes.events).toEqual(['start /c', 'start /b', 'start /a']);
    expect(
      node.supervisor
        .units()
        .map(({ name }) => name)
        .sort(),
    ).toEqual(['a.service', 'b.service', 'c.service']);
  });

  it('treats a required target without a file as active', async () => {
    await using node = nodeWithServices({
      a: 'Requires=network-online.target\nAfter=network-online.target',
    });

    expect(await node.supervisor.start('a.service')).toBe('done');
  });

  it.each([
    ['Requires=none.service', 'dependency', 'Unit none.service not found.'],
    ['BindsTo=none.service', 'dependency', 'Unit none.service not found.'],
    [
      'Requires=bad.service\nAfter=bad.service',
      'dependency',
      'it needs bad.service, which did not start (failed)',
    ],
    ['Requires=broken.service', 'dependency', 'it needs broken.service, which failed: '],
  ])('fails if a required unit is missing or fails: %j', async (text, result, reason) => {
    await using node = nodeWithServices({ a: text });
    node.writeUnit('bad.service', '[Service]\nExecStartPre=/fails\nExecStart=/x\n');
    node.writeUnit('broken.service', '[Service]\nExecStart=x\n');
    node.processes.exitOnStart('/fails', { code: 1 });

    expect(await node.supervisor.start('a.service')).toBe(result);
    expect(node.stateOf('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toContain(reason);
    expect(node.processes.events).not.toContain('start /a');
  });

  it('breaks an ordering cycle with a warning', async () => {
    await using node = nodeWithServices({
      a: 'Wants=b.service\nAfter=b.service',
      b: 'After=a.service',
    });

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.processes.events).toHaveLength(2);
    expect(node.log.lines).toContainEqual(
      expect.objectContaining({ level: 'warn', message: 'ordering cycle' }),
    );
  });
});

describe('stopping units', () => {
  it.each(['Requires', 'BindsTo', 'PartOf'])(
    "stops a unit's %s= dependents before the unit itself",
    async (option) => {
      await using node = nodeWithServices({ a: '', b: `${option}=a.service`, c: '' });
      for (const name of ['a', 'b', 'c']) await node.supervisor.start(`${name}.service`);

      await node.supervisor.stop('a.service');

      expect(node.processes.events.slice(3)).toEqual(['SIGTERM /b', 'SIGTERM /a']);
      expect(node.stateOf('c.service')).toBe('active');
    },
  );

  it('stops units that depend on each other without looping', async () => {
    await using node = nodeWithServices({ a: 'BindsTo=b.service', b: 'BindsTo=a.service' });
    await node.supervisor.start('a.service');

    await node.supervisor.stop('a.service');

    expect([node.stateOf('a.service'), node.stateOf('b.service')]).toEqual([
      'inactive',
      'inactive',
    ]);
  });

  it('stops BindsTo= dependents, but not Requires= dependents, when a unit exits', async () => {
    await using node = nodeWithServices({ a: '', b: 'BindsTo=a.service', c: 'Requires=a.service' });
    for (const name of ['a', 'b', 'c']) await node.supervisor.start(`${name}.service`);

    node.processes.exit('/a', { code: 1 });
    await flushPromises();

    expect(['a', 'b', 'c'].map((name) => node.stateOf(`${name}.service`))).toEqual([
      'failed',
      'inactive',
      'active',
    ]);
  });

  it('restarts the dependent units along with a restarted unit', async () => {
    await using node = nodeWithServices({
      a: '',
      b: 'PartOf=a.service\nAfter=a.service',
      c: 'Requires=b.service\nAfter=b.service',
    });
    for (const name of ['a', 'b', 'c']) await node.supervisor.start(`${name}.service`);

    const result = await node.supervisor.command('restart', 'a.service');

    expect(result).toBe('done');
    expect(node.processes.events.slice(3)).toEqual([
      'SIGTERM /c',
      'SIGTERM /b',
      'SIGTERM /a',
      'start /a',
      'start /b',
      'start /c',
    ]);
  });

  it('stops all units in reverse order with stopAll', async () => {
    await using node = nodeWithServices({ a: '', b: 'After=a.service', c: 'After=b.service' });
    for (const name of ['a', 'b', 'c']) await node.supervisor.start(`${name}.service`);

    await node.supervisor.stopAll();

    expect(node.processes.events.slice(3)).toEqual(['SIGTERM /c', 'SIGTERM /b', 'SIGTERM /a']);
  });

  it('cancels starts while stopAll is in progress', async () => {
    await using node = nodeWithServices({ a: 'OnFailure=b.service', b: '' });
    await node.supervisor.start('a.service');

    const stopping = node.supervisor.stopAll();
    const results = await Promise.all([
      node.supervisor.start('b.service'),
      node.supervisor.restart('a.service'),
    ]);
    await stopping;

    expect(results).toEqual(['canceled', 'canceled']);
    expect(node.processes.events).toEqual(['start /a', 'SIGTERM /a']);
    expect(await node.supervisor.start('b.service')).toBe('done');
  });
});

describe('conflicts and automatic starts', () => {
  it.each([
    ['Conflicts=b.service', ''],
    ['', 'Conflicts=a.service'],
  ])('stops a conflicting unit before starting a new one (%j in a, %j in b)', async (a, b) => {
    await using node = nodeWithServices({ a, b });
    await node.supervisor.start('b.service');

    await node.supervisor.start('a.service');

    expect(node.processes.events).toEqual(['start /b', 'SIGTERM /b', 'start /a']);
  });

  it('starts the OnFailure= unit when a unit fails', async () => {
    await using node = nodeWithServices({ a: 'OnFailure=b.service', b: '' });
    await node.supervisor.start('a.service');

    node.processes.exit('/a', { code: 1 });
    await flushPromises();

    expect(node.processes.events).toEqual(['start /a', 'start /b']);
  });

  it('boots the units wanted by multi-user.target or by the caller', async () => {
    await using node = nodeWithServices({ a: '', b: '', c: '' });
    node.writeUnit('a.service.d/x.conf', '[Install]\nWantedBy=multi-user.target\n');
    await node.supervisor.enable('a.service', { runtime: true });

    await node.supervisor.boot([], { wanted: ['c.service'] });

    expect([...node.processes.events].sort()).toEqual(['start /a', 'start /c']);
  });
});

describe('systemctl commands', () => {
  it.each([
    ['start', ['start /a'], 'done'],
    ['stop', [], 'done'],
    ['restart', ['start /a'], 'done'],
    ['try-restart', [], 'done'],
    ['reload', [], 'failed'],
    ['reload-or-restart', ['start /a'], 'done'],
    ['reload-or-try-restart', [], 'done'],
    ['jump', [], 'skipped'],
  ])('handles %s on an inactive unit', async (command, events, result) => {
    await using node = nodeWithServices({ a: '' });

    expect(await node.supervisor.command(command, 'a.service')).toBe(result);
    expect(node.processes.events).toEqual(events);
  });

  it.each([
    ['start', []],
    ['stop', ['SIGTERM /a']],
    ['restart', ['SIGTERM /a', 'start /a']],
    ['try-restart', ['SIGTERM /a', 'start /a']],
    ['reload', ['start /reload']],
    ['reload-or-restart', ['start /reload']],
    ['reload-or-try-restart', ['start /reload']],
  ])('handles %s on an active unit', async (command, events) => {
    await using node = nodeWithServices({ a: '' });
    node.writeUnit('a.service.d/1.conf', '[Service]\nExecReload=/reload\n');
    node.processes.exitOnStart('/reload', {});
    await node.supervisor.start('a.service');

    expect(await node.supervisor.command(command, 'a.service')).toBe('done');
    expect(node.processes.events.slice(1)).toEqual(events);
  });
});

describe('stopping all units except one', () => {
  it('keeps what that unit requires or is ordered after', async () => {
    const units = {
      disk: 'Before=vpn.service',
      vpn: '',
      sidecar: '',
      store: 'After=vpn.service\nBindsTo=sidecar.service',
      client: 'After=store.service',
      unordered: '',
    };
    await using node = nodeWithServices(units);
    for (const name of Object.keys(units)) await node.supervisor.start(`${name}.service`);

    await node.supervisor.stopAllExcept('store.service');

    const active = Object.keys(units).filter(
      (name) => node.stateOf(`${name}.service`) === 'active',
    );
    expect(active).toEqual(['disk', 'vpn', 'sidecar', 'store']);
  });
});
