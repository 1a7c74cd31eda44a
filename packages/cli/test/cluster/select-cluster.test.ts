// Which cluster a command selects by its name, by its state, and after its state directory was lost.
// No test boots a cluster. project-cluster.test.ts covers how a project is recognized.
import { once } from 'node:events';
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import type { ClusterPlan } from '@corral/cluster';
import { createPrivateSocketPath } from '@corral/kit';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { confirm } from '../../src/options/confirm.js';
import { selectForDeletion } from '../../src/options/select-for-deletion.js';
import {
  extractClusterName,
  findCandidates,
  isClusterNamed,
  openCluster,
  openRunningCluster,
  resolveClusterName,
  selectCluster,
  withClusterName,
} from '../../src/options/select-cluster.js';
import type { CommonOptions } from '../../src/options/output-format.js';
import { createContext, createTempHome } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

type Project = 'shop' | 'blog';
type FakeCluster = {
  /** `unknown` means that its Docker daemon does not respond. `lost` exists only in Docker. */
  readonly state?: 'running' | 'unknown' | 'lost';
  readonly project?: Project;
};
type Setup = { readonly cwd?: Project; readonly variable?: string };

const [running, stopped, lost] = [{ state: 'running' }, {}, { state: 'lost' }] as const;

async function createClusters(clusters: Readonly<Record<string, FakeCluster>>, setup: Setup = {}) {
  const root = realpathSync(createTempHome(onTestFinished));
  const home = join(root, 'home');
  for (const project of ['shop', 'blog']) {
    mkdirSync(join(root, project));
    writeFileSync(join(root, project, 'corral.yaml'), `name: ${project}`);
  }
  const lostPlans: ClusterPlan[] = [];
  for (const [name, { state, project }] of Object.entries(clusters)) {
    const dir = writeStoppedCluster(home, name, `node-of-${name}`);
    const origin = project && { clusterFile: join(root, project, 'corral.yaml') };
    const plan = { ...new Cluster(home, name).plan, ...origin };
    writeFileSync(join(dir, 'plan.json'), JSON.stringify(plan));
    if (state !== 'lost') continue;
    lostPlans.push(plan);
    rmSync(dir, { recursive: true });
  }
  const isRunning = vi.spyOn(Cluster.prototype, 'isRunning').mockImplementation(function (
    this: Cluster,
  ) {
    const { state } = clusters[this.name] ?? {};
    return state === 'unknown'
      ? Promise.reject(new Error('no response'))
      : Promise.resolve(state === 'running');
  });
  onTestFinished(() => isRunning.mockRestore());
  // On macOS, a path in the temporary directory is too long for a socket.
  const { path: socket } = createPrivateSocketPath();
  const docker = await startFakeDocker(socket, lostPlans);
  const questions: string[] = [];
  const { context, readOutput } = createContext({
    home,
    cwd: join(root, setup.cwd ?? '.'),
    environment: {
      DOCKER_HOST: `unix://${socket}`,
      ...(setup.variable === undefined ? {} : { CORRAL_NAME: setup.variable }),
    },
    ask: (question) => {
      questions.push(question);
      return Promise.resolve('yes');
    },
  });
  const select = async (argument?: string, options: CommonOptions = {}, announce?: 'ambiguous') =>
    (await selectCluster(argument, options, context, announce)).name;
  return { home, context, docker, questions, select, readStderr: () => readOutput().stderr };
}

