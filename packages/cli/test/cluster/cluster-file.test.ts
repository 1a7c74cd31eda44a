// How `corral up` reads a cluster file. No test boots a cluster.
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

function createProject(text: string) {
  const home = realpathSync(createTempHome(onTestFinished));
  const cwd = join(home, 'project');
  const path = join(cwd, 'corral.yaml');
  mkdirSync(join(cwd, 'app'), { recursive: true });
  writeFileSync(path, text);
  writeFileSync(join(home, 'project.yaml'), '#cloud-config\nhostname: outside\n');
  symlinkSync('../project.yaml', join(cwd, 'link'));
  const environment = { DOCKER_HOST: `unix://${home}/no-docker.sock` };
  const corral = (...args: string[]) => runInProcess(args, { home, cwd, environment });
  const up = (...args: string[]) => corral('up', '--dry-run', ...args);
  return { home, path, up };
}

function createStoppedCluster(home: string, clusterFile: string | undefined): void {
  const cloudConfig = { file: 'own.yaml', text: '#cloud-config\n' };
  const node = { name: 'n1', hostname: 'n1', role: 'central', number: 1, address: '127.7.0.1' };
  const nodes = [{ ...node, cloudConfig, environment: {}, store: {} }];
  const plan = { schema: 1, name: 'default', runtime: 'process', number: 7, size: 1, nodes };
  mkdirSync(join(home, 'clusters/default'), { recursive: true });
  writeFileSync(join(home, 'clusters/default/plan.json'), JSON.stringify({ ...plan, clusterFile }));
}

describe('a dry run', () => {
  it.each(['boot', 'start'])('lists the ports of a cluster that it would %s', async (would) => {
    const { up, home, path } = createProject('name: default\npublish: [n1=8000]');
    if (would === 'start') createStoppedCluster(home, path);

    expect((await up()).stdout).toContain('a free port on localhost forwards to port 8000 on n1');
    expect(JSON.parse((await up('-o', 'json')).stdout)).toMatchObject({
      would,
      mounts: [],
      disks: [],
      images: [],
      ports: [],
      publish: [{ target: 'n1', port: 8000 }],
    });
  });
});

describe('a corral.yaml in the current directory', () => {
  it('is announced, and overridden by flags', async () => {
    const { up } = createProject('name: app\ncentral: 1\nworkers: 4\nset: { max-txn-ops: x }');

    const { stdout, stderr } = await up('--workers', '3', '--set', 'max-txn-ops=5');

    expect(stderr).toContain('using corral.yaml');
    expect(stdout).toBe('would boot "app" with 1 central node and 3 workers\n');
  });

  it('is not used for a named cluster', async () => {
    expect((await createProject('workers: 4').up('other')).stdout).toContain('2 workers');
  });

  it.each(['name: x\nversion: 1', '- a\n- b', 'deps: {{ x }\nbuild: y\nworkers: 9'])(
    "is ignored with a warning if it is another tool's: %j",
    async (text) => {
      const { stdout, stderr } = await createProject(text).up();

      expect(stderr).toContain('warning: ignoring corral.yaml');
      expect(stdout).toContain('"default" with 3 central nodes and 2 workers');
    },
  );

  it.each([
    'mount: [./app:/opt/app:rw]',
    'mount: [../project.yaml:/opt/app]',
    'mount: [link:/opt/app]',
    'mount: [~/:/opt/app]',
    'cloud-config: { w1: link }',
    'set: { fleet.fence_file: fence }',
  ])('must be named to have %s', async (text) => {
    const { up } = createProject(text);
    const rejection = /corral\.yaml:1:\d+ .*only a file that is named/;

    expect((await up()).stderr).toMatch(rejection);
    expect((await up('--config', 'corral.yaml')).stderr).not.toMatch(rejection);
  });

  it.each([undefined, '/other/corral.yaml'])(
    'does not replace a cluster from %s',
    async (origin) => {
      const { home, up } = createProject('central: 1');
      createStoppedCluster(home, origin);

      expect((await up('--recreate')).stderr).toContain('corral.yaml does not change it');
    },
  );

  it('is part of the command that recreates its cluster', async () => {
    const { home, path, up } = createProject('mount: [app:/opt/app]');
    createStoppedCluster(home, path);

    const command = /corral up default --recreate.*/.exec((await up()).stderr)?.[0];

    expect(command).toContain(`--config ${path}`);
    expect(command).not.toContain('--mount');
  });
});

it.each(['discovery-endpoints', 'proxy.initial-cluster', 'fleet.etcd_servers', 'discovery.etcd'])(
  'rejects the setting %s even in a named file, because it selects another etcd',
  async (name) => {
    const { up } = createProject(`store: etcd\nset: { ${name}: x }`);

    expect((await up('--config', 'corral.yaml')).stderr).toMatch(
      /:2:8 .*(for each member|depends on)/,
    );
  },
);

describe('an error in a cluster file', () => {
  it('is reported as an error of the flag that repeats the value', async () => {
    expect((await createProject('central: 0').up('--central', '0')).stderr).toContain(
      '(8)  --central 0: must',
    );
  });

  it.each([
    ['wokers: 3', '1:1  unknown key "wokers"; did you mean workers?'],
    ['workers:3', '1:1  expected keys with values'],
    ['workers: many', '1:10  workers: expected a whole number'],
    ['workers: 1\nworkers: 2', '2:1  invalid YAML'],
    ['workers: 1\n---\nworkers: 2', '2:1  a cluster file has only one'],
    ['central: 0', '1:10  central 0: must be between'],
    ['port: [0]', '1:8  port 0: must be between'],
    ['store: etcd\nfailover: quick', '2:11  failover quick: only works with'],
    ['name: ../x', '1:7  "../x" is not a valid cluster name'],
    [
      'runtime: doker',
      '1:10  runtime: "doker" is not one of auto, process, docker; did you mean docker?',
    ],
    ['recreate: true', '1:1  "recreate" is not allowed'],
    ['outside-etcd: keep', '1:1  "outside-etcd" is not allowed'],
    ['cloud-config: a.yaml', '1:15  cloud-config: expected names with values'],
    ['set:\n  max-txn-op: 1', '2:3  set max-txn-op=1: etcd has no such setting; did you mean'],
    ['set: { force-new-cluster: true }', '1:8  set force-new-cluster=true: '],
    ['workers:\u00A03', '1:9  YAML does not accept a no-break space'],
    ['publish:\n  - 80\n  - w7=80', '3:5  publish w7=80: "default" has no node w7'],
  ])('has a position: %j', async (text, message) => {
    expect((await createProject(text).up()).stderr).toContain(`corral.yaml:${message}`);
  });
});
