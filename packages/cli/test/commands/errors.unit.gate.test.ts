// Tests error messages and exit codes. None of these commands creates a cluster.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const run = (...args: readonly string[]): ReturnType<typeof runInProcess> =>
  runInProcess(args, { home: createTempHome(onTestFinished) });

describe('command line parsing', () => {
  it.each([
    [['upp'], /unknown command 'upp'\. Did you mean up\?\n/],
    [['stat'], /unknown command 'stat'\. Did you mean status\?\n/],
    [['lint', 'a.yaml'], /Did you mean cloud-config check\?\n/],
    [['validate', 'a.yaml'], /Did you mean: corral cloud-config check a\.yaml\n/],
    [['check', 'a.yaml', 'b'], /Did you mean: corral cloud-config check a\.yaml b\n/],
    [['fault', 'heel'], /unknown command 'heel'\. Did you mean heal\?\n/],
    [['wholly-other'], /unknown command 'wholly-other'\n/],
    [['up', '--centrall', '3'], /unknown option '--centrall'\. Did you mean --central\?\n/],
    [['node', 'add', '--tmeout', '3s'], /unknown option '--tmeout'\. Did you mean --timeout\?\n/],
    [['up', '--central', 'three'], /E_USAGE \(2\) {2}--central three: expected a whole number/],
    [['up', '--runtime', 'vm'], /--runtime vm: expected one of: auto, process, docker/],
    [
      ['up', '--cloud-config', 'x.yaml'],
      /--cloud-config x.yaml: expected central=FILE or worker=FILE/,
    ],
    [['node', 'add', '--cloud-config', 'n4=a'], /omit "n4=", and pass --role central/],
    [['node', 'add', '--cloud-config=a', '--cloud-config=b'], /b: a node has only one file/],
    [['ls', '-o', 'xml'], /-o xml: expected one of: table, wide, name, json, yaml\n/],
  ])('rejects %j with exit code 2', async (args, message) => {
    const { code, stderr, stdout } = await run(...args);

    expect(stderr).toMatch(message);
    expect(code).toBe(2);
    expect(stdout).toBe('');
  });

  it.each([
    ['get hello', 'corral etcdctl get hello'],
    ['-n a get hello', 'corral etcdctl -n a get hello'],
    ['--name a get hello', 'corral etcdctl --name a get hello'],
    ['get hello -n a', 'corral etcdctl -n a get hello'],
    ['-o table rm n1', 'corral node rm n1 -o table'],
    ['put hello world!', "corral etcdctl put hello 'world!'"],
    ['set hello world', 'corral etcdctl set hello world'],
    ['get --prefix /a', 'corral etcdctl get --prefix /a'],
    ['member list', 'corral etcdctl member list'],
    ['endpoint health', 'corral etcdctl endpoint health'],
    ['rm n1', 'corral node rm n1'],
    ['describe node n1', 'corral node inspect n1'],
    ['delete pod n1', 'corral node rm n1'],
    ['exec -it n1 sh', 'corral exec n1 -- sh'],
    ['exec -i -t n1 docker run -t a', 'corral exec n1 -- docker run -t a'],
    ['up -d', 'corral up'],
  ])('recognizes "%s" as another tool\'s syntax and suggests "%s"', async (line, equivalent) => {
    const { code, stderr } = await run(...line.split(' '));

    expect(stderr).toContain(`. Did you mean: ${equivalent}\n`);
    expect(code).toBe(2);
  });

  it.each([
    ['get clusters', 'ls'],
    ['get pods -A', 'node ls'],
    ['delete cluster', 'down'],
    ['delete --all', 'down'],
    ['top', 'status --watch'],
    ['dashboard', 'open'],
    ['up --nodes 3', '--central or --workers'],
    ['up --nodes=3', '--central or --workers'],
  ])('suggests a replacement for "%s": "%s"', async (line, equivalent) => {
    expect((await run(...line.split(' '))).stderr).toContain(`. Did you mean ${equivalent}?\n`);
  });

  it('suggests a command even if the clusters cannot be listed', async () => {
    const home = createTempHome(onTestFinished);
    writeFileSync(join(home, 'clusters'), '');

    expect((await runInProcess(['rm', 'n1'], { home })).stderr).toContain('corral node rm n1\n');
  });

  it('prints --help to stdout and exits with 0', async () => {
    const { code, stdout } = await run('--help');

    expect(code).toBe(0);
    for (const verb of ['up', 'down', 'status', 'fault', 'etcdctl', 'gc']) {
      expect(stdout).toMatch(new RegExp(`^ {2}${verb}\\b`, 'm'));
    }
    expect(stdout).toContain('7  no quorum');
  });
});

