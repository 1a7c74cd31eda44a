import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { oneshot, startNode, waitUntil } from '../../support/process-node.js';

it('gives a process node a new boot ID and an empty /run after it reboots itself', async () => {
  const { node, root } = await startNode({
    noted: oneshot(
      '/bin/sh -c "{ echo %b; cat /proc/sys/kernel/random/boot_id; ls /run/left; } >>/var/boots 2>&1"',
      '/bin/touch /run/left',
    ),
    // This unit reboots the node once, so `startNode` waits for the second boot.
    again: oneshot(
      '/bin/sh -c "[ -e /var/again ] || { touch /var/again; shutdown -r now; sleep 60; }"',
    ),
    off: 'ExecStart=/bin/sh -c "until [ -e /var/off ]; do sleep 0.05; done; rm /var/off; poweroff; sleep 60"',
  });
  const boots = readFileSync(join(root, 'var', 'boots'), 'utf8')
    .trim()
    .split('\n');
  const { state } = await node.inspect();
  writeFileSync(join(root, 'var', 'off'), '');
  await waitUntil('the node to be off', async () => (await node.inspect()).state === 'stopped');
  await node.start();

  const [firstBootId, firstProcId, firstRunListing, secondBootId, secondProcId, secondRunListing] =
    boots;
  expect(state).toBe('running');
  expect(firstBootId).toMatch(/^[0-9a-f]{32}$/);
  expect(secondBootId).not.toBe(firstBootId);
  expect([firstProcId, secondProcId].map((id) => id?.replaceAll('-', ''))).toEqual([
    firstBootId,
    secondBootId,
  ]);
  expect([firstRunListing, secondRunListing].join()).toMatch(/No such file.*No such file/);
  expect((await node.inspect()).state).toBe('running');
});
