// Tests `inspectBrk`, which makes a program wait for a debugger before any of its code runs.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster, DevOptions } from '@corral/cluster';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import { WebSocket } from 'ws';
import { Debugger } from '../../support/debugger.js';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { TreeCopy } from '../../support/tree-copy.js';

const pollOptions = { timeout: 60_000 };
const startupLine = 'Object.assign(globalThis, { hasStarted: true });';

/** Builds a component whose main file starts with `startupLine`. */
async function buildProgram(tree: TreeCopy, name: string) {
  const component = findComponent(name);
  const file = join(tree.dir, component.entry);
  writeFileSync(file, `${startupLine}\n${readFileSync(file, 'utf8')}`);
  const { text } = await buildComponent(component, tree.dir);
  return { file, options: { component: component.name, text } };
}

/** Deploys with `inspectBrk`, and returns the first inspector's URL and the warnings. */
async function deployWaiting(cluster: Cluster, options: DevOptions) {
  const warnings: string[] = [];
  const { inspectors } = await cluster.dev({
    ...options,
    inspectBrk: true,
    onProgress: (event) => event.kind === 'warning' && warnings.push(event.text),
  });
  return { url: inspectors?.[0]?.url ?? '', warnings };
}

/** Ends the program's wait, and resolves when it has paused before its first line. */
async function runToFirstPause(socket: WebSocket): Promise<void> {
  const paused = new Promise<void>((resolve) => {
    socket.on('message', (data: Buffer) => data.includes('"Debugger.paused"') && resolve());
  });
  await once(socket, 'open');
  for (const [id, method] of ['Debugger.enable', 'Runtime.runIfWaitingForDebugger'].entries())
    socket.send(JSON.stringify({ id, method }));
  await paused;
}

async function expectBreakAtStart(url: string, file: string): Promise<void> {
  using client = await Debugger.attach(url);
  const socket = new WebSocket(url);
  // Keep the socket open until the end, because its disconnection would resume the program.
  using _connection = { [Symbol.dispose]: () => socket.terminate() };
  await runToFirstPause(socket);
  const resume = (): Promise<void> => client.resume();
  expect(await client.breakAt(file, startupLine, resume, 'typeof hasStarted')).toBe('undefined');
  await client.resume();
}

async function readUnit(cluster: Cluster, node: string, unit: string) {
  return (await cluster.resolve(node)).units.find(({ name }) => name === unit);
}

const startTimeoutSeconds = 10;
const fleetConfig = `#cloud-config
coreos:
  units:
    - { name: etcd2.service, command: start }
    - name: fleet.service
      command: start
      drop-ins:
        - name: timeout.conf
          content: |
            [Service]
            Type=notify
            TimeoutStartSec=${startTimeoutSeconds}
`;

describeEachRuntime('start-up code on %s nodes', { timeout: 400_000 }, (runtime) => {
  const it = test.extend('spec', { runtime, central: 3, workers: 0, failover: 'quick' });
  const itWithFleet = test.extend('spec', {
    runtime,
    central: 1,
    workers: 0,
    cloudConfigs: { central: { file: 'fleet.yaml', text: fleetConfig } },
  });

  it('stops at a breakpoint in a member, and does not wait after a restart', async ({
    cluster,
  }) => {
    using tree = new TreeCopy();
    const { file, options } = await buildProgram(tree, 'kv-raft');

    const { url, warnings } = await deployWaiting(cluster, { ...options, nodes: ['n2'] });

    expect(warnings).toEqual([]);
    expect((await readUnit(cluster, 'n2', 'etcd2.service'))?.reason).toBe(
      'starting: waiting for a debugger',
    );
    await expectBreakAtStart(url, file);
    await cluster.waitFor.healthy({ within: '60s' });
    await deployWaiting(cluster, { ...options, nodes: ['n2'] });
    await cluster.act('n2', 'restart');
    await cluster.waitFor.healthy({ within: '60s' });
  });

  it('recovers from the wait of all members with a rollout or a reset', async ({ cluster }) => {
    using tree = new TreeCopy();
    const { options } = await buildProgram(tree, 'kv-raft');
    const recoveries = [
      () => cluster.dev(options),
      () => cluster.reset(),
      () => cluster.dev({ ...options, text: undefined }),
    ];

    for (const recover of recoveries) {
      const { warnings } = await deployWaiting(cluster, options);
      expect(warnings).toEqual([expect.stringContaining('no quorum while waiting')]);
      await recover();
      await cluster.waitFor.healthy({ within: '60s' });
    }
  });

  itWithFleet('outlasts the start timeout of a unit', async ({ cluster }) => {
    using tree = new TreeCopy();
    const { file, options } = await buildProgram(tree, 'fleetd');
    const { url } = await deployWaiting(cluster, options);

    {
      using client = await Debugger.attach(url);
      await expect
        .poll(() => client.evaluate('process.uptime()'), pollOptions)
        .toBeGreaterThan(startTimeoutSeconds + 1);
    }

    await expectBreakAtStart(url, file);
    await expect
      .poll(async () => (await readUnit(cluster, 'n1', 'fleet.service'))?.state, pollOptions)
      .toBe('active');
  });

  itWithFleet('rolls back code that fails before it can wait', async ({ cluster }) => {
    const rollout = deployWaiting(cluster, { component: 'kv-raft', text: 'const = 1;' });

    await expect(rollout).rejects.toThrow('n1 was rolled back to the installed code');
  });

  itWithFleet('stops at a breakpoint in the discovery service', async ({ cluster }) => {
    using tree = new TreeCopy();
    const { file, options } = await buildProgram(tree, 'discovery');
    const isServing = async () =>
      (await fetch(`${(await cluster.status()).discovery?.url}/new`)).ok;

    await expectBreakAtStart((await deployWaiting(cluster, options)).url, file);
    await expect.poll(isServing, pollOptions).toBe(true);
    await deployWaiting(cluster, options);
    await cluster.dev({ ...options, text: undefined });

    expect(await isServing()).toBe(true);
  });
});
