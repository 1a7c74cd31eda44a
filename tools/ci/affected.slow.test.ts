// Tests how CI chooses its base commit, and the project graph that nx derives from nx.json.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtinPrograms, packageNames } from '@corral/kit';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { chooseBase, listProjectDirs } from './affected.js';

const root = join(import.meta.dirname, '../..');

function git(cwd: string, ...args: string[]): string {
  const settings = ['user.name=a', 'user.email=a@example.com', 'commit.gpgsign=false'];
  const options = settings.flatMap((setting) => ['-c', setting]);
  return execFileSync('git', [...options, ...args], {
    cwd,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim();
}

function commit(repository: string): string {
  git(repository, 'add', '--all');
  git(repository, 'commit', '--allow-empty', '--message', 'A change');
  return git(repository, 'rev-parse', 'HEAD');
}

/** The origin's main branch has four commits. */
function createClone(...options: string[]): { clone: string; commits: readonly string[] } {
  const directory = mkdtempSync(join(tmpdir(), 'corral-base-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const origin = join(directory, 'origin');
  mkdirSync(origin);
  git(origin, 'init', '--initial-branch=main');
  const commits = [commit(origin), commit(origin), commit(origin), commit(origin)];
  git(directory, 'clone', ...options, `file://${origin}`, 'clone');
  return { clone: join(directory, 'clone'), commits };
}

describe('chooseBase', () => {
  it('returns no base in a clean clone of main', () => {
    expect(chooseBase(createClone().clone, undefined)).toBeUndefined();
  });

  it('uses the merge base with origin/main when the clone has new commits', () => {
    const { clone, commits } = createClone();
    commit(clone);
    commit(clone);

    expect(chooseBase(clone, undefined)).toEqual({ commit: commits[3], source: 'origin/main' });
  });

  it('uses the commit in CORRAL_CI_BASE when it is set', () => {
    const { clone, commits } = createClone();

    expect(chooseBase(clone, commits[1])).toEqual({ commit: commits[1], source: 'CORRAL_CI_BASE' });
  });

  it.each(['none', '', '0'.repeat(40), 'HEAD', '--all'])(
    'returns no base when CORRAL_CI_BASE is "%s"',
    (revision) => {
      expect(chooseBase(createClone().clone, revision)).toBeUndefined();
    },
  );

  it('returns no base if a shallow clone lacks the commit', () => {
    const { clone, commits } = createClone('--depth=2');

    expect(chooseBase(clone, commits[0])).toBeUndefined();
  });
});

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

  const output = execFileSync(join(root, 'node_modules/.bin/nx'), args, {
    cwd: root,
    env,
    encoding: 'utf8',
  });

  expect(output).toMatch(/0 passed, 0 failed, \d+ skipped/);
});

describe('the nx project graph', () => {
  let graph: Graph;

  beforeAll(() => {
    const nx = join(root, 'node_modules/.bin/nx');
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
        expect.arrayContaining([...packageNames(root)]),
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

    expect(new Set(cached)).toEqual(new Set(['lint', 'typecheck']));
  });

  it('assigns every test file to a project', () => {
    const roots = Object.values(graph.nodes).map(({ data }) => `${data.root}/`);
    const tests = git(root, 'ls-files', '*.test.ts').split('\n');

    expect(
      tests.filter((file) => !roots.some((projectRoot) => file.startsWith(projectRoot))),
    ).toEqual([]);
  });

  it('has a dependency for every import of one Corral package by another', () => {
    const alwaysAffected = new Set(['corral', 'tools']);
    const projects = Object.entries(graph.nodes).filter(([name]) => !alwaysAffected.has(name));
    const missing = projects.flatMap(([name, { data }]) => {
      const dependencies = transitiveDependencies(name);
      const files = git(
        root,
        'ls-files',
        `${data.root}/*.ts`,
        `${data.root}/*.tsx`,
        `${data.root}/*.js`,
      );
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

    expect(builtinPrograms.filter((program) => !dependencies.has(program.package))).toEqual([]);
  });

  it("has all of kv-raft's dependencies covered by the `store-program` input of nx.json", () => {
    const nxJson = readFileSync(join(root, 'nx.json'), 'utf8');
    const [, listedPackages = ''] =
      /"store-program": \[\s*"\{workspaceRoot\}\/packages\/\{(.*?)\}/.exec(nxJson) ?? [];
    // etcd-client and its dependencies need not be listed, because every project that uses this
    // input already depends on them.
    const coveredPackages = new Set([
      ...listedPackages.split(','),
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
    ['docs/runbooks.md', ['e2e'], ['packages/cli']],
    ['docs/store.md', ['tools'], ['e2e']],
  ])('reports which projects are affected by a change to %s', (file, affected, unaffected) => {
    const dirs = listProjectDirs(root, '--affected', `--files=${file}`);

    expect(dirs).toEqual(expect.arrayContaining(affected));
    expect(dirs.filter((dir) => unaffected.includes(dir))).toEqual([]);
  });
});
