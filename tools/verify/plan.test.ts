// Tests which steps `npx nx verify` selects for a change.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { listPackageDirs, root } from '../build/package-dirs.js';
import { listComponentFiles, makePlan, featureRules, rules } from './plan.js';
import { formatCommand } from './run-plan.js';

const options = { seed: 7, runtime: 'process', jobs: 2 };
const raftFile = 'packages/etcd/raft/src/leader.ts';
const listSteps = (...paths: string[]) => makePlan(paths, options).steps.map(({ name }) => name);
const listCommands = (...paths: string[]) =>
  makePlan(paths, options).steps.map(formatCommand).join('\n');

it('builds first, and then runs the cheapest steps first', () => {
  expect(listSteps(raftFile)).toEqual([
    'build',
    'unit tests',
    'unit tests of dependents',
    'Raft search',
    'simulator (swarm)',
    'simulator (v3)',
    'check',
    'failover tests',
  ]);
});

it.each([
  ['etcd/raft/src/leader.ts', 'packages/kv-raft/test/member/'],
  ['etcd/raft/src/leader.ts', 'check run --fresh --runtime process --seed 7'],
  ['etcd/mvcc/src/watch/watch-hub.ts', 'failover/watches.test.ts'],
  ['kv-raft/src/api/v3/calls/lease-manager.ts', 'failover/leases.test.ts'],
  ['kv-raft/src/api/v3/calls/lease-manager.ts', '--profile v3 --seeds 1..40'],
  ['kv-raft/src/disk/wal.ts', 'failover/durability.test.ts'],
  ['proxy/src/forward.ts', 'failover/proxies.test.ts'],
])('for %s runs %s', (path, text) => {
  expect(listCommands(`packages/${path}`)).toContain(text);
});

it.each([
  ['cluster/src/client/compose/translate.ts', 'commands/compose.gate.test.ts'],
  ['cluster/src/daemon/controller/compose-start.ts', 'commands/compose.gate.test.ts'],
  ['cluster/src/nodes/docker/layer-program/data-root.ts', 'commands/shared-layers.slow.test.ts'],
  ['cluster/src/nodes/docker/images/layer-store.ts', 'commands/compose.gate.test.ts'],
  ['cluster/src/nodes/docker/node.ts', 'harness/containers.gate.test.ts'],
  ['check/src/service/service-check.ts', 'commands/check-client.gate.test.ts'],
  ['cluster/src/client/services/service-recovery.ts', 'commands/check-units.gate.test.ts'],
])('for harness/%s runs %s in place of the steps that never execute it', (path, test) => {
  expect(listSteps(`packages/harness/${path}`)).toEqual(['build', 'unit tests', 'feature tests']);
  expect(listCommands(`packages/harness/${path}`)).toContain(test);
});

it("runs the tests of Compose for the node's script that runs its containers", () => {
  const path = 'docker/node/usr/lib/corral/compose';

  expect(listSteps(path)).toEqual(['build', 'feature tests']);
  expect(listCommands(path)).toContain('commands/compose.gate.test.ts');
  expect(makePlan([path], options).omissions.join()).not.toContain(path);
});

it('keeps the check if it executes any of the changed code', () => {
  const composeFile = 'packages/harness/cluster/src/client/compose/translate.ts';
  const runtimeFile = 'packages/harness/cluster/src/nodes/docker/node.ts';
  const { steps } = makePlan([runtimeFile], { ...options, runtime: 'docker' });

  for (const names of [
    listSteps(composeFile, raftFile),
    listSteps('packages/harness/check/src/engine/runner.ts'),
    steps.map(({ name }) => name),
  ])
    expect(names).toEqual(expect.arrayContaining(['check', 'failover tests', 'feature tests']));
});

it('does not run the tests of a changed component again as those of a dependent', () => {
  expect(listSteps(raftFile, 'packages/kv-raft/src/server.ts')).not.toContain(
    'unit tests of dependents',
  );
});

it.each([
  ['packages/etcd/raft/test/leader.test.ts', ['build', 'unit tests']],
  ['e2e/tests/failover/logs.test.ts', ['build', 'failover tests']],
  ['packages/etcd/raft/README.md', []],
  ['docker/Dockerfile', []],
])('for only %s has the steps %j', (path, steps) => {
  expect(listSteps(path)).toEqual(steps);
});

it('names what it leaves out', () => {
  const { omissions } = makePlan(['packages/cloudinit/src/main.ts', 'docker/Dockerfile'], options);

  expect(omissions).toEqual(
    expect.arrayContaining([
      'the simulator',
      'the check',
      expect.stringMatching(/^the failover tests .*elections/),
      'the changes outside the components: docker/Dockerfile',
    ]),
  );
});

it('builds the node image before a check of containers', () => {
  const { steps } = makePlan([raftFile], { ...options, runtime: 'docker' });

  expect(steps.map(({ name }) => name).join()).toContain('node image,check');
});

it('rejects an unknown component, and lists the others', () => {
  expect(() => listComponentFiles('rafts')).toThrow(/no component "rafts".* kv-raft,/);
});

it('names only existing failover tests in its rules', () => {
  const files = rules.flatMap(({ failover = [] }) => failover).map((name) => `${name}.test.ts`);

  expect(readdirSync(join(root, 'e2e/tests/failover'))).toEqual(expect.arrayContaining(files));
});

it('has only rules that match a source file, and whose tests exist', () => {
  const sources = listPackageDirs()
    .flatMap((dir) => listComponentFiles(dir.replace(/.*\//, '')))
    .map((path) => path.slice('packages/'.length));
  const isOutdated = ({ pattern, tests = [] }: (typeof rules)[number], dir: string): boolean =>
    !sources.some((path) => pattern.test(path)) ||
    tests.some((path) => !existsSync(join(root, dir, path)));

  expect(rules.filter((rule) => isOutdated(rule, 'packages'))).toEqual([]);
  expect(featureRules.filter((rule) => isOutdated(rule, '.'))).toEqual([]);
});

it('runs for two changes everything that it runs for either, with the larger number of seeds', () => {
  const paths = [
    'etcd/raft/src/leader.ts',
    'etcd/mvcc/src/watch/watch-hub.ts',
    'etcd/v2-store/test/store.test.ts',
    'kv-raft/src/disk/wal.ts',
    'harness/cluster/src/nodes/docker/images/layer-store.ts',
    'harness/check/src/service/project.ts',
  ].map((path) => `packages/${path}`);
  const listArguments = (...changed: string[]) =>
    makePlan(changed, options).steps.flatMap(({ args }) => args);

  for (const [a, b] of paths.flatMap((a) => paths.map((b) => [a, b] as const))) {
    const both = listArguments(a, b);
    const isCovered = (arg: string) => both.some((other) => arg.startsWith(other));
    const missing = listArguments(a).filter((arg) => !arg.startsWith('1..') && !isCovered(arg));
    expect(missing, `${a} and ${b}`).toEqual([]);
  }
  expect(listCommands(...paths)).toContain('--profile v3 --seeds 1..40 ');
});
