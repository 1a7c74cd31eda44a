// Pins each command's defaults, and the precedence of flags, the cluster file, the environment and an
// existing cluster. Each boot ends where its spec reaches the planner.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterSpec } from '@corral/cluster';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

const specs = vi.hoisted((): ClusterSpec[] => []);

vi.mock('../../../harness/cluster/src/model/planner/prepare-plan.js', () => ({
  preparePlan(_provider: unknown, { spec }: { readonly spec: ClusterSpec }) {
    specs.push(spec);
    throw new Error('the test ends here');
  },
}));
// `auto` finds Docker, so that it differs from the default runtime of Linux.
vi.mock('../../../harness/cluster/src/nodes/choose-runtime.js', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  defaultRuntime: () => 'process',
  chooseRuntime: () => Promise.resolve({ runtime: 'docker', why: 'detected' }),
}));
vi.mock('@corral/cluster/check', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  requireFreshBuild: () => undefined,
}));

/** `line` may start with variables. FILE stands for a cluster file with `fileText`. */
function run(line: string, fileText: string, home = createTempHome(onTestFinished)) {
  writeFileSync(join(home, 'FILE'), fileText);
  writeFileSync(join(home, 'node.yaml'), '#cloud-config\n');
  const environment: Record<string, string> = {
    CORRAL_RUNTIME: '',
    DOCKER_HOST: `unix://${home}/none`,
  };
  for (const [, name = '', value = ''] of line.matchAll(/(CORRAL_\w+)=(\w+)/g))
    environment[name] = value;
  const args = line.split(' ').filter((word) => !word.startsWith('CORRAL_'));
  return runInProcess(args, { home, environment });
}

it.each<[line: string, file: string, expected: object]>([
  ['up', '', { name: 'default', central: 3, workers: 2, runtime: 'docker', ignoreUnknown: false }],
  ['up --preset easy', '', { central: 1, workers: 2 }],
  ['up --preset dev --central 5', '', { central: 5, workers: 0 }],
  ['CORRAL_NAME=a CORRAL_RUNTIME=process up', '', { name: 'a', runtime: 'process' }],
  ['CORRAL_RUNTIME=process up --runtime auto', '', { runtime: 'docker' }],
  ['CORRAL_RUNTIME=process up --preset laptop', '', { runtime: 'process' }],
  ['CORRAL_NAME=a up --config FILE', 'name: b', { name: 'b' }],
  ['up c --config FILE', 'name: b', { name: 'c' }],
  ['CORRAL_RUNTIME=docker up --config FILE', 'runtime: process', { runtime: 'process' }],
  ['CORRAL_RUNTIME=process up --config FILE', 'runtime: auto', { runtime: 'docker' }],
  ['up --config FILE --workers 0', 'central: 5\nworkers: 4', { central: 5, workers: 0 }],
  ['up --config FILE --publish 81', 'publish: [80, 82]', { publish: ['81'] }],
  ['up --config FILE --set b=3', 'set: { a: 1, b: 2 }', { set: { a: '1', b: '3' } }],
  ['up --config FILE', 'cloud-config: { w3: node.yaml }', { workers: 3 }],
  ['up --config FILE --store corral', 'store: etcd', { store: 'corral' }],
  ['up --outside-etcd keep --enable-v3', '', { outsideEtcd: 'keep', enableV3: true }],
  ['run true', '', { central: 3, workers: 0, runtime: 'process' }],
  ['CORRAL_RUNTIME=docker run true', '', { runtime: 'process' }],
  ['run --runtime auto --failover quick true', '', { runtime: 'docker', failover: 'quick' }],
  [
    'run --config FILE true',
    'name: b',
    { name: expect.stringMatching(/^run-/) as unknown, workers: 2 },
  ],
  ['run --config FILE true', 'preset: laptop', { central: 1, workers: 0, runtime: 'docker' }],
  ['run --config FILE true', 'load-image: app', { runtime: 'docker' }],
  [
    'run --config FILE --central 1 --set b=3 true',
    'central: 5\nset: { a: 1 }',
    { central: 1, set: { a: '1', b: '3' } },
  ],
  ['CORRAL_RUNTIME=docker try --jobs 1 true', '', { central: 3, workers: 0, runtime: 'process' }],
  ['check run', '', { central: 3, workers: 1, runtime: 'docker' }],
  ['CORRAL_RUNTIME=process check run --api v3', '', { workers: 0, runtime: 'process' }],
  ['check run --fresh -n a --central 5 --store etcd', '', { name: 'a', central: 5, store: 'etcd' }],
])('%s, with the file %j', async (line, file, expected) => {
  const { stderr } = await run(line, file);

  expect(specs.splice(0), stderr).toMatchObject([expected]);
});

it.each([
  ['up', '', { would: 'start', central: 1, workers: 0 }],
  ['up --runtime auto', '', { would: 'start' }],
  ['CORRAL_RUNTIME=docker up', '', { details: { differences: ['runtime: process -> docker'] } }],
  ['up --config FILE', 'workers: 1', { details: { differences: ['worker: 0 -> 1'] } }],
])('%s, with the file %j and an existing cluster', async (line, file, expected) => {
  const home = createTempHome(onTestFinished);
  writeStoppedCluster(home, 'default');

  const { stdout } = await run(`${line} --dry-run -o json`, file, home);

  expect(JSON.parse(stdout)).toMatchObject(expected);
});
