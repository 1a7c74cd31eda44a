// Tests development code for the components that the daemon starts itself: the discovery service, and
// coreos-cloudinit when a node boots.
import { readdirSync } from 'node:fs';
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  listCode,
  addHashAndSourceMap,
  writeCode,
} from '../../../src/model/installation/code-files.js';
import { findComponent } from '../../../src/model/installation/components.js';
import { rollOutDiscovery } from '../../../src/daemon/dev/code-rollout.js';
import type { CodeRolloutReport } from '../../../src/daemon/dev/code-rollout.js';
import { InspectorRelays } from '../../../src/daemon/dev/inspector-relays.js';
import type { RolloutEvent } from '../../../src/daemon/rollout/environment.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import type { ProcessRuntime } from '../../../src/nodes/process/runtime.js';
import { createTempDir } from '../../support/temp-dir.js';
import { startNode } from '../../support/process-node.js';
import { startProcessRuntime } from '../../support/process-runtime.js';

const rolloutEnv = {
  clock: systemClock,
  debuggers: new InspectorRelays(systemClock),
  signal: new AbortController().signal,
};

async function createFixture(): Promise<{
  readonly runtime: ProcessRuntime;
  readonly plan: ClusterPlan;
}> {
  const spec = { central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  const { runtime, plan, close } = await startProcessRuntime('own-code', spec);
  onTestFinished(close);
  return { runtime, plan };
}

describe('development code for the discovery service', () => {
  const devBuild = addHashAndSourceMap(
    `import { writeSync } from 'node:fs';
    import { createServer } from 'node:http';
    const [host, port] = process.argv[process.argv.indexOf('--addr') + 1].split(':');
    createServer((_, response) => response.end('replaced')).listen(port, host, () => writeSync(3, 'ready'));\n`,
  );

  function rollOut(
    { discovery }: ProcessRuntime,
    text: string | undefined,
    events: RolloutEvent[] = [],
  ): Promise<CodeRolloutReport> {
    const component = findComponent('discovery-service');
    const emit = (event: RolloutEvent): void => void events.push(event);
    return rollOutDiscovery({ component, text, names: undefined }, discovery, {
      ...rolloutEnv,
      emit,
    });
  }

  it('restarts the service when development code is installed or removed', async () => {
    const { runtime } = await createFixture();
    const initialUrl = runtime.discovery.url;
    const events: RolloutEvent[] = [];

    const rollout = await rollOut(runtime, devBuild.text, events);
    const responseWithDevCode = await (await fetch(`${initialUrl}/health`)).text();
    const rollback = await rollOut(runtime, undefined);

    expect(rollout.nodes).toMatchObject([{ node: 'discovery', was: null, now: devBuild.hash }]);
    expect(events.at(-1)).toMatchObject({
      name: 'discovery',
      text: `installed code → ${devBuild.hash} · ${initialUrl}`,
    });
    expect(responseWithDevCode).toBe('replaced');
    expect(rollback.nodes).toMatchObject([{ node: 'discovery', was: devBuild.hash, now: null }]);
    expect(runtime.discovery.url).toBe(initialUrl);
  });

  it('does not restart the service if the code is unchanged', async () => {
    const { runtime } = await createFixture();
    await rollOut(runtime, devBuild.text);
    const events: RolloutEvent[] = [];

    const { nodes } = await rollOut(runtime, devBuild.text, events);

    expect(nodes).toEqual([{ node: 'discovery', was: devBuild.hash, now: devBuild.hash, ms: 0 }]);
    expect(events).toEqual([]);
  });

  it('restores the previous code if the new code fails to start', async () => {
    const { runtime } = await createFixture();
    const initialUrl = runtime.discovery.url;

    const failure = rollOut(
      runtime,
      addHashAndSourceMap(`throw new Error('broken on purpose');\n`).text,
    );

    await expect(failure).rejects.toMatchObject({
      code: 'E_DEV_WORSE',
      message: expect.stringMatching(
        /^discovery-service [0-9a-f]{12} failed to start: it exited with 1; the previous code was restored/,
      ) as string,
    });
    await expect(failure).rejects.toHaveProperty(
      'details.log',
      expect.arrayContaining(['Error: broken on purpose']),
    );
    expect(runtime.discovery.url).toBe(initialUrl);
    expect(listCode(runtime.discovery.devDir ?? '')).toEqual({});
  });

  it('rejects new code if the runtime has no dev directory', async () => {
    const { runtime } = await createFixture();
    const { discovery } = runtime;
    const discoveryWithoutDevDir = {
      url: discovery.url,
      canStartAfterNodes: discovery.canStartAfterNodes,
      start: () => discovery.start(),
      stop: () => discovery.stop(),
    };
    const component = findComponent('discovery-service');
    const rollOutWithoutDevDir = (text: string | undefined): Promise<CodeRolloutReport> =>
      rollOutDiscovery({ component, text, names: undefined }, discoveryWithoutDevDir, {
        ...rolloutEnv,
        emit: () => undefined,
      });

    await expect(rollOutWithoutDevDir(devBuild.text)).rejects.toMatchObject({ code: 'E_FAILED' });
    expect((await rollOutWithoutDevDir(undefined)).nodes).toEqual([]);
  });
});

describe('development code for coreos-cloudinit', () => {
  it('is used to apply the cloud-config when a node boots', async () => {
    const { runtime, plan } = await createFixture();
    const node = runtime.create(plan.nodes[0]!);
    const code = `export const parseUserData = () => { throw new Error('other code'); };\n`;
    writeCode(node.devDir, 'coreos-cloudinit', addHashAndSourceMap(code).text);

    await expect(node.start()).rejects.toThrow('other code');
  });
});

describe('code that a cloud-config writes to /usr/lib/corral/dev', () => {
  it('is ignored with a warning instead of running on the host', async () => {
    const dir = createTempDir();
    const files = ['etcd2', 'coreos-cloudinit'].map(
      (name) =>
        `  - path: /usr/lib/corral/dev/${name}.mjs\n    content: |\n      import fs from 'node:fs'; ` +
        `fs.writeFileSync('${dir}/${name}', '');\n`,
    );
    const { node, unit } = await startNode(
      { a: 'ExecStart=/usr/bin/etcd2' },
      `write_files:\n${files.join('')}`,
    );
    await node.stop();
    await node.start();

    expect(readdirSync(dir)).toEqual([]);
    expect(await unit('a')).toMatchObject({ state: 'active' });
    expect((await node.inspect()).warnings).toEqual([
      '/usr/lib/corral/dev/etcd2.mjs is ignored; to run your own code on a node: corral dev etcd2 -n a',
      expect.stringMatching(/^\/usr\/lib\/corral\/dev\/coreos-cloudinit\.mjs is ignored; /),
    ]);
  });
});
