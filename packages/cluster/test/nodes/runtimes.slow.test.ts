// Runs the runtime contract tests against each implementation.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { containersHere } from './docker/engine-here.js';
import { startDockerRuntime } from '../support/docker-runtime.js';
import { MemoryRuntime } from '../support/memory-runtime.js';
import { describeRuntime } from './runtime.contract.js';
import type { RuntimeUnderTest } from './runtime.contract.js';
import { alone, planOf } from '../support/plan.js';
import { startProcessRuntime } from '../support/process-runtime.js';

const spec = { central: 2, workers: 0, ignoreUnknown: false };

describeRuntime('memory', async (): Promise<RuntimeUnderTest> => {
  const home = mkdtempSync(join(tmpdir(), 'corral-runtime-'));
  const runtime = new MemoryRuntime(home);
  const plan = planOf({ central: 2, name: 'memory' });
  await runtime.discovery.start();
  const [one, two] = plan.nodes.map((node) => runtime.create(node));
  return {
    runtime,
    nodes: [one!, two!],
    down: 'refused',
    [Symbol.asyncDispose]: async () => {
      await runtime.close();
      rmSync(home, { recursive: true, force: true });
    },
  };
});

let count = 0;

describeRuntime('process', async (): Promise<RuntimeUnderTest> => {
  const cloudConfigs = { central: alone() };
  const { runtime, plan, close } = await startProcessRuntime('runtime', { ...spec, cloudConfigs });
  await runtime.setPlan(plan);
  const [one, two] = plan.nodes.map((node) => runtime.create(node));
  return {
    runtime,
    nodes: [one!, two!],
    down: 'refused',
    [Symbol.asyncDispose]: async () => {
      await Promise.all([one!.kill(), two!.kill()]);
      await close();
    },
  };
});

const here = await containersHere();
if (here !== undefined) {
  const { engine } = here;
  describeRuntime('docker', async (): Promise<RuntimeUnderTest> => {
    count += 1;
    const name = `runtime-${process.pid}-${count}`;
    const world = await startDockerRuntime(engine, {
      ...spec,
      name,
      cloudConfigs: { central: alone() },
    });
    const [one, two] = world.plan.nodes.map((node) => world.runtime.create(node));
    return {
      runtime: world.runtime,
      nodes: [one!, two!],
      down: 'silent',
      [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
    };
  });
}
