import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterSpec, NodePlan } from '../../src/model/plan/cluster-plan.js';
import { getPeerUrl } from '../../src/model/store-settings/etcd-plan.js';
import { detectContainerSupport } from './docker/detect-containers.js';
import { startDockerRuntime } from '../support/docker-runtime.js';
import { MemoryRuntime } from '../support/memory-runtime.js';
import { describeRuntime } from './runtime.contract.js';
import type { RuntimeUnderTest } from './runtime.contract.js';
import { singleMemberConfig, testPlan } from '../support/plan.js';
import { startProcessRuntime } from '../support/process-runtime.js';

const spec = { central: 2, workers: 0, ignoreUnknown: false };

describeRuntime(
  'memory',
  async (): Promise<RuntimeUnderTest> => {
    const home = mkdtempSync(join(tmpdir(), 'corral-runtime-'));
    const runtime = new MemoryRuntime(home);
    const plan = testPlan({ central: 2, name: 'memory' });
    await runtime.discovery.start();
    const [first, second] = plan.nodes.map((node) => runtime.create(node));
    return {
      runtime,
      nodes: [first!, second!],
      probeResultWhenDown: 'refused',
      [Symbol.asyncDispose]: async () => {
        await runtime.close();
        rmSync(home, { recursive: true, force: true });
      },
    };
  },
  { hasMachine: false },
);

let clusterCount = 0;

describeRuntime('process', () =>
  openProcessRuntime({ cloudConfigs: { central: singleMemberConfig() } }),
);

describeRuntime('bare', () =>
  // The contract starts nodes one at a time, so each forms its own cluster.
  openProcessRuntime({ cloudConfigs: {}, isBare: true }, (node) => ({
    ...node,
    store: { ETCD_DISCOVERY: '', ETCD_INITIAL_CLUSTER: `${node.name}=${getPeerUrl(node)}` },
  })),
);

async function openProcessRuntime(
  options: Pick<ClusterSpec, 'cloudConfigs' | 'isBare'>,
  adjust = (node: NodePlan): NodePlan => node,
): Promise<RuntimeUnderTest> {
  const { runtime, plan, close } = await startProcessRuntime('runtime', { ...spec, ...options });
  await runtime.setPlan(plan);
  const [first, second] = plan.nodes.map((node) => runtime.create(adjust(node)));
  return {
    runtime,
    nodes: [first!, second!],
    probeResultWhenDown: 'refused',
    [Symbol.asyncDispose]: async () => {
      await Promise.all([first!.kill(), second!.kill()]);
      await close();
    },
  };
}

const containers = await detectContainerSupport();
if (containers !== undefined) {
  const { engine } = containers;
  describeRuntime('docker', async (): Promise<RuntimeUnderTest> => {
    clusterCount += 1;
    const name = `runtime-${process.pid}-${clusterCount}`;
    const fixture = await startDockerRuntime(engine, {
      ...spec,
      name,
      cloudConfigs: { central: singleMemberConfig() },
    });
    const [first, second] = fixture.plan.nodes.map((node) => fixture.runtime.create(node));
    return {
      runtime: fixture.runtime,
      nodes: [first!, second!],
      probeResultWhenDown: 'silent',
      [Symbol.asyncDispose]: () => fixture[Symbol.asyncDispose](),
    };
  });
}
