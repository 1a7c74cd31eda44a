// Targets, other units without a process, and the unit types that process nodes do not support.
import { describe, expect, it } from 'vitest';
import { fakeNode } from '../test-node.js';
import type { FakeNode } from '../test-node.js';

/** Creates a node with the given units. Each service runs a program named after it. */
function nodeWithUnits(units: Readonly<Record<string, string>>): FakeNode {
  const node = fakeNode();
  for (const [name, text] of Object.entries(units)) {
    const main = name.replace('.service', '');
    const service = name.endsWith('.service') ? `\n[Service]\nExecStart=/${main}\n` : '';
    node.writeUnit(name, `${text}${service}`);
  }
  return node;
}

async function readStates({ supervisor }: FakeNode, name: string): Promise<string | undefined> {
  const [unit] = await supervisor.manager.states([name]);
  return unit && `${unit.loadState} ${unit.activeState} ${unit.subState}`;
}

describe('target units', () => {
  it('starts its Wants= and Requires= units before it becomes active', async () => {
    await using node = nodeWithUnits({
      'app.target': '[Unit]\nRequires=db.service\nWants=web.service',
      'db.service': '',
      'web.service': '[Unit]\nAfter=db.service',
      'late.service': '[Unit]\nAfter=app.target\n[Install]\nWantedBy=app.target',
    });
    await node.supervisor.manager.enable('late.service', { runtime: false });

    expect(await readStates(node, 'app.target')).toBe('loaded inactive dead');
    expect(await node.supervisor.start('app.target')).toBe('done');
    await node.clock.advance(0);
    expect(node.processes.events).toEqual(['start /db', 'start /web', 'start /late']);
    expect(node.changes.indexOf('app.target active')).toBeLessThan(
      node.changes.indexOf('late.service activating'),
    );
    expect(await readStates(node, 'app.target')).toBe('loaded active active');
  });

  it('fails if a required unit is missing', async () => {
    await using node = nodeWithUnits({ 'app.target': '[Unit]\nRequires=none.service' });

    expect(await node.supervisor.start('app.target')).toBe('dependency');
    expect(node.reasonOf('app.target')).toBe('Unit none.service not found.');
  });

  it('stops a target and its PartOf= units when a conflicting target starts', async () => {
    await using node = nodeWithUnits({
      'day.target': '[Unit]\nWants=a.service\nConflicts=night.target',
      'night.target': '[Unit]\nWants=b.service',
      'a.service': '[Unit]\nPartOf=day.target',
      'b.service': '',
    });

    await node.supervisor.start('day.target');
    await node.supervisor.start('night.target');

    expect(node.stateOf('day.target')).toBe('inactive');
    expect(node.stateOf('a.service')).toBe('inactive');
    expect(node.stateOf('night.target')).toBe('active');
    expect(node.stateOf('b.service')).toBe('active');
  });

  it('treats a target without a file as active, and starts its WantedBy= units', async () => {
    await using node = nodeWithUnits({ 'a.service': '[Install]\nWantedBy=network.target' });
    await node.supervisor.manager.enable('a.service', { runtime: false });

    expect(await readStates(node, 'network.target')).toBe('loaded active active');
    expect(await node.supervisor.start('network.target')).toBe('done');
    expect(node.stateOf('a.service')).toBe('active');
  });
});

it('loads, starts and unloads a timer through the UnitManager interface', async () => {
  await using node = nodeWithUnits({});
  const { manager } = node.supervisor;
  const changes: string[] = [];
  const unsubscribe = manager.onChange(({ name, subState }) => changes.push(`${name} ${subState}`));
  await manager.load('a.timer', '[Timer]\nOnActiveSec=1\n');
  await manager.load('a.service', '[Service]\nExecStart=/a\n');
  await manager.daemonReload();

  await manager.start('a.timer');
  await node.clock.advance(1_000);
  expect(await readStates(node, 'a.timer')).toBe('loaded active running');
  expect(await readStates(node, 'a.service')).toBe('loaded active running');
  await manager.unload('a.timer');
  expect(await readStates(node, 'a.timer')).toBe('not-found inactive dead');
  expect(await readStates(node, 'a.service')).toBe('loaded active running');
  unsubscribe();

  expect(changes.filter((change) => change.startsWith('a.timer'))).toEqual([
    'a.timer dead',
    'a.timer waiting',
    'a.timer running',
    'a.timer dead',
    'a.timer dead',
  ]);
});

it.each([
  ['data.mount', 'process nodes cannot mount file systems; use --runtime docker'],
  ['data.automount', 'process nodes cannot mount file systems; use --runtime docker'],
  ['file.swap', 'process nodes use the swap space of the host and cannot change it'],
  ['web.slice', 'process nodes have no control groups; use --runtime docker'],
  ['web.scope', 'scopes are created only by programs, and process nodes have no control groups'],
  ['dev-sda.device', 'process nodes have no devices'],
])('skips the unsupported unit %s and any unit that requires it', async (name, reason) => {
  await using node = nodeWithUnits({ 'a.service': `[Unit]\nRequires=${name}` });

  expect(await node.supervisor.start(name)).toBe('skipped');
  expect(node.reasonOf(name)).toBe(reason);
  expect(await node.supervisor.start('a.service')).toBe('skipped');
  expect(node.reasonOf('a.service')).toContain(reason);
});
