// Tests symlinks that a unit has created at paths where the runtime writes or mounts.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { showNode } from '../../../src/nodes/process/inside/person-view.js';
import { temporaryFolder } from '../../support/folder.js';
import { oneshot, startNode } from '../../support/process-node.js';

it('does not follow symlinks out of the node during a boot or a user command', async () => {
  const folder = temporaryFolder();
  const { root } = await startNode({ a: oneshot('/bin/true') }, '', {
    files: (place) => {
      mkdirSync(join(place, 'etc', 'systemd'), { recursive: true });
      symlinkSync(join(folder, 'hostname'), join(place, 'etc', 'hostname'));
      for (const name of ['etc/systemd/system', 'srv', 'var']) {
        symlinkSync(folder, join(place, name));
      }
    },
  });
  expect(readdirSync(folder)).toEqual([]);
  expect(existsSync(join(root, folder, 'hostname'))).toBe(true);

  const view = await showNode(
    {
      nodeFolder: dirname(root),
      hostname: 'n1',
      address: '127.9.0.1',
      hosts: [],
      programs: {},
      nodeBinary: process.execPath,
      authorityFile: join(root, 'none'),
    },
    { environment: { PATH: '/usr/bin:/bin' }, folders: [dirname(dirname(dirname(root)))] },
  );
  onTestFinished(() => view.kill());
  const words = [...view.enter, '--', 'touch', '/srv/mark'];
  expect(spawnSync('env', words, { encoding: 'utf8' }).stderr).toBe('');

  expect(readdirSync(folder)).toEqual([]);
  expect(existsSync(join(root, folder, 'mark'))).toBe(true);
});

describe('a store that runs on the host', () => {
  const store = (words: string): string =>
    `WorkingDirectory=/srv\nExecStart=/usr/bin/etcd2 ${words}`;

  it.each([
    ['the data directory is a symlink', '-data-dir data', 'data'],
    ['the default data directory is a symlink', '-name mine', 'mine.etcd'],
  ])('keeps its data inside the node if %s', async (_, words, link) => {
    const folder = temporaryFolder();
    const { unit, root } = await startNode({ a: store(words) }, '', {
      files: (place) => {
        mkdirSync(join(place, 'srv'), { recursive: true });
        symlinkSync(folder, join(place, 'srv', link));
      },
    });

    expect(await unit('a')).toMatchObject({ state: 'active' });
    expect(readdirSync(folder)).toEqual([]);
    expect(existsSync(join(root, folder, 'member'))).toBe(true);
  });

  it('keeps its data inside the node if its name is a path', async () => {
    const folder = temporaryFolder();
    const { unit, root } = await startNode({
      a: `ExecStart=/usr/bin/etcd2 -name=${folder}/mine`,
    });

    expect(await unit('a')).toMatchObject({ state: 'active' });
    expect(readdirSync(folder)).toEqual([]);
    expect(existsSync(join(root, folder, 'mine.etcd', 'member'))).toBe(true);
  });

  it('fails to start if a symlink in its data leaves the node', async () => {
    const folder = temporaryFolder();
    const { unit } = await startNode({ a: store('-data-dir /srv/data') }, '', {
      files: (place) => {
        mkdirSync(join(place, 'srv', 'data'), { recursive: true });
        symlinkSync(folder, join(place, 'srv', 'data', 'member'));
      },
    });

    expect(await unit('a')).toMatchObject({
      state: 'failed',
      reason: expect.stringContaining(
        `/srv/data/member is a symlink to ${folder}, which is outside the node`,
      ) as string,
    });
    expect(readdirSync(folder)).toEqual([]);
  });
});
