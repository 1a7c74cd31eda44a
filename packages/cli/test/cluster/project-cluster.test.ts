// Which cluster a command selects in a project. No test boots a cluster.
import {
  cpSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster, withProjectIdentity } from '@corral/cluster';
import { describe, expect, it, onTestFinished } from 'vitest';
import { selectUpTarget } from '../../src/commands/up/select-file.js';
import { createContext, createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

type Layout = {
  readonly files?: Readonly<Record<string, string>>;
  /** The file of each cluster, or an empty string if it has none. */
  readonly clusters?: Readonly<Record<string, string>>;
  /** The directory in which all clusters were booted. */
  readonly bootDir?: string;
  readonly cwd?: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly isFromOlderRelease?: boolean;
};

const [shop, blog] = ['shop/corral.yaml', 'blog/corral.yaml'] as const;
const [web, api] = ['web/compose.yaml', 'api/docker-compose.yml'] as const;
const foreignText = 'deps: []\nbuild: x';
const afterEnv = (name: string) => ({ CORRAL_NAME: name, CORRAL_ENV_NAME: name });
/** `--recreate` checks whether the host can run the cluster, and these clusters have process nodes. */
const recreatesOffLinux = (line: string) =>
  line.includes('--recreate') && process.platform !== 'linux';

function createProjects({
  files,
  clusters = { shop, blog, default: '' },
  cwd = 'shop',
  ...layout
}: Layout = {}) {
  const root = realpathSync(createTempHome(onTestFinished));
  const at = (path: string): string => join(root, path);
  const home = at('home');
  const allFiles = { [shop]: 'name: shop', [blog]: 'name: blog', 'shop/src/a': '', ...files };
  for (const [path, text] of Object.entries(allFiles)) {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text);
  }
  symlinkSync('../shop/src', at('blog/link'));
  for (const [name, file] of Object.entries(clusters)) {
    const dir = writeStoppedCluster(home, name, `${name}-node`);
    const plan = {
      ...new Cluster(home, name).plan,
      ...(/(compose|stack)\.ya?ml$/.test(file)
        ? { compose: { files: [at(file)], layout: 3 as const, warnings: [] } }
        : file && { clusterFile: at(file) }),
      bootDir: layout.bootDir && at(layout.bootDir),
    };
    writeFileSync(
      join(dir, 'plan.json'),
      JSON.stringify(layout.isFromOlderRelease ? plan : withProjectIdentity(plan)),
    );
    if (name === 'temporary') writeFileSync(join(dir, 'owner.json'), '{}');
  }
  const environment = { DOCKER_HOST: `unix://${root}/no-docker.sock`, ...layout.environment };
  const options = { home, cwd: at(cwd), environment };
  const corral = (...args: string[]) => runInProcess(args, options);
  /** Returns the selected cluster's name, or the error's ID. */
  const select = async (...args: string[]) => {
    const result = JSON.parse((await corral(...args, '-o', 'json')).stdout) as Record<
      string,
      string
    >;
    return result['name'] ?? result['id'];
  };
  return { at, home, options, corral, select };
}

