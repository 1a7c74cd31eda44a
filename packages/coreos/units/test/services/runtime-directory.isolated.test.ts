// Tests that removing a service's RuntimeDirectory= does not reach into a mount.
import fs, { existsSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTestNode } from '../test-node.js';

it('keeps a runtime directory in which something is mounted, and logs why', async () => {
  await using node = createTestNode();
  node.writeUnit(
    'a.service',
    '[Service]\nType=oneshot\nRemainAfterExit=yes\nRuntimeDirectory=a\nExecStart=/bin/true\n',
  );
  node.writeFile('run/a/project/main.ts', '');
  const mountPoint = join(node.path, 'run/a/project');
  await node.supervisor.start('a.service');
  const { readFileSync } = fs;
  const spy = vi
    .spyOn(fs, 'readFileSync')
    .mockImplementation((path, options) =>
      path === '/proc/self/mountinfo'
        ? `21 1 8:1 / ${mountPoint} rw - ext4 /dev/a rw\n`
        : readFileSync(path, options),
    );
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });

  await node.supervisor.stop('a.service');

  expect(existsSync(join(mountPoint, 'main.ts'))).toBe(true);
  expect(node.logOf('a.service')).toContain(`${mountPoint} is mounted there`);
  expect(await node.subStateOf('a.service')).toBe('inactive dead');
});
