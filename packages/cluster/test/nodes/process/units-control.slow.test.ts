// Tests how a process node's own programs manage its units.
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { defaultControlSocketPath, localUnitManager } from '@corral/units';
import { managerContractTests } from '@corral/units/testing';
import { describe, expect, it } from 'vitest';
import { controlSocketOf } from '../../../src/nodes/process/environment/node-environment.js';
import { oneshot, startNode, until } from '../../support/process-node.js';

describe('the socket of a node', () => {
  it('is there for its units and for programs of this machine, until the node is down', async () => {
    const { node, root, log } = await startNode({
      a: oneshot('/bin/sh -c "test -S $$CORRAL_UNITS && echo $$CORRAL_UNITS"'),
    });
    const socket = controlSocketOf(root);

    expect(log('a')).toBe(`${defaultControlSocketPath}\n`);
    for (const { check } of managerContractTests)
      await check(localUnitManager({ CORRAL_UNITS: socket }));
    await node.stop();
    expect(existsSync(socket)).toBe(false);
    await node.start();
    expect(existsSync(socket)).toBe(true);
    await node.kill();
    expect(existsSync(socket)).toBe(false);
  });
});

describe('a socket that cannot be opened', () => {
  it('costs the node nothing else, and is there after a start that can open it', async () => {
    let folder = '';
    const { node, root, log } = await startNode({ a: oneshot('/bin/echo hello') }, '', {
      files: (root) => {
        folder = dirname(controlSocketOf(root));
        mkdirSync(dirname(folder), { recursive: true });
        writeFileSync(folder, '');
      },
    });

    expect(log('a')).toBe('hello\n');
    await node.stop();
    rmSync(folder);
    await node.start();
    expect(existsSync(controlSocketOf(root))).toBe(true);
  });
});

describe('systemctl and journalctl', () => {
  const sleeper = 'ExecStart=/bin/sh -c "echo hello; exec sleep 1000"';

  it('act on the node where a unit calls them, also for a unit whose turn comes later', async () => {
    const { log, unit } = await startNode({
      a: oneshot(
        '/usr/bin/systemctl start b.service',
        '/bin/sh -c "systemctl is-active b; until journalctl -u b -o cat | grep hello; do :; done"',
        '-/usr/bin/env -i systemctl stop b',
      ),
      b: sleeper,
    });

    expect(log('a')).toBe('active\nhello\n');
    expect((await unit('a'))?.detail).toBe('done');
  });

  it('do so where the machine refuses name spaces', async () => {
    const refused = 'they are refused: allow them';
    const { log } = await startNode({ a: oneshot('/usr/bin/systemctl is-failed a') }, '', {
      refused,
    });

    await until('an answer', () => log('a') !== '');
    expect(log('a')).toBe('activating\n');
  });

  it.runIf(process.getuid?.() === 0)('serve only the user that runs the cluster', async () => {
    const { log } = await startNode({ a: `User=core\n${oneshot('-/usr/bin/systemctl stop a')}` });

    expect(log('a')).toMatch(/^Access denied: only the user that runs the cluster/);
  });
});
