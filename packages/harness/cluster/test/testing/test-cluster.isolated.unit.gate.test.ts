// Pins the defaults of the library and its fixtures. Each boot ends where its spec reaches the planner.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { ClusterSpec } from '../../src/model/plan/cluster-plan.js';
import { defaultRuntime } from '../../src/nodes/choose-runtime.js';
import { bootTestCluster } from '../../src/testing/test-cluster.js';
import type { TestSpec } from '../../src/testing/test-cluster.js';
import { createTempDir } from '../support/temp-dir.js';
import { Cluster } from '../../src/client/cluster.js';

vi.mock('../../src/model/planner/prepare-plan.js', () => ({
  preparePlan(_provider: unknown, { spec }: { readonly spec: ClusterSpec }) {
    throw Object.assign(new Error('the test ends here'), { spec });
  },
}));

function writeConfig(text: string): { readonly config?: string } {
  if (text === '') return {};
  const config = join(createTempDir(), 'corral.yaml');
  writeFileSync(config, text);
  return { config };
}

it.each<[spec: TestSpec, file: string, variable: string, expected: object]>([
  [{}, '', '', { central: 3, workers: 0, runtime: defaultRuntime() }],
  [{}, '', 'auto', { runtime: defaultRuntime() }],
  [{}, '', 'docker', { runtime: 'docker' }],
  [{ runtime: 'process' }, '', 'docker', { runtime: 'process' }],
  [{ preset: 'easy' }, '', '', { central: 1, workers: 0 }],
  [{ preset: 'laptop' }, '', 'process', { runtime: 'docker' }],
  [{ loadImage: ['app'] }, '', 'process', { runtime: 'docker' }],
  [{ disk: ['/data'] }, '', 'process', { runtime: 'docker', disk: ['/data'] }],
  [{}, 'disk: w1,w2=/data:1G', '', { runtime: 'docker', disk: ['w1,w2=/data:1G'] }],
  [{ cloudConfigs: { w1: { file: 'a', text: '' } } }, '', '', { workers: 1 }],
  [{}, 'name: b', '', { name: expect.stringMatching(/^test-/) as unknown, central: 3, workers: 2 }],
  [{}, 'runtime: auto', '', { runtime: defaultRuntime() }],
  [{}, 'runtime: auto', 'docker', { runtime: 'docker' }],
  [{}, 'runtime: process', 'docker', { runtime: 'process' }],
  [
    { set: { b: 3 }, workers: 0 },
    'set: { a: 1, b: 2 }\nworkers: 4',
    '',
    { set: { a: '1', b: 3 }, workers: 0 },
  ],
  [{ publish: undefined }, 'publish: 80', '', { publish: undefined }],
])(
  'a fixture with %j, the file %j and CORRAL_RUNTIME=%s',
  async (spec, file, variable, expected) => {
    const boot = bootTestCluster({ ...spec, ...writeConfig(file) }, { CORRAL_RUNTIME: variable });

    await expect(boot).rejects.toMatchObject({ spec: expected });
  },
);

it.each<[spec: TestSpec, file: string, expected: object]>([
  [{}, '', { name: 'default', central: 3, workers: 2, runtime: defaultRuntime() }],
  [{ preset: 'laptop' }, '', { central: 1, workers: 0, runtime: 'docker' }],
  [{ workers: 1 }, 'name: b\ncentral: 5\nworkers: 4', { name: 'b', central: 5, workers: 1 }],
])('Cluster.up with %j and the file %j', async (spec, file, expected) => {
  const boot = Cluster.up({
    home: createTempDir(),
    spec: { ...spec, ...writeConfig(file) },
    environment: { CORRAL_RUNTIME: 'docker' },
  });

  await expect(boot).rejects.toMatchObject({ spec: expected });
});

it('Cluster.up says that it needs a home directory', async () => {
  await expect(Cluster.up({} as { home: string })).rejects.toThrow('needs home');
});