describe('missing resources', () => {
  it.each(['status', 'stop', 'start', 'env', 'wait'])(
    'fails `corral %s` if there is no cluster',
    async (verb) => {
      const { code, stderr } = await run(verb);

      expect(code).toBe(3);
      expect(stderr).toMatch(
        /E_UNKNOWN_CLUSTER \(3\) {2}no cluster "default"; there are no clusters/,
      );
      expect(stderr).toMatch(/fix +corral up default/);
    },
  );

  it('fails `eval "$(corral env)"` if the cluster does not exist', () => {
    const script = 'set -e; eval "$("$0" "$1" env -n nowhere)"; echo continued';
    const corral = join(import.meta.dirname, '../../bin/corral.js');
    const args = ['-c', script, process.execPath, corral];
    const env = { ...process.env, CORRAL_HOME: createTempHome(onTestFinished) };
    const result = spawnSync('sh', args, { env, encoding: 'utf8' });

    expect(result).toMatchObject({ status: 1, stdout: '' });
    expect(result.stderr).toContain('E_UNKNOWN_CLUSTER (3)');
  });

  it('reports an unreachable Docker daemon', async () => {
    const environment = { DOCKER_HOST: 'unix:///nowhere/docker.sock' };
    const args = ['up', '--runtime', 'docker'];
    const { code, stderr } = await runInProcess(args, {
      home: createTempHome(onTestFinished),
      environment,
    });

    expect(code).toBe(5);
    expect(stderr).toMatch(/E_NO_DOCKER \(5\) {2}cannot connect to a Docker daemon/);
    expect(stderr).toMatch(/Tried: DOCKER_HOST unix:\/\/\/nowhere\/docker.sock \(ENOENT\)/);
    expect(stderr).toContain('unset DOCKER_HOST');
    expect(stderr).toContain(
      process.platform === 'linux' ? 'corral up --runtime process' : 'Docker Desktop',
    );
  });

  it('reports an unusable state directory in `corral up` and `corral run`', async () => {
    const file = join(createTempHome(onTestFinished), 'file');
    writeFileSync(file, '');
    const home = join(file, 'home');
    const environment = { CORRAL_RUNTIME: 'process' };

    for (const args of [
      ['up', '--runtime', 'process'],
      ['up', '--dry-run'],
      ['run', 'true'],
    ]) {
      const { code, stderr } = await runInProcess(args, { home, cwd: '/', environment });

      expect(code, args.join(' ')).toBe(5);
      expect(stderr).toContain(
        `E_FOLDER_UNFIT (5)  cannot use ${home} (the directory for clusters): ENOTDIR`,
      );
      expect(stderr).toContain('fix     set CORRAL_HOME to a directory that you can write to\n');
    }
  });

  it('reports a missing cloud-config file', async () => {
    const { code, stderr } = await run('up', '--cloud-config', 'central=/no/such/file.yaml');

    expect(code).toBe(8);
    expect(stderr).toMatch(/E_CLOUD_CONFIG \(8\) {2}cannot read \/no\/such\/file.yaml: ENOENT/);
  });
});

describe('a cluster with a corrupt plan', () => {
  it('is reported by `corral ls` and can be removed by `corral down`', async () => {
    const home = createTempHome(onTestFinished);
    const clusterDir = join(home, 'clusters', 'torn');
    mkdirSync(clusterDir, { recursive: true });
    writeFileSync(join(clusterDir, 'plan.json'), '');

    const list = await runInProcess(['ls'], { home });
    const status = await runInProcess(['status'], { home });
    const down = await runInProcess(['down'], { home });

    expect([list.code, status.code, down.code]).toEqual([0, 8, 0]);
    expect(list.stderr).toContain('torn: the plan of cluster "torn" cannot be read');
    expect(status.stderr).toContain('corral down torn  # removes the cluster, with its data');
    expect(existsSync(clusterDir)).toBe(false);
  });

  it('is not removed by `corral down` without a name if there are several clusters', async () => {
    const home = createTempHome(onTestFinished);
    for (const name of ['a', 'b']) {
      mkdirSync(join(home, 'clusters', name), { recursive: true });
      writeFileSync(join(home, 'clusters', name, 'plan.json'), '');
    }

    const { code, stderr } = await runInProcess(['down'], { home });

    expect(code).toBe(2);
    expect(stderr).toContain('there are several clusters (a, b): specify one, or use --all');
    expect(readdirSync(join(home, 'clusters'))).toEqual(['a', 'b']);
  });
});

