// The input of ../kept-clusters.gate.test.ts. Most of these tests fail on purpose.
import { appendFileSync } from 'node:fs';
import type { Cluster } from '@corral/cluster';
import { expect, failoverTest, sharedTest, test } from '@corral/cluster/vitest';
import type { TestContext } from 'vitest';

const spec = { central: 1 };

type Context = { readonly cluster: Cluster; readonly task: TestContext['task'] };

function recordCluster({ cluster, task }: Context): void {
  appendFileSync('clusters.jsonl', `${JSON.stringify([task.name, cluster.folder])}\n`);
}

async function failWithFault({ cluster, task }: Context): Promise<void> {
  recordCluster({ cluster, task });
  await cluster.partition('client', 'n1');
  expect('unrelated').toBe('expected');
}

const plainTest = test.extend('spec', spec);
plainTest('test', failWithFault);
plainTest.fails('test that is expected to fail', failWithFault);
plainTest('test that passes when retried', { retry: 1 }, ({ cluster, task }) => {
  recordCluster({ cluster, task });
  expect(task.result?.retryCount).toBe(1);
});

sharedTest.override('spec', spec);
sharedTest('sharedTest', failWithFault);
sharedTest('next sharedTest', async ({ booted, cluster, task }) => {
  recordCluster({ cluster, task });
  expect((await booted.status()).name).toBe(cluster.name);
});

const pooledTest = failoverTest.extend('spec', spec);
pooledTest('failoverTest', failWithFault);
pooledTest('next failoverTest', ({ cluster, task }) => recordCluster({ cluster, task }));

test.extend('spec', {
  ...spec,
  cloudConfigs: { central: { file: 'broken.yaml', text: brokenStore() } },
})('failed boot', ({ cluster }) => expect(cluster).toBeUndefined());

function brokenStore(): string {
  const dropIn = {
    name: '99-broken.conf',
    content: '[Service]\nExecStart=\nExecStart=/bin/false\nRestart=no\n',
  };
  const units = [{ name: 'etcd2.service', command: 'start', 'drop-ins': [dropIn] }];
  return `#cloud-config\n${JSON.stringify({ coreos: { units } })}\n`;
}