/** Has a network and a node for each plan. */
async function startFakeDocker(socket: string, plans: readonly ClusterPlan[]) {
  const resources = plans.map((plan) => ({
    Labels: {
      'io.corral.cluster': plan.name,
      'io.corral.node': 'n1',
      'io.corral.plan': JSON.stringify(plan),
      'io.corral.node-plan': JSON.stringify(plan.nodes[0]),
    },
  }));
  const docker = { wasQueried: false };
  const server = createServer(({ url = '' }, response) => {
    docker.wasQueried = true;
    const info = { Version: '26.1.0', ApiVersion: '1.45', Os: 'linux', OSType: 'linux' };
    response.setHeader('content-type', 'application/json').setHeader('connection', 'close');
    response.end(JSON.stringify(/networks|containers/.test(url) ? resources : info));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(socket), 'listening');
  return docker;
}

describe('without a name', () => {
  it.each<[string, Record<string, FakeCluster>, string, string]>([
    ['one stopped cluster', { a: stopped }, 'a', 'the only one'],
    [
      'one running cluster',
      { a: stopped, b: running, default: stopped },
      'b',
      'the only one running',
    ],
    ['an unknown state', { a: { state: 'unknown' }, b: running }, 'b', 'the only one running'],
    [
      'two running',
      { a: running, b: running, default: stopped },
      'default',
      'one of 3; use -n to select another',
    ],
    [
      'none running',
      { a: stopped, default: stopped },
      'default',
      'one of 2; use -n to select another',
    ],
  ])('selects among %s, and says why', async (_title, clusters, name, reason) => {
    const { select, readStderr } = await createClusters(clusters);

    expect(await select()).toBe(name);
    expect(readStderr()).toBe(`cluster "${name}" (${reason})\n`);
  });

  it('does not guess among several running clusters', async () => {
    const { select } = await createClusters({ a: running, b: running });

    await expect(select()).rejects.toMatchObject({ code: 'E_UNKNOWN_CLUSTER' });
  });

  it('announces nothing with --quiet', async () => {
    const { select, readStderr } = await createClusters({ a: stopped, b: running });

    await select(undefined, { quiet: true });

    expect(readStderr()).toBe('');
  });

  it.each<[Record<string, FakeCluster>, string]>([
    [{ a: running }, ''],
    [{ a: running, b: stopped }, 'cluster "a" (the only one running)\n'],
  ])(
    'announces only a real choice for a command that passes stderr through: %j',
    async (clusters, expected) => {
      const { select, readStderr } = await createClusters(clusters);

      await select(undefined, {}, 'ambiguous');

      expect(readStderr()).toBe(expected);
    },
  );
});

describe('in a project', () => {
  const [ofShop, ofBlog] = [{ project: 'shop' }, { project: 'blog' }] as const;

  it.each<[string, Record<string, FakeCluster>]>([
    ['the only one running', { blog: { ...ofBlog, ...running }, plain: stopped }],
    ['named default', { default: ofBlog, plain: stopped }],
  ])("never falls back to another project's cluster that is %s", async (_title, clusters) => {
    const { select } = await createClusters(clusters, { cwd: 'shop' });

    await expect(select()).rejects.toThrow('no cluster was created from');
  });

  it('falls back to the only running cluster if that has no file', async () => {
    const { select } = await createClusters({ blog: ofBlog, plain: running }, { cwd: 'shop' });

    expect(await select()).toBe('plain');
  });

  it('prefers its own stopped cluster to a running one', async () => {
    const { select, context } = await createClusters(
      { shop: ofShop, plain: running },
      { cwd: 'shop' },
    );

    expect(await select()).toBe('shop');
    expect((await findCandidates(context)).names).toEqual(['shop']);
  });

  it.each<[string, CommonOptions, boolean]>([
    ['default', {}, true],
    ['default', { quiet: true }, false],
    ['plain', {}, false],
  ])('notes that hints omit the name %s with %j: %s', async (name, options, isNoted) => {
    const clusters = { shop: ofShop, plain: stopped, default: stopped };
    const { select, readStderr } = await createClusters(clusters, { cwd: 'shop' });

    await select(name, options);

    expect(readStderr().includes('add -n default')).toBe(isNoted);
  });

  it('says what the command would do to a cluster without a file', async () => {
    const { context, questions } = await createClusters({ plain: stopped }, { cwd: 'shop' });

    await selectForDeletion({ action: 'Remove it' }, undefined, {}, context);

    expect(questions).toEqual([expect.stringContaining('Remove it?')]);
  });
});

it.each([
  ['without a terminal', {}, { ask: undefined }],
  ['with --yes', { yes: true }, {}],
  ['with --no-input', { input: false }, {}],
])('skips a confirmation %s', async (_title, flags, overrides) => {
  const { context, questions } = await createClusters({});
  const prompt = { name: 'a', question: 'Continue?', remedy: 'corral ls' } as const;

  await confirm(prompt, flags, { ...context, ...overrides });

  expect(questions).toEqual([]);
});

describe('a name', () => {
  it.each<[string | undefined, CommonOptions, string | undefined, string, boolean]>([
    ['a', {}, 'c', 'a', true],
    ['a', {}, undefined, 'a', true],
    ['a', { name: 'a' }, undefined, 'a', true],
    [undefined, { name: 'b' }, 'c', 'b', true],
    [undefined, { name: 'b' }, undefined, 'b', true],
    [undefined, {}, 'c', 'c', true],
    [undefined, {}, '', 'default', false],
    [undefined, {}, undefined, 'default', false],
  ])(
    'from the argument %s, %j and CORRAL_NAME=%s is %s',
    async (argument, options, variable, name, isNamed) => {
      const clusters = { a: stopped, b: stopped, c: stopped, default: stopped };
      const { select, context } = await createClusters(
        clusters,
        variable === undefined ? {} : { variable },
      );

      expect(await select(argument, options)).toBe(name);
      expect(resolveClusterName(argument, options, context)).toBe(name);
      expect(isClusterNamed(argument, options, context)).toBe(isNamed);
    },
  );

  it('must not differ between the argument and --name', () => {
    expect(() => withClusterName('a', { name: 'b' })).toThrow('two clusters were named');
    expect(withClusterName('a', {})).toStrictEqual({ name: 'a' });
    expect(withClusterName(undefined, {})).toStrictEqual({});
  });

  it('in CORRAL_NAME that matches no cluster does not select the only one', async () => {
    const { select } = await createClusters({ a: running }, { variable: 'gone' });

    await expect(select()).rejects.toThrow('CORRAL_NAME is set to "gone"');
  });

  it.each<[string[], CommonOptions, string[], CommonOptions]>([
    [['w1', 'staging'], {}, ['w1'], { name: 'staging' }],
    [['w1'], {}, ['w1'], {}],
    [['staging'], { name: 'node' }, ['staging'], { name: 'node' }],
    // This cluster's name abbreviates the names of the nodes.
    [['node'], {}, ['node'], {}],
    [['corrupt'], {}, [], { name: 'corrupt' }],
  ])('is found among the nodes %j with %j', async (args, options, rest, expectedOptions) => {
    const { home, context } = await createClusters({
      staging: stopped,
      node: stopped,
      corrupt: stopped,
    });
    writeFileSync(join(home, 'clusters/corrupt/maker'), '1\n');
    writeFileSync(join(home, 'clusters/corrupt/plan.json'), '{');

    expect(extractClusterName(args, options, context)).toStrictEqual({
      rest,
      options: expectedOptions,
    });
  });
});

it('takes an argument for a node if any node of any cluster has that name', async () => {
  const { home, context } = await createClusters({ w1: stopped, shop: stopped });
  const { plan } = new Cluster(home, 'shop');
  const nodes = ['n1', 'w1'].map((name) => ({ ...plan.nodes[0], name }));
  writeFileSync(join(home, 'clusters/shop/plan.json'), JSON.stringify({ ...plan, nodes }));

  expect(extractClusterName(['w1'], {}, context)).toStrictEqual({ rest: ['w1'], options: {} });
});

describe('a cluster whose state directory was lost', () => {
  it.each<[string, Record<string, FakeCluster>, Setup, string?]>([
    ['its name', { a: lost, b: stopped }, {}, 'a'],
    ['CORRAL_NAME', { a: lost }, { variable: 'a' }],
    ['CORRAL_NAME, beside another cluster', { a: lost, b: stopped }, { variable: 'a' }],
    ['being the only one', { a: lost }, {}],
    ['its project', { a: { ...lost, project: 'shop' }, b: running }, { cwd: 'shop' }],
  ])('is selected by %s', async (_title, clusters, setup, argument) => {
    const { select } = await createClusters(clusters, setup);

    expect(await select(argument)).toBe('a');
  });

  it.each<[Setup, string?]>([[{}, 'a'], [{ variable: 'a' }], [{}], [{ cwd: 'shop' }]])(
    'is not searched for in Docker if a known cluster fits %j',
    async (setup, argument) => {
      const { select, docker } = await createClusters({ a: { project: 'shop' } }, setup);

      await select(argument);

      expect(docker.wasQueried).toBe(false);
    },
  );
});

describe('opening a cluster', () => {
  it.each([
    [false, 'warning: its faults were healed\n'],
    [true, ''],
  ])('replaces an outdated daemon, except in a dry run: %s', async (dryRun, expected) => {
    const { context, readStderr } = await createClusters({ a: running });
    const replace = vi
      .spyOn(Cluster.prototype, 'replaceOutdatedDaemon')
      .mockImplementation((onProgress) => {
        onProgress?.({ kind: 'warning', text: 'its faults were healed' });
        return Promise.resolve();
      });
    onTestFinished(() => replace.mockRestore());

    const hasCleanup: boolean[] = [];
    const onLeave = (notice: unknown): void => void hasCleanup.push(notice !== undefined);

    await openCluster('a', { dryRun }, { ...context, onLeave });

    expect(hasCleanup).toEqual(dryRun ? [] : [true, false]);
    expect(readStderr()).toBe(expected);
  });

  it('fails if the command needs it to run, but it is stopped', async () => {
    const { context } = await createClusters({ a: running, b: stopped });

    expect((await openRunningCluster({ name: 'a' }, context)).name).toBe('a');
    await expect(openRunningCluster({ name: 'b' }, context)).rejects.toThrow('"b" is stopped');
  });
});