describe.each(['stop', 'down'])('%s', (command) => {
  const several = { shop, old: shop, default: shop };

  it.each<[string, string, Layout]>([
    ['beside the file', 'shop', {}],
    ['below the file', 'shop', { cwd: 'shop/src' }],
    ['in a submodule', 'shop', { cwd: 'shop/src', files: { 'shop/src/.git': '' } }],
    ['through a symlink', 'shop', { cwd: 'blog/link' }],
    ['with a broken file', 'shop', { files: { [shop]: '{{' } }],
    ['with an edited name', 'shop', { files: { [shop]: 'name: blog' } }],
    ["with an older release's plan", 'shop', { isFromOlderRelease: true }],
    ['with CORRAL_NAME', 'blog', { environment: { CORRAL_NAME: 'blog' } }],
    [
      "beside another tool's file",
      'shop',
      { cwd: 'shop/src', files: { 'shop/src/corral.yaml': foreignText } },
    ],
    [
      'beside a corral.yml',
      'a',
      { cwd: 'a', files: { 'a/corral.yml': '' }, clusters: { shop, a: 'a/corral.yml' } },
    ],
    ['among several', 'shop', { clusters: several }],
    ['among several, without a name', 'default', { clusters: several, files: { [shop]: '' } }],
    [
      'among several, with a typo',
      'old',
      { clusters: several, files: { [shop]: 'name: old\nwokers: 1' } },
    ],
    [
      'among several with other names',
      'E_USAGE',
      { clusters: several, files: { [shop]: 'name: blog' } },
    ],
    ['with only a temporary cluster', 'E_UNKNOWN_CLUSTER', { clusters: { temporary: shop, blog } }],
    ["with only another project's cluster", 'E_UNKNOWN_CLUSTER', { clusters: { blog } }],
    [
      'with a file of unknown keys',
      'E_UNKNOWN_CLUSTER',
      { clusters: { blog }, files: { [shop]: 'nodes: 3' } },
    ],
    ['in a second checkout', 'E_UNKNOWN_CLUSTER', { clusters: { shop: blog } }],
    [
      'in a nested project',
      'E_UNKNOWN_CLUSTER',
      { cwd: 'shop/src', files: { 'shop/src/corral.yaml': '{{' }, clusters: { shop } },
    ],
    ['with only a cluster without a file', 'plain', { clusters: { plain: '' }, bootDir: 'shop' }],
    ['in the directory of its boot', 'blog', { cwd: '.', clusters: { blog }, bootDir: '.' }],
    [
      'in its Compose project',
      'web',
      { cwd: 'web', files: { [web]: '' }, clusters: { web, default: api } },
    ],
    [
      'beside a Compose file with another name',
      'web',
      { cwd: 'shop/src', clusters: { web: 'shop/src/stack.yml', default: api } },
    ],
    [
      'in another Compose project',
      'E_UNKNOWN_CLUSTER',
      { cwd: 'web', files: { [web]: '' }, clusters: { api } },
    ],
    ["with only a Compose project's cluster", 'E_UNKNOWN_CLUSTER', { clusters: { api } }],
  ])('%s results in %s', async (_title, expected, layout) => {
    expect(await createProjects(layout).select(command)).toBe(expected);
  });
});

it.each(['shop', '.'])(
  'says only in a project that hints omit the name "default": %s',
  async (cwd) => {
    const { stderr } = await createProjects({ cwd }).corral('status', 'default');

    expect(stderr.includes('add -n default')).toBe(cwd === 'shop');
  },
);

it("names the project of a cluster that has the name in this project's file", async () => {
  const { at, corral } = createProjects({ clusters: { shop: blog } });

  const { stderr } = await corral('stop');

  expect(stderr).toContain(`; "shop" was created from ${at(blog)}`);
  expect(stderr).toMatch(/fix +corral up OTHER-NAME --config corral.yaml /);
});

it("suggests a plain up if the name in the project's file is free", async () => {
  const { stderr } = await createProjects({ clusters: { blog } }).corral('stop');

  expect(stderr).toMatch(/fix +corral up\n/);
});

it('does not blame another project for a temporary cluster from its own file', async () => {
  const { corral } = createProjects({
    files: { [shop]: 'name: temporary' },
    clusters: { temporary: shop },
  });

  expect((await corral('stop')).stderr).not.toContain('"temporary" was created from');
});

it('removes no other cluster when down --if-exists is repeated', async () => {
  const { home, select } = createProjects();
  await select('down', '--if-exists');

  expect(await select('down', '--if-exists')).toBe('shop');
  expect(Cluster.list(home)).toEqual(['blog', 'default']);
});

it("completes only the nodes of the project's cluster", async () => {
  const { stdout } = await createProjects().corral('__complete', 'corral node stop ');

  expect(stdout.match(/\w+-node/g)).toEqual(['shop-node']);
});

it.each<[string, string, string, boolean]>([
  ['down', '', 'n', true],
  ['reset', '', 'n', true],
  ['down', '', 'y', false],
  ['down --yes', '', 'n', false],
  ['down default', '', 'n', false],
  ['down', shop, 'n', false],
])(
  '%s of a cluster from %j, with the reply %s, is declined: %s',
  async (line, file, reply, isDeclined) => {
    const { home, options } = createProjects({ clusters: { default: file }, bootDir: '.' });

    const { stderr } = await runInProcess(line.split(' '), {
      ...options,
      ask: () => Promise.resolve(reply),
    });

    expect(stderr.includes('not confirmed')).toBe(isDeclined);
    expect(Cluster.list(home)).toEqual(isDeclined ? ['default'] : []);
  },
);

