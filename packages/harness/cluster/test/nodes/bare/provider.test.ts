import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Listener } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { listBarePorts, mapPeersToRelays } from '../../../src/model/plan/bare-ports.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { planAddedNode } from '../../../src/model/planner/plan.js';
import { listPorts, nodeUrls } from '../../../src/model/store-settings/store-urls.js';
import { BareProvider } from '../../../src/nodes/bare/provider.js';

const home = join(tmpdir(), 'corral-never-created');
const spec = {
  name: 'x',
  isBare: true,
  central: 3,
  workers: 0,
  cloudConfigs: {},
  ignoreUnknown: false,
};

async function choose(changes: Partial<ClusterSpec> = {}) {
  const provider = new BareProvider();
  const { plan } = await provider.choose(home, { ...spec, ...changes });
  return { provider, plan, block: plan.portBlock! };
}

it('gives every listener of the largest cluster its own port in the block', async () => {
  const { plan, block } = await choose({ central: 7 });

  const ports = plan.nodes.flatMap((node) => [
    ...listPorts(nodeUrls(node)),
    ...Object.values(node.proxyPorts!),
    ...mapPeersToRelays(block, node.number).values(),
  ]);

  expect(new Set([plan.discoveryPort, ...ports]).size).toBe(1 + 7 * 9);
  expect(listBarePorts(block)).toEqual(expect.arrayContaining(ports));
});

it('gives concurrent clusters different blocks, and reuses the block of a cluster that is gone', async () => {
  const gone = await choose();
  gone.provider.release();

  const blocks = (await Promise.all([choose(), choose(), choose()])).map(({ block }) => block);

  expect(new Set(blocks).size).toBe(3);
  expect(blocks).toContain(gone.block);
});

it('skips a block in which another program listens', async () => {
  const { provider, block } = await choose();
  provider.release();
  const listener = await Listener.open([{ host: '127.0.0.1', port: block + 50 }]);
  onTestFinished(() => listener.close());

  expect((await choose()).block).not.toBe(block);
});

it.each([{ workers: 1 }, { central: 8 }])('rejects %o and names the alternative', async (size) => {
  await expect(choose(size)).rejects.toMatchObject({
    code: 'E_UNSUPPORTED_SYSTEM',
    remedies: [
      expect.stringContaining('--runtime docker'),
      expect.stringContaining('dev container'),
    ],
  });
});

it.each(['central', 'worker'] as const)(
  'rejects adding a %s node to a full cluster',
  async (role) => {
    const { plan } = await choose({ central: 7 });

    expect(() => planAddedNode(plan, role)).toThrow('need Linux or container nodes');
  },
);
