// Path units, which start their services on file system events under the node's root.
import { appendFileSync, mkdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { fakeNode } from '../test-node.js';
import type { TestNode } from '../test-node.js';

/**
 * Creates a node and starts an a.path whose [Path] section has `lines`. It triggers a.service,
 * which runs until the test makes it exit.
 */
async function startPathUnit(lines: string, prepare: (node: TestNode) => void = () => undefined) {
  const node = fakeNode();
  node.writeUnit('a.service', '[Service]\nExecStart=/a\n');
  node.writeUnit('a.path', `[Path]\n${lines}\n`);
  prepare(node);
  await node.supervisor.start('a.path');
  return Object.assign(node, {
    /** Advances the clock so that the paths are polled. Returns the number of service starts so far. */
    async countStartsAfter(ms = 1_000) {
      await node.clock.advance(ms);
      return node.processes.events.filter((event) => event === 'start /a').length;
    },
    pathUnitState: () => node.subStateOf('a.path'),
  });
}

describe('path units', () => {
  it.each([
    ['PathExists=/srv/x', 'srv/x'],
    ['PathExistsGlob=/srv/*.job', 'srv/1.job'],
    ['DirectoryNotEmpty=/srv/spool', 'srv/spool/x'],
    ['PathExists=/srv/other\nPathExists=/srv/%p', 'srv/a'],
  ])('starts the service again after each exit while %s holds', async (lines, file) => {
    await using node = await startPathUnit(lines);
    expect(await node.countStartsAfter()).toBe(0);
    expect(await node.pathUnitState()).toBe('active waiting');

    node.writeFile(file, '');
    expect(await node.countStartsAfter()).toBe(1);
    expect(await node.pathUnitState()).toBe('active running');
    node.processes.exit('/a', {});
    expect(await node.countStartsAfter()).toBe(2);
    rmSync(join(node.path, file));
    node.processes.exit('/a', {});
    expect(await node.countStartsAfter()).toBe(2);
  });

  it('starts the service immediately if the path already exists', async () => {
    await using node = await startPathUnit('PathExists=/srv/x', (node) =>
      node.writeFile('srv/x', ''),
    );

    expect(await node.countStartsAfter(0)).toBe(1);
  });

  it.each([
    ['PathChanged=/srv/x', 'is created', (node: TestNode) => node.writeFile('srv/x', 'a')],
    ['PathModified=/srv/old', 'is written', (node: TestNode) => node.writeFile('srv/old', 'more')],
    ['PathChanged=/srv/old', 'is removed', ({ path }: TestNode) => rmSync(join(path, 'srv/old'))],
    ['PathChanged=/srv', 'gains a file', (node: TestNode) => node.writeFile('srv/new', '')],
    [
      'PathModified=/srv',
      'contains a file that is written',
      (node: TestNode) => node.writeFile('srv/old', '1'),
    ],
  ])('fires %s exactly once when the path %s', async (lines, _, change) => {
    await using node = await startPathUnit(lines, (node) => node.writeFile('srv/old', ''));
    expect(await node.countStartsAfter()).toBe(0);

    change(node);
    expect(await node.countStartsAfter()).toBe(1);
    node.processes.exit('/a', {});
    expect(await node.countStartsAfter()).toBe(1);
  });

  it('waits for writes to finish with PathChanged=, but not with PathModified=', async () => {
    const countStartsWhileWriting = async (key: string): Promise<number> => {
      await using node = await startPathUnit(`${key}=/srv/x`, (node) =>
        node.writeFile('srv/x', ''),
      );
      await node.countStartsAfter(0);
      for (let i = 0; i < 5; i += 1) {
        appendFileSync(join(node.path, 'srv/x'), 'more');
        await node.clock.advance(200);
      }
      return await node.countStartsAfter(0);
    };

    expect(await countStartsWhileWriting('PathChanged')).toBe(0);
    expect(await countStartsWhileWriting('PathModified')).toBe(1);
  });

  it('ignores changes made while the service is running', async () => {
    await using node = await startPathUnit('PathChanged=/srv/x');
    node.writeFile('srv/x', '');
    expect(await node.countStartsAfter()).toBe(1);

    node.writeFile('srv/x', 'seen');
    node.processes.exit('/a', {});

    expect(await node.countStartsAfter()).toBe(1);
  });
});

it('treats a path with a symlink loop as missing', async () => {
  await using node = await startPathUnit(
    'PathExists=/srv/x/y\nPathChanged=/srv/x/z',
    ({ path }) => {
      mkdirSync(join(path, 'srv'));
      symlinkSync('x', join(path, 'srv/x'));
    },
  );
  expect(await node.countStartsAfter()).toBe(0);

  rmSync(join(node.path, 'srv/x'));
  node.writeFile('srv/x/z', '');

  expect(await node.countStartsAfter()).toBe(1);
});

it('creates the watched directories with MakeDirectory=', async () => {
  await using node = await startPathUnit(
    'PathExists=/none/x\nDirectoryNotEmpty=/srv/in\nMakeDirectory=yes\nDirectoryMode=0700',
  );

  expect(statSync(join(node.path, 'srv/in')).mode & 0o777).toBe(0o700);
  expect(() => statSync(join(node.path, 'none'))).toThrow('ENOENT');
});

it('fails a path unit when its service hits the start limit', async () => {
  await using node = await startPathUnit('PathExists=/srv/x', (node) =>
    node.writeFile('srv/x', ''),
  );
  node.processes.exitOnStart('/a', {});

  expect(await node.countStartsAfter(10_000)).toBe(5);
  expect(node.stateOf('a.path')).toBe('failed');
  expect(node.reasonOf('a.path')).toMatch(/^a\.service does not start: .*start limit hit/);
});

it('does not trigger the service after the path unit or the whole node is stopped', async () => {
  await using node = await startPathUnit('DirectoryNotEmpty=/srv');
  await node.supervisor.stop('a.path');
  mkdirSync(join(node.path, 'srv/x'), { recursive: true });
  expect(await node.countStartsAfter()).toBe(0);

  await node.supervisor.start('a.path');
  expect(await node.countStartsAfter()).toBe(1);
  await node.supervisor.stopAll();

  expect(await node.countStartsAfter()).toBe(1);
  expect(node.clock.pendingTimers).toBe(0);
});

it.each([
  ['', 'a.path watches nothing: it needs PathExists=, PathChanged= or another path'],
  [
    'PathExists=srv/x',
    'a.path watches nothing: it needs PathExists=, PathChanged= or another path',
  ],
])('fails a path unit with %j because it watches nothing', async (lines, reason) => {
  await using node = await startPathUnit(lines);

  expect(node.stateOf('a.path')).toBe('failed');
  expect(node.reasonOf('a.path')).toBe(reason);
});
