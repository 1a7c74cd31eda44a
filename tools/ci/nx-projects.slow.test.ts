// Tests the project graph that nx derives from nx.json.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { builtinPrograms, findPackages } from '@corral/kit';
import { beforeAll, describe, expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const nx = join(root, 'node_modules/.bin/nx');

const listFiles = (...globs: string[]): string =>
  execFileSync('git', ['ls-files', ...globs], { cwd: root, encoding: 'utf8' }).trim();

type Graph = {
  readonly nodes: Record<
    string,
    { data: { root: string; targets: Record<string, { cache?: boolean }> } }
  >;
  readonly dependencies: Record<string, readonly { readonly target: string }[]>;
};

it('nx shows the tests of a successful task when its output is not a terminal', () => {
  // run-many and affected hide more output than a single target does.
  const args = ['run-many', '-t', 'test', '-p', 'proxy', '--', '-t', 'no test has this title'];
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(NX_|VITEST|CORRAL_)/.test(name)),
  );

  const output = execFileSync(nx, args, {
    cwd: root,
    env,
    encoding: 'utf8',
  });

  expect(output).toMatch(/0 passed, 0 failed, \d+ skipped/);
});

describe('the nx project graph', () => {
  let graph: Graph;

  beforeAll(() => {
    const output = execFileSync(nx, ['graph', '--print'], { cwd: root, encoding: 'utf8' });
    ({ graph } = JSON.parse(output) as { readonly graph: Graph });
  });

  const listProjectsWithTarget = (target: string): readonly string[] =>
    Object.entries(graph.nodes)
      .filter(([, { data }]) => target in data.targets)
      .map(([name]) => name)
      .sort();

  /** The result includes `name` itself. */
  function transitiveDependencies(name: string): ReadonlySet<string> {
    const closure = new Set([name]);
    for (const project of closure)
      for (const { target } of graph.dependencies[project] ?? []) closure.add(target);
    return closure;
  }

  it('defines the expected targets for each package', () => {
    for (const target of ['build', 'lint', 'test', 'test-all', 'typecheck'])
      expect(listProjectsWithTarget(target), target).toEqual(
        expect.arrayContaining([...findPackages(root).keys()]),
      );
    expect(listProjectsWithTarget('image')).toEqual([
      'cli',
      'cloudinit',
      'discovery-service',
      'kv-raft',
      'proxy',
    ]);
    expect(listProjectsWithTarget('e2e')).toEqual(['e2e']);
  });

  it('caches only the targets whose result depends on nothing but the sources', () => {
    const targets = Object.values(graph.nodes).flatMap(({ data }) => Object.entries(data.targets));
    const cached = targets.filter(([, { cache }]) => cache === true).map(([name]) => name);

    expect(new Set(cached)).toEqual(new Set(['lint']));
  });

  it('assigns every test file to a project', () => {
    const roots = Object.values(graph.nodes).map(({ data }) => `${data.root}/`);
    const tests = listFiles('*.test.ts').split('\n');

    expect(
      tests.filter((file) => !roots.some((projectRoot) => file.startsWith(projectRoot))),
    ).toEqual([]);
  });

  it('has a dependency for every import of one Corral package by another', () => {
    const alwaysAffected = new Set(['corral', 'tools']);
    const projects = Object.entries(graph.nodes).filter(([name]) => !alwaysAffected.has(name));
    const missing = projects.flatMap(([name, { data }]) => {
      const dependencies = transitiveDependencies(name);
      const files = listFiles(`${data.root}/*.ts`, `${data.root}/*.tsx`, `${data.root}/*.js`);
      return files
        .split('\n')
        .filter((file) => file !== '')
        .flatMap((file) =>
          [
            ...readFileSync(join(root, file), 'utf8').matchAll(
              /^(?:import|export|\}).* from '@corral\/([\w-]+)/gm,
            ),
          ]
            .filter(([, imported = '']) => !dependencies.has(imported))
            .map(([, imported = '']) => `${file} imports ${imported}`),
        );
    });

    expect(missing).toEqual([]);
  });

  it('makes the e2e project depend on the package of every built-in program', () => {
    const dependencies = transitiveDependencies('e2e');

    expect(
      builtinPrograms.filter((program) => !dependencies.has(basename(program.package))),
    ).toEqual([]);
  });

  it("has all of kv-raft's dependencies covered by the `store-program` input of nx.json", () => {
    const nxJson = readFileSync(join(root, 'nx.json'), 'utf8');
    const [, listedPackages = ''] =
      /"store-program": \[\s*"\{workspaceRoot\}\/packages\/\{(.*?)\}/.exec(nxJson) ?? [];
    // etcd-client and its dependencies need not be listed, because every project that uses this
    // input already depends on them.
    const coveredPackages = new Set([
      ...listedPackages.split(',').map((dir) => basename(dir)),
      ...transitiveDependencies('etcd-client'),
    ]);

    expect(
      [...transitiveDependencies('kv-raft')].filter(
        (name) => name in graph.nodes && !coveredPackages.has(name),
      ),
    ).toEqual([]);
  });

  it.each([
    ['packages/proxy/src/index.ts', ['packages/kv-raft', 'e2e'], ['packages/etcd/raft']],
    // etcd-client and proxy do not depend on raft. They are affected because their tests start an
    // etcd member.
    [
      'packages/etcd/raft/src/index.ts',
      ['packages/etcd/etcd-client', 'packages/proxy'],
      ['packages/coreos/units'],
    ],
    [
      'docker/node/usr/lib/corral/launch',
      ['packages/harness/cluster', 'examples'],
      ['packages/kv-raft'],
    ],
    ['vitest.config.ts', ['packages/etcd/raft', 'packages/kit', 'e2e'], []],
    ['packages/try/fault-search/src/index.ts', ['packages/cli', 'e2e'], ['packages/kv-raft']],
    // End-to-end tests run the commands of these pages.
    ['README.md', ['e2e'], ['packages/cli']],
    ['docs/guides/runbooks.md', ['e2e'], ['packages/cli']],
    ['docs/components/store.md', ['tools'], ['e2e']],
  ])('reports which projects are affected by a change to %s', (file, affected, unaffected) => {
    const args = ['show', 'projects', '--json', '--affected', `--files=${file}`];
    const names = JSON.parse(execFileSync(nx, args, { cwd: root, encoding: 'utf8' })) as string[];
    const dirs = names.map((name) => graph.nodes[name]?.data.root ?? name);

    expect(dirs).toEqual(expect.arrayContaining(affected));
    expect(dirs.filter((dir) => unaffected.includes(dir))).toEqual([]);
  });
});
