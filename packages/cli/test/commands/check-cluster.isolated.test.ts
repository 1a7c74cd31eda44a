// Tests the options with which a check's replay boots an equal cluster. Compose and the boot are replaced.
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import type { ClusterSpec } from '@corral/cluster';
import { Redactor } from '@corral/kit';
import { expect, it, onTestFinished, vi } from 'vitest';
import { prepareServiceHost } from '../../src/commands/check/service-cluster.js';
import { createContext, createTempHome } from '../run-cli.js';

vi.mock('@corral/cluster', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  resolveSpec: () =>
    Promise.resolve({ spec: { runtime: 'docker', central: 1, workers: 0, cloudConfigs: {} } }),
  withComposeProject: (spec: ClusterSpec) => Promise.resolve(spec),
}));
vi.spyOn(Cluster, 'up').mockResolvedValue(Object.create(Cluster.prototype) as Cluster);

it.each([
  [['compose.yaml']],
  [['compose.yaml', 'ci/override.yaml']],
  [['z.yaml', '../a.yaml', 'm.yaml']],
])('replays all of the Compose files %j in order, with relative paths', async (files) => {
  const home = createTempHome(onTestFinished);
  const { context } = createContext({ home });

  for (const compose of [files, files.map((file) => join(home, file))]) {
    const output = { progress: { on: () => undefined }, redactor: new Redactor() };
    const boot = await prepareServiceHost({ clients: '1', compose }, [], context, output);
    const host = await boot();

    expect(host.clusterFile).toBe(files[0]);
    expect(host.arguments.filter((text) => text.startsWith('--compose'))).toEqual(
      files.map((file) => `--compose ${file}`),
    );
  }
});
