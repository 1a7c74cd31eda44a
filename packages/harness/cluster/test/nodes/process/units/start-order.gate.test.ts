// Tests the order in which a process node starts the cloud-config's units, relative to each other
// and to the store.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { NodeHandle } from '../../../../src/model/runtime/runtime.js';
import { singleMemberConfig } from '../../../support/plan.js';
import { startProcessRuntime } from '../../../support/process-runtime.js';

/** Boots a single-member node whose cloud-config starts `units` in the given order. */
async function boot(units: Readonly<Record<string, string>>): Promise<NodeHandle> {
  const unitEntries = Object.entries(units).map(
    ([unit, content]) =>
      `    - name: ${unit}.service\n      command: start\n      content: |\n` +
      content.replace(/^/gm, '        '),
  );
  const cloudConfigs = { central: singleMemberConfig(`  units:\n${unitEntries.join('\n')}\n`) };
  const spec = { central: 1, workers: 0, cloudConfigs, ignoreUnknown: false };
  const { runtime, plan, close } = await startProcessRuntime('unit-order', spec);
  await runtime.setPlan(plan);
  const node = runtime.create(plan.nodes[0]!);
  onTestFinished(async () => {
    await node.kill();
    await close();
  });
  await node.start();
  return node;
}

it('runs the unit commands of a cloud-config sequentially', async () => {
  const oneshot = (script: string): string =>
    `[Service]\nType=oneshot\nExecStart=/bin/sh -c "${script}"`;
  const node = await boot({
    slow: oneshot('sleep 0.5; echo slow >> var/order'),
    quick: oneshot('echo quick >> var/order'),
  });

  const { root } = await node.inspect();
  expect(readFileSync(join(root!, 'var/order'), 'utf8')).toBe('slow\nquick\n');
});

it('starts a unit with `After=etcd2.service` once the store responds', async () => {
  const node = await boot({
    announce: `[Unit]
After=etcd2.service
[Service]
Type=oneshot
ExecStart=/usr/bin/etcdctl --no-sync --endpoints http://$private_ipv4:2379 set /here yes`,
  });

  const { units } = await node.inspect();
  expect(units).toContainEqual(
    expect.objectContaining({ name: 'announce.service', state: 'inactive', detail: 'done' }),
  );
});
