import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { defaultControlSocketPath, localUnitManager } from '@corral/units';
import { managerContractTests } from '@corral/units/testing';
import { describe, expect, it } from 'vitest';
import { controlSocketPath } from '../../../../src/nodes/process/environment/node-environment.js';
import { oneshot, startNode, waitUntil } from '../../../support/process-node.js';

describe('the control socket of a node', () => {
  it('is available to units and host programs only while the node is running', async () => {
    const { node, root, log } = await startNode({
      a: oneshot('/bin/sh -c "test -S $$CORRAL_UNITS && echo $$CORRAL_UNITS"'),
    });
    const socket = controlSocketPath(root);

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

describe('a control socket that cannot be opened', () => {
  it('does not stop the node from booting, and is retried at the next start', async () => {
    let socketDir = '';
    const { node, root, log } = await startNode({ a: oneshot('/bin/echo hello') }, '', {
      prepareFiles: (root) => {
        socketDir = dirname(controlSocketPath(root));
        mkdirSync(dirname(socketDir), { recursive: true });
        writeFileSync(socketDir, '');
      },
    });

    expect(log('a')).toBe('hello\n');
    await node.stop();
    rmSync(socketDir);
    await node.start();
    expect(existsSync(controlSocketPath(root))).toBe(true);
  });
});

describe('systemctl and journalctl', () => {
  const sleeperUnit = 'ExecStart=/bin/sh -c "echo hello; exec sleep 1000"';

  it('let a unit manage another unit that has not started yet', async () => {
    const { log, unit } = await startNode({
      a: oneshot(
        '/usr/bin/systemctl start b.service',
        '/bin/sh -c "systemctl is-active b; until journalctl -u b -o cat | grep hello; do :; done"',
        '-/usr/bin/env -i systemctl stop b',
      ),
      b: sleeperUnit,
    });

    expect(log('a')).toBe('active\nhello\n');
    expect((await unit('a'))?.detail).toBe('done');
  });

  it('work on a host that does not allow namespaces', async () => {
    const deniedReason = 'namespaces are disabled';
    const { log } = await startNode({ a: oneshot('/usr/bin/systemctl is-failed a') }, '', {
      sandboxError: deniedReason,
    });

    await waitUntil('output from systemctl', () => log('a') !== '');
    expect(log('a')).toBe('activating\n');
  });

  it.runIf(process.getuid?.() === 0)(
    'reject users other than the one who runs the cluster',
    async () => {
      const { log } = await startNode({ a: `User=core\n${oneshot('-/usr/bin/systemctl stop a')}` });

      expect(log('a')).toMatch(/^Access denied: only the user that runs the cluster/);
    },
  );
});
