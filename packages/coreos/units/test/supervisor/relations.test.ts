// Relations between units beyond ordering and requirements, with fake processes.
import { describe, expect, it } from 'vitest';
import { fakeNode, flushPromises } from '../test-node.js';

function nodeWithServices(units: Readonly<Record<string, string>>) {
  const node = fakeNode();
  for (const [name, text] of Object.entries(units)) {
    const service = `[Service]\nExecStart=/${name}\nExecReload=/reload-${name}\n`;
    node.writeUnit(`${name}.service`, `[Unit]\n${text}\n${service}`);
    node.processes.exitOnStart(`/reload-${name}`, {});
  }
  const startAll = async () => {
    for (const name of Object.keys(units)) await node.supervisor.start(`${name}.service`);
  };
  return Object.assign(node, { startAll });
}

it('fails a start if the Requisite= unit is inactive, without starting that unit', async () => {
  await using node = nodeWithServices({ b: '', a: 'Requisite=b.service' });

  expect(await node.supervisor.start('a.service')).toBe('dependency');
  expect(node.reasonOf('a.service')).toBe('b.service is not active, but Requisite= requires it');
  await node.supervisor.start('b.service');
  expect(await node.supervisor.start('a.service')).toBe('done');
});

describe('stop propagation', () => {
  it.each([
    ['Requisite=a.service', ''],
    ['StopPropagatedFrom=a.service', ''],
    ['BindTo=a.service', ''],
    ['', 'PropagatesStopTo=b.service'],
  ])('stops b when a is stopped, with %j in b and %j in a', async (b, a) => {
    await using node = nodeWithServices({ a, b });
    await node.startAll();

    await node.supervisor.stop('a.service');

    expect(node.processes.events.slice(2)).toEqual(['SIGTERM /b', 'SIGTERM /a']);
  });

  it('stops a StopWhenUnneeded= unit once the last unit that needs it has stopped', async () => {
    await using node = nodeWithServices({
      a: 'StopWhenUnneeded=yes',
      b: 'Wants=a.service',
      c: 'Requires=a.service',
    });
    await node.startAll();

    await node.supervisor.stop('b.service');
    await flushPromises();
    const stateBefore = node.stateOf('a.service');
    await node.supervisor.stop('c.service');
    await flushPromises();

    expect([stateBefore, node.stateOf('a.service')]).toEqual(['active', 'inactive']);
  });
});

it.each([
  ['PropagatesReloadTo=b.service', ''],
  ['', 'ReloadPropagatedFrom=a.service'],
])('reloads b when a is reloaded, with %j in a and %j in b', async (a, b) => {
  await using node = nodeWithServices({ a, b });
  await node.startAll();

  expect(await node.supervisor.command('reload', 'a.service')).toBe('done');
  expect(node.processes.events.slice(2)).toEqual(['start /reload-a', 'start /reload-b']);
});

it('starts the OnSuccess= unit after a clean exit', async () => {
  await using node = nodeWithServices({
    a: 'OnSuccess=b.service\nOnFailure=c.service',
    b: '',
    c: '',
  });
  await node.supervisor.start('a.service');

  node.processes.exit('/a', {});
  await flushPromises();

  expect(node.processes.events).toEqual(['start /a', 'start /b']);
});

it('rejects a manual start or stop with RefuseManualStart= and RefuseManualStop=', async () => {
  await using node = nodeWithServices({
    a: 'RefuseManualStart=yes\nRefuseManualStop=yes',
    b: 'Requires=a.service\nAfter=a.service',
  });
  const { manager } = node.supervisor;
  const refusedPattern = /Operation refused, unit a.service may be requested by dependency only/;

  await expect(manager.start('a.service')).rejects.toThrow(refusedPattern);
  await expect(manager.command('start', 'a.service')).rejects.toThrow(refusedPattern);
  expect(await manager.command('start', 'b.service')).toBe('done');
  await expect(manager.stop('a.service')).rejects.toThrow(refusedPattern);
  expect(node.stateOf('a.service')).toBe('active');
});

it('resolves an Alias= name in commands, dependencies and status queries', async () => {
  await using node = nodeWithServices({ a: '', b: 'Requires=other.service\nAfter=other.service' });
  node.writeUnit('a.service.d/1.conf', '[Install]\nAlias=other.service\n');
  await node.supervisor.enable('a.service', { runtime: false });

  await node.supervisor.start('other.service');
  await node.supervisor.start('b.service');
  expect(await node.supervisor.manager.states(['other.service'])).toMatchObject([
    { name: 'a.service', activeState: 'active' },
  ]);
  await node.supervisor.command('stop', 'other.service');

  expect(node.processes.events).toEqual(['start /a', 'start /b', 'SIGTERM /b', 'SIGTERM /a']);
});
