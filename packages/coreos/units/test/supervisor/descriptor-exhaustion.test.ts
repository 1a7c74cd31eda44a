// Tests that units keep their state while the supervisor has no free file descriptor.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, it, onTestFinished, vi } from 'vitest';
import { fakeNode, flushPromises, serviceNode } from '../test-node.js';

function throwExhausted(): never {
  throw Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' });
}

/** Makes the listing of directories that end in `dir` fail, until the returned function is called. */
function failListing(dir: string): () => void {
  const { readdirSync } = fs;
  const spy = vi
    .spyOn(fs, 'readdirSync')
    .mockImplementation((path, options) =>
      String(path).endsWith(dir) ? throwExhausted() : readdirSync(path, options),
    );
  const restore = (): void => {
    spy.mockRestore();
    syncBuiltinESMExports();
  };
  onTestFinished(restore);
  syncBuiltinESMExports();
  return restore;
}

it('takes no unit file for invalid, and starts a triggered unit later', async () => {
  await using node = fakeNode({
    'a.service': '[Service]\nExecStart=/a\n',
    'a.path': '[Path]\nPathExists=/srv/x\n',
  });
  for (const name of ['a.service', 'a.path'])
    node.writeFile(`etc/systemd/system/${name}.d/x.conf`, '');
  await node.supervisor.start('a.path');
  const restore = failListing('.d');
  node.writeFile('srv/x', '');
  await node.clock.advance(2_000).then(flushPromises);
  expect(await node.supervisor.manager.states(['a.path'])).toMatchObject([{ loadState: 'loaded' }]);

  restore();
  await node.clock.advance(2_000).then(flushPromises);

  expect(node.processes.events).toEqual(['start /a']);
});

it('postpones a restart instead of using up the start limit', async () => {
  await using node = serviceNode('ExecStart=/a\nRestart=always');
  await node.supervisor.start('a.service');
  const start = vi.spyOn(node.processes, 'start').mockImplementation(throwExhausted);
  Object.assign(node.processes, { canStart: () => false });
  node.processes.exit('/a', { code: 1 });
  for (let i = 0; i < 10; i += 1) await node.clock.advance(500).then(flushPromises);

  start.mockRestore();
  Object.assign(node.processes, { canStart: () => true });
  await node.clock.advance(500).then(flushPromises);

  expect(await node.subStateOf('a.service')).toBe('active running');
});

it('keeps a forking service active, and can still stop it', async () => {
  await using node = serviceNode('Type=forking\nExecStart=/a');
  node.processes.forkOnStart('/a', '/one', '/two');
  await node.supervisor.start('a.service');
  node.processes.spawnChild('/one', '/three');
  const list = vi.spyOn(node.processes, 'processesOf').mockImplementation(throwExhausted);

  for (const path of ['/one', '/two']) node.processes.exit(path, {});
  await node.clock.advance(2_000).then(flushPromises);
  expect(node.stateOf('a.service')).toBe('active');
  list.mockRestore();
  await node.clock.advance(1_000).then(flushPromises);
  vi.spyOn(node.processes, 'processesOf').mockImplementation(throwExhausted);
  await node.supervisor.stop('a.service');

  expect(node.processes.events.at(-1)).toBe('SIGTERM /three');
});

it('does not take a directory that it cannot list for a changed one', async () => {
  await using node = fakeNode({
    'a.service': '[Service]\nExecStart=/a\n',
    'a.path': '[Path]\nPathModified=/srv/spool\n',
  });
  node.writeFile('srv/spool/x', '');
  await node.supervisor.start('a.path');

  const restore = failListing('/srv/spool');
  await node.clock.advance(2_000);
  restore();
  await node.clock.advance(2_000);

  expect(node.processes.events).toEqual([]);
});

it.each(['ConditionDirectoryNotEmpty=!/srv/data', 'ConditionPathExistsGlob=!/srv/data/*'])(
  'does not start a unit if it cannot check %s',
  async (condition) => {
    await using node = fakeNode({ 'a.service': `[Unit]\n${condition}\n[Service]\nExecStart=/a\n` });
    node.writeFile('srv/data/x', '');
    failListing('/srv/data');

    await expect(async () => node.supervisor.start('a.service')).rejects.toThrow('EMFILE');

    expect(node.processes.events).toEqual([]);
  },
);