describe('`corral up` with invalid input', () => {
  it('rejects an invalid name or node count, and creates nothing', async () => {
    const home = createTempHome(onTestFinished);
    const badName = await runInProcess(['up', 'My Cluster'], { home });
    const badCount = await runInProcess(['up', '--central', '0'], { home });

    expect([badName.code, badCount.code]).toEqual([8, 8]);
    expect(badName.stderr).toContain('"My Cluster" is not a valid cluster name');
    expect(badCount.stderr).toContain('--central 0: must be between 1 and 99');
    expect(existsSync(join(home, 'clusters'))).toBe(false);
  });

  it('shows an unknown cloud-config key with its location and a suggestion', async () => {
    const home = createTempHome(onTestFinished);
    const file = join(home, 'central.yaml');
    writeFileSync(
      file,
      '#cloud-config\n\ncoreos:\n  etcd2:\n    advertise-client-url: http://$private_ipv4:2379\n',
    );

    const { code, stderr } = await runInProcess(['up', '--cloud-config', `central=${file}`], {
      home,
    });

    expect(code).toBe(8);
    expect(stderr).toContain(`E_CLOUD_CONFIG (8)  ${file}:5:5`);
    expect(stderr).toContain('5 |     advertise-client-url: http://$private_ipv4:2379');
    expect(stderr).toMatch(/\n {4}\| {5}\^\n/);
    expect(stderr).toContain('advertise-client-urls');
    expect(existsSync(join(home, 'clusters'))).toBe(false);
  });

  it('keeps the text of a rejected cloud-config, with its secrets, out of the JSON error', async () => {
    const home = createTempHome(onTestFinished);
    const file = join(home, 'a.yaml');
    writeFileSync(file, '#cloud-config\nusers: [{ name: a, passwd: made-up }]\nhostnam: a\n');

    const args = ['up', '--cloud-config', `central=${file}`, '-o', 'json'];
    const { stdout } = await runInProcess(args, { home });

    expect(JSON.parse(stdout)).toMatchObject({ details: { findings: [{ line: 3 }] } });
    expect(stdout).not.toContain('made-up');
  });

  it('shows a message for each error in a cloud-config', async () => {
    const home = createTempHome(onTestFinished);
    const file = join(home, 'central.yaml');
    writeFileSync(file, '#cloud-config\nhostnam: a\ncoreos:\n  unit: []\n');

    const { stderr } = await runInProcess(['up', '--cloud-config', `central=${file}`], { home });

    expect(stderr).toMatch(/unrecognized key "hostnam"; did you mean hostname\?.*and 1 more/);
    expect(stderr).toContain('  |   ^ unrecognized key "unit"; did you mean units?\n');
  });

  it('shows the first 20 errors of a cloud-config and counts the rest', async () => {
    const home = createTempHome(onTestFinished);
    const file = join(home, 'central.yaml');
    const keys = Array.from({ length: 200 }, (_, i) => `key${i}: 1`);
    writeFileSync(file, `#cloud-config\n{${keys.join(', ')}}\n`);

    const { code, stderr } = await runInProcess(['up', '--cloud-config', `central=${file}`], {
      home,
    });

    expect(stderr.match(/^ {2}2 \| /gm)).toHaveLength(20);
    expect(stderr).toContain(
      `  180 more not shown; to list all: corral cloud-config check ${file}\n`,
    );
    expect(code).toBe(8);
  });

  it('rejects a cloud-config for central nodes that has no etcd settings', async ({ skip }) => {
    skip(process.platform !== 'linux', 'process nodes are not tested here: they need Linux');
    const home = createTempHome(onTestFinished);
    const file = join(home, 'central.yaml');
    writeFileSync(file, '#cloud-config\nhostname: alone\n');
    const args = ['up', '--central', '1', '--cloud-config', `central=${file}`];

    const { code, stderr } = await runInProcess(args, { home });

    expect(code).toBe(8);
    expect(stderr).toContain(
      `${file} has no settings under coreos.etcd2, but a central node must be an etcd member`,
    );
    expect(existsSync(join(home, 'clusters'))).toBe(false);
  });

  it('rejects a cloud-config that is not valid YAML', async () => {
    const home = createTempHome(onTestFinished);
    const file = join(home, 'central.yaml');
    writeFileSync(file, '#cloud-config\ncoreos:\n  etcd2: [1, 2\n');

    const { code, stderr } = await runInProcess(['up', '--cloud-config', `central=${file}`], {
      home,
    });

    expect(code).toBe(8);
    expect(stderr).toMatch(new RegExp(`${file}:\\d+:\\d+ `));
  });

  it('prints the error as one object with -o json', async () => {
    const { code, stdout, stderr } = await run('up', '--central', '0', '-o', 'json');

    const error = JSON.parse(stdout) as Record<string, unknown>;
    expect(Object.keys(error)).toEqual([
      'id',
      'message',
      'cause',
      'remedies',
      'details',
      'exitCode',
    ]);
    expect(error).toMatchObject({ id: 'E_CONFIG', exitCode: 8, remedies: [] });
    expect(code).toBe(8);
    expect(stderr).not.toContain('E_CONFIG');
  });

  it('reports a port that another program holds on all addresses', async ({ skip }) => {
    skip(process.platform !== 'linux', 'process nodes are not tested here: they need Linux');
    const home = createTempHome(onTestFinished);
    const file = join(home, 'central.yaml');
    const server = createServer();
    server.listen({ host: '0.0.0.0', port: 0 });
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as { port: number };
    writeFileSync(
      file,
      `#cloud-config\ncoreos:\n  etcd2:\n    listen-client-urls: http://$private_ipv4:${port}\n`,
    );

    const args = ['up', '--cloud-config', `central=${file}`, '--central', '1', '--workers', '0'];
    const { code, stderr } = await runInProcess(args, { home });

    expect(code).toBe(5);
    expect(stderr).toMatch(
      new RegExp(`E_PORT_TAKEN \\(5\\) {2}Port ${port} is in use by ".+", pid ${process.pid}`),
    );
    expect(stderr).toContain('Nothing was created');
    expect(existsSync(join(home, 'clusters')) ? readdirSync(join(home, 'clusters')) : []).toEqual(
      [],
    );
  });
});