describe.each([
  'down',
  'down --yes',
  'reset --yes',
  'node rm default-node',
  'up --recreate --yes',
  'fault power-loss default-node',
  'fault corrupt default-node',
  'fault disk default-node --error',
  'check run',
])('%s', (line) => {
  const files = { [web]: '', [api]: '', 'shop/src/nested/corral.yaml': '' };
  const foreign = /belongs to the project in|found \S+, but/;

  it.each<[string, Layout, RegExp]>([
    ['among several', { cwd: '.', clusters: { default: '', b: '' } }, /there are several clusters/],
    ['a Compose cluster outside its project', { cwd: '.', clusters: { default: api } }, foreign],
    ["a file's cluster outside its project", { cwd: '.', clusters: { default: blog } }, foreign],
    [
      'a cluster that was booted in another project',
      { cwd: 'web', clusters: { default: '' }, bootDir: 'api' },
      foreign,
    ],
    [
      'a cluster that was booted in a nested project',
      { cwd: 'shop/src', clusters: { default: '' }, bootDir: 'shop/src/nested' },
      foreign,
    ],
    [
      "another project's cluster from corral env",
      { cwd: 'web', clusters: { default: api }, environment: afterEnv('default') },
      foreign,
    ],
  ])('does not guess %s', async (_title, layout, pattern) => {
    const { home, options } = createProjects({ files, ...layout });

    const { code, stderr } = await runInProcess(line.split(' '), {
      ...options,
      ask: () => Promise.resolve('y'),
    });

    expect(code).not.toBe(0);
    expect(stderr).toMatch(pattern);
    expect(Cluster.list(home)).toContain('default');
  });
});

it.each<[string, Layout['clusters'], string]>([
  ['the first cluster', {}, 'default'],
  ["another project's default", { default: api }, 'web'],
  ['its own cluster', { default: api, mine: web }, 'mine'],
])('up --compose without a name, beside %s, selects its own', async (_title, clusters, name) => {
  const { options } = createProjects({
    cwd: 'web',
    files: { [web]: '' },
    clusters: { ...clusters },
  });
  const flags = { compose: ['compose.yaml'], recreate: true };

  const target = await selectUpTarget(undefined, flags, createContext(options).context);

  expect(target.name).toBe(name);
});

it('says so if it cannot measure what down would remove', async () => {
  const { home, corral } = createProjects({ clusters: { shop } });
  const engine = `unix://${home}/no-docker.sock`;
  const plan = { ...new Cluster(home, 'shop').plan, runtime: 'docker', engine };
  writeFileSync(join(home, 'clusters/shop/plan.json'), JSON.stringify(plan));

  expect((await corral('down', '--dry-run')).stdout).toContain('data of unknown size');
});

describe('in a project without a cluster', () => {
  const clusters = { plain: '' };

  describe.each([
    ['down', 'corral down plain  #'],
    ['down --dry-run', 'corral down plain --dry-run  #'],
    ['reset', 'corral reset -n plain  #'],
  ])('%s without a terminal', (line, remedy) => {
    it.each<[string, Layout]>([
      ['above the project', { bootDir: '.' }],
      ['in a directory with a longer name', { bootDir: 'shop2' }],
      ['by an older release', {}],
    ])('spares a cluster that was booted %s', async (_title, layout) => {
      const { at, home, corral } = createProjects({ clusters, ...layout });

      const { code, stderr } = await corral(...line.split(' '));

      expect(code).toBe(3);
      expect(stderr).toContain(remedy);
      expect(stderr).toContain(layout.bootDir ? `in ${at(layout.bootDir)}\n` : 'unknown where');
      expect(Cluster.list(home)).toEqual(['plain']);
    });
  });

  it.each<[string, Layout, ...string[]]>([
    ['that was booted in a subdirectory', { bootDir: 'shop/src' }],
    ['that was booted in a deleted subdirectory', { bootDir: 'shop/gone' }],
    ['through a symlink', { bootDir: 'shop', cwd: 'blog/link' }],
    ['with --yes', {}, '--yes'],
    ['with --name', {}, '--name=plain'],
  ])('down removes a cluster %s', async (_title, layout, ...args) => {
    expect(await createProjects({ clusters, ...layout }).select('down', ...args)).toBe('plain');
  });

  it('down --if-exists succeeds, and names the cluster that it spares', async () => {
    const { code, stdout, stderr } = await createProjects({ clusters }).corral(
      'down',
      '--if-exists',
    );

    expect([code, stdout]).toEqual([0, 'nothing to remove\n']);
    expect(stderr).toContain('to remove it: corral down plain');
  });

  it.each([
    ['--no-input', 3],
    ['--dry-run', 0],
  ])('down %s does not prompt on a terminal, and exits with %i', async (flag, code) => {
    const options = { ...createProjects({ clusters }).options, ask: () => Promise.resolve('n') };

    expect(await runInProcess(['down', flag], options)).toMatchObject({ code });
  });
});

