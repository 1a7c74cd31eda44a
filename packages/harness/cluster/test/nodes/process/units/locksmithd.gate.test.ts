import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startNode } from '../../../support/process-node.js';

it("requests the reboot lock using the cloud-config's strategy and group", async () => {
  // Take the lock for another machine first, so that this node does not reboot.
  const requestRebootUnit = `[Unit]
After=etcd2.service
[Service]
Type=oneshot
ExecStart=/usr/bin/locksmithctl lock other
ExecStart=/usr/bin/locksmithctl send-need-reboot`;
  const sections =
    'coreos:\n  etcd2: {name: n1}\n  locksmith: {group: web}\n  update: {reboot-strategy: etcd-lock}\n';

  const { waitForLog, root, unit } = await startNode(
    { 'ask.service': requestRebootUnit },
    sections,
  );

  await waitForLog(
    'locksmithd',
    /"msg":"locksmithd starting","strategy":"etcd-lock",.*"group":"web"/,
  );
  await waitForLog('locksmithd', 'Failed to acquire lock: semaphore is at 0. Retrying in 10s.');
  const state = readFileSync(join(root, 'run/update-engine/coordinator.conf'), 'utf8');
  expect(state).toContain('\nSTATE=reboot-planned\n');
  expect(await unit('locksmithd')).toMatchObject({ state: 'active' });
});
