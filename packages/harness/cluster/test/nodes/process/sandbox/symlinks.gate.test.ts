// Tests symlinks that a unit has created at paths where the runtime writes or mounts.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createSessionSandbox } from '../../../../src/nodes/process/sandbox/session-sandbox.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { oneshot, startNode } from '../../../support/process-node.js';

it('does not follow symlinks out of the node during a boot or a user command', async () => {
  const hostDir = createTempDir();
  const { root } = await startNode({ a: oneshot('/bin/true') }, '', {
    prepareFiles: (nodeRoot) => {
      mkdirSync(join(nodeRoot, 'etc', 'systemd'), { recursive: true });
      symlinkSync(join(hostDir, 'hostname'), join(nodeRoot, 'etc', 'hostname'));
      for (const name of ['etc/systemd/system', 'srv', 'var']) {
        symlinkSync(hostDir, join(nodeRoot, name));
      }
    },
  });
  expect(readdirSync(hostDir)).toEqual([]);
  expect(existsSync(join(root, hostDir, 'hostname'))).toBe(true);

  const sandbox = await createSessionSandbox(
    {
      nodeDir: dirname(root),
      hostname: 'n1',
      address: '127.9.0.1',
      hosts: [],
      programs: {},
      nodeBinary: process.execPath,
      caCertFile: join(root, 'none'),
    },
    { environment: { PATH: '/usr/bin:/bin' }, directories: [dirname(dirname(dirname(root)))] },
  );
  onTestFinished(() => sandbox.kill());
  const args = [...sandbox.enterCommand, '--', 'touch', '/srv/mark'];
  expect(spawnSync('env', args, { encoding: 'utf8' }).stderr).toBe('');

  expect(readdirSync(hostDir)).toEqual([]);
  expect(existsSync(join(root, hostDir, 'mark'))).toBe(true);
});

describe('a store that runs on the host', () => {
  const storeUnitText = (args: string): string =>
    `WorkingDirectory=/srv\nExecStart=/usr/bin/etcd2 ${args}`;

  it.each([
    ['the data directory is a symlink', '-data-dir data', 'data'],
    ['the default data directory is a symlink', '-name mine', 'mine.etcd'],
  ])('keeps its data inside the node if %s', async (_, args, link) => {
    const hostDir = createTempDir();
    const { unit, root } = await startNode({ a: storeUnitText(args) }, '', {
      prepareFiles: (nodeRoot) => {
        mkdirSync(join(nodeRoot, 'srv'), { recursive: true });
        symlinkSync(hostDir, join(nodeRoot, 'srv', link));
      },
    });

    expect(await unit('a')).toMatchObject({ state: 'active' });
    expect(readdirSync(hostDir)).toEqual([]);
    expect(existsSync(join(root, hostDir, 'member'))).toBe(true);
  });

  it('keeps its data inside the node if its `-name` is a path', async () => {
    const hostDir = createTempDir();
    const { unit, root } = await startNode({
      a: `ExecStart=/usr/bin/etcd2 -name=${hostDir}/mine`,
    });

    expect(await unit('a')).toMatchObject({ state: 'active' });
    expect(readdirSync(hostDir)).toEqual([]);
    expect(existsSync(join(root, hostDir, 'mine.etcd', 'member'))).toBe(true);
  });

  it('fails to start if its data directory contains a symlink that leaves the node', async () => {
    const hostDir = createTempDir();
    const { unit } = await startNode({ a: storeUnitText('-data-dir /srv/data') }, '', {
      prepareFiles: (nodeRoot) => {
        mkdirSync(join(nodeRoot, 'srv', 'data'), { recursive: true });
        symlinkSync(hostDir, join(nodeRoot, 'srv', 'data', 'member'));
      },
    });

    expect(await unit('a')).toMatchObject({
      state: 'failed',
      reason: expect.stringContaining(
        `/srv/data/member is a symlink to ${hostDir}, which is outside the node`,
      ) as string,
    });
    expect(readdirSync(hostDir)).toEqual([]);
  });
});