describe('after corral env in another project', () => {
  const environment = afterEnv('blog');
  const conflict =
    'corral env pointed this shell at the cluster "blog", but this project has "shop"';

  it.each([
    ['down', 'shop'],
    ['down --yes --if-exists', 'shop/src'],
    ['down --dry-run', 'blog/link'],
    ['reset', 'shop'],
    ['up --recreate --dry-run', 'shop/src'],
    ['stop', 'shop'],
    ['etcdctl del --prefix /', 'shop'],
  ])('%s refuses in %s', async (line, cwd) => {
    const { home, corral } = createProjects({ environment, cwd });

    const { code, stderr } = await corral(...line.split(' '));

    expect(code).toBe(1);
    expect(stderr).toContain(`${conflict}, so nothing was changed`);
    expect(Cluster.list(home)).toEqual(['blog', 'default', 'shop']);
  });

  it.each([
    ['blog', ['corral down shop', 'corral down blog']],
    ['gone', ['corral down shop']],
  ])('down suggests only existing clusters if the shell has %s', async (name, commands) => {
    const { stderr } = await createProjects({ environment: afterEnv(name) }).corral('down');

    expect(stderr.match(/corral down \w+/g)).toEqual(commands);
  });

  it.for(['up --dry-run', 'up --recreate --dry-run', 'stop blog', 'up blog --dry-run'])(
    '%s succeeds, because the file or the command names the cluster',
    async (line, { skip }) => {
      skip(recreatesOffLinux(line), 'process nodes need Linux');
      const { code, stderr } = await createProjects({ environment }).corral(...line.split(' '));

      expect(code, stderr).toBe(0);
    },
  );

  it.each<[string, string, Layout, ...string[]]>([
    ['with a name', 'blog', {}, 'blog'],
    ['back in the first project', 'blog', { cwd: 'blog' }],
    ['outside a project', 'blog', { cwd: '.' }],
    ['if the project has both clusters', 'blog', { clusters: { shop, blog: shop } }],
    [
      'if the user sets another name',
      'default',
      { environment: { ...environment, CORRAL_NAME: 'default' } },
    ],
    ['if the user unsets the name', 'shop', { environment: { CORRAL_ENV_NAME: 'blog' } }],
    ['if the user empties both variables', 'shop', { environment: afterEnv('') }],
  ])('down %s removes %s', async (_title, expected, layout, ...args) => {
    expect(await createProjects({ environment, ...layout }).select('down', ...args)).toBe(expected);
  });

  it.each(['down --yes', 'reset --yes'])(
    '%s refuses in a project without a cluster',
    async (line) => {
      const { home, options } = createProjects({
        environment,
        clusters: { blog },
        bootDir: 'blog',
      });

      const { stderr } = await runInProcess(line.split(' '), {
        ...options,
        ask: () => Promise.resolve('y'),
      });

      expect(stderr).toContain('"blog" belongs to the project in');
      expect(Cluster.list(home)).toEqual(['blog']);
    },
  );

  it.each([
    ['shop/src', true],
    ['blog', false],
  ])(
    "counts a cluster without a file that was booted in %s as the project's: %s",
    async (bootDir, counts) => {
      const { corral } = createProjects({ environment, clusters: { blog, shop: '' }, bootDir });

      expect((await corral('stop')).stderr.includes(conflict)).toBe(counts);
    },
  );

  it.for<[string, string, boolean]>([
    ['up', 'blog', true],
    ['up --config corral.yaml --recreate', 'blog', true],
    ['up --config corral.yaml --recreate', 'shop', false],
    ['up --config corral.yaml', 'shop', false],
  ])(
    '%s with a nameless file, for a cluster that was booted in %s, refuses: %s',
    async ([line, bootDir, refuses], { skip }) => {
      skip(!refuses && recreatesOffLinux(line), 'process nodes need Linux');
      const { corral } = createProjects({
        environment,
        clusters: { blog },
        bootDir,
        files: { [shop]: '' },
      });

      const { code, stderr } = await corral(...line.split(' '), '--dry-run');

      expect(code, stderr).toBe(refuses ? 4 : 0);
      expect(stderr.includes('corral env --unset')).toBe(refuses);
      expect(stderr).not.toContain('corral down');
    },
  );

  it('up --recreate refuses below a file without a cluster', async () => {
    const { select } = createProjects({ environment, cwd: 'shop/src', clusters: { blog } });

    expect(await select('up', '--recreate', '--dry-run')).toBe('E_CONFIG');
  });
});

describe('up', () => {
  it.each<[string, Layout, RegExp]>([
    ['a file further up', { cwd: 'shop/src' }, /warning: .*cd \S+shop && corral up\n/s],
    [
      'a corral.yml',
      { cwd: 'a', files: { 'a/corral.yml': '' } },
      /warning: .*--config corral.yml/s,
    ],
    [
      'a file above the repository',
      { cwd: 'shop/src', files: { 'shop/src/.git': '' } },
      /warning: ignoring/,
    ],
    [
      'a file that CORRAL_NAME overrides',
      { cwd: 'shop/src', environment: { CORRAL_NAME: 'a' } },
      /warning: ignoring/,
    ],
    ['the cluster with the previous name', { clusters: { old: shop } }, /"old" was also created/],
  ])('points out %s', async (_title, layout, pattern) => {
    const { corral } = createProjects({ clusters: {}, ...layout });

    expect((await corral('up', '--dry-run')).stderr).toMatch(pattern);
  });

  it.each<[string, string, Layout, ...string[]]>([
    ['below the file', 'shop', { cwd: 'shop/src' }],
    ['below the file, with --recreate', 'E_CONFIG', { cwd: 'shop/src' }, '--recreate'],
    [
      "below the file, if default is another project's",
      'E_CONFIG',
      { cwd: 'shop/src', clusters: { default: blog } },
    ],
    [
      'in a second checkout with its own cluster',
      'second',
      { clusters: { shop: blog, second: shop } },
    ],
    [
      'with --config and a file without a name',
      'default',
      { files: { [shop]: '' } },
      '--config=corral.yaml',
    ],
    [
      'below a file without a cluster, with --recreate',
      'E_CONFIG',
      { cwd: 'shop/src', clusters: { default: '' } },
      '--recreate',
    ],
  ])('%s results in %s', async (_title, expected, layout, ...args) => {
    expect(await createProjects(layout).select('up', '--dry-run', ...args)).toBe(expected);
  });

  it("refuses if --config reaches another checkout's cluster", async () => {
    const { corral } = createProjects({ clusters: { shop: blog } });

    const { stderr } = await corral('up', '--config', 'corral.yaml', '--recreate', '--dry-run');

    expect(stderr).toContain('so corral.yaml does not change it');
  });
});

describe('a project at a new path', () => {
  const layout = { cwd: 'new', clusters: { shop, blog } };
  const moveCommand = 'corral stop shop && corral up shop --config corral.yaml';

  it('keeps its cluster after a rename', async () => {
    const { at, select } = createProjects(layout);
    renameSync(at('shop'), at('new'));

    expect(await select('stop')).toBe('shop');
  });

  it('is not told to start its cluster with the old paths', async () => {
    const { at, corral } = createProjects(layout);
    renameSync(at('shop'), at('new'));

    const { stderr } = await corral('up', '--workers', '1');

    expect(stderr).toMatch(/fix +use the previous options/);
    expect(stderr).not.toContain('corral start');
  });

  it('is pointed out when its cluster is selected', async () => {
    const { at, options, corral } = createProjects(layout);
    const { stderr } = await runInProcess(['stop'], { ...options, cwd: at('shop') });
    renameSync(at('shop'), at('new'));

    expect(stderr).toContain('cluster "shop" (from corral.yaml)\n');
    expect((await corral('stop')).stderr).toContain(
      'which has moved; to update its paths: corral up',
    );
  });

  it('does not lose its cluster to a new checkout at the old path, or to another file', async () => {
    const { at, corral, select } = createProjects({ ...layout, cwd: 'shop' });
    renameSync(at('shop'), at('new'));
    const { stdout } = await corral('up', 'shop', '--config', at(blog), '--dry-run');
    cpSync(at('new'), at('shop'), { recursive: true });

    expect(stdout).toBe('would start "shop" with its 1 node\n');
    expect(await select('down')).toBe('E_UNKNOWN_CLUSTER');
  });

  it.each(['up', 'stop'])(
    "is told by %s how to move an older release's cluster",
    async (command) => {
      const { at, corral } = createProjects({ ...layout, isFromOlderRelease: true });
      renameSync(at('shop'), at('new'));

      expect((await corral(command)).stderr).toContain(moveCommand);
    },
  );

  it.each(['shop', shop, 'shop/src'])(
    'is no rename if it is a copy, and %s is deleted',
    async (deleted) => {
      const { at, corral } = createProjects(layout);
      cpSync(at('shop'), at('new'), { recursive: true });
      rmSync(at(deleted), { recursive: true });

      const { stderr } = await corral('up');

      expect(stderr).toContain('does not change it');
      expect(stderr.includes(moveCommand)).toBe(deleted === 'shop');
    },
  );
});
