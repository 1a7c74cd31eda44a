// Tests `corral image build`, `load`, `ls` and `rm` against a fake Docker daemon: argument
// validation, errors and output.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { writeFileSync } from 'node:fs';
import { imageTargets } from '@corral/images';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const noDockerEnvironment = { DOCKER_HOST: 'unix:///nowhere/docker.sock' };

const run = (
  args: readonly string[],
  environment: Record<string, string> = noDockerEnvironment,
): Promise<RunResult> => runInProcess(args, { home: createTempHome(onTestFinished), environment });

/** Serves `responses` by path, and records the requests that it receives. */
async function startFakeDocker(responses: Readonly<Record<string, unknown>>): Promise<{
  readonly environment: Record<string, string>;
  readonly requests: readonly string[];
}> {
  const requests: string[] = [];
  const routes: Readonly<Record<string, unknown>> = {
    '/version': { Version: '20.10.24', ApiVersion: '1.41' },
    '/info': { CgroupVersion: '1' },
    ...responses,
  };
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url ?? '', 'http://x');
    const path = decodeURIComponent(pathname.replace(/^\/v1\.41\//, '/'));
    requests.push(`${request.method ?? ''} ${path}`);
    request.resume();
    const body = routes[path];
    response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(body ?? { message: 'not here' }));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  return { environment: { DOCKER_HOST: `tcp://127.0.0.1:${String(port)}` }, requests };
}

const images = [
  {
    Id: 'sha256:0123456789abcdef',
    RepoTags: ['corral/etcd2:aaa', 'corral/etcd2:latest'],
    Labels: { 'io.corral.image': 'etcd2', 'io.corral.image.content': 'aaa' },
    Size: 104_857_600,
    Created: 1_700_000_000,
  },
];

it('lists all targets in `corral image build --help`', async () => {
  const { stdout } = await run(['image', 'build', '--help']);
  const [, targets = ''] = /^ +targets +([^;]+);/m.exec(stdout) ?? [];

  expect(targets.split(/,\s+/)).toEqual(imageTargets);
});

describe('`corral image` errors', () => {
  it.each([
    [
      ['image', 'build', 'nodes'],
      /E_USAGE \(2\) {2}unknown image target "nodes"; expected one of: node, etcd2, discovery-/,
    ],
    [['image', 'build', '-o', 'wide'], /-o wide: expected one of: table, json, yaml\n/],
    [['image', 'rm'], /specify either image names \(see corral image ls\) or --all/],
    [['image', 'rm', 'node', '--all'], /specify either image names/],
    [['image', 'bild'], /unknown command 'bild'[^]*Did you mean build\?/],
  ])('rejects %j', async (args, message) => {
    const { code, stderr, stdout } = await run(args);

    expect(stderr).toMatch(message);
    expect(code).toBe(2);
    expect(stdout).toBe('');
  });

  it('rejects loading a missing archive before contacting Docker', async () => {
    const { code, stderr } = await run(['image', 'load', '/no/such.tar']);

    expect(code).toBe(1);
    expect(stderr).toMatch(/E_FAILED \(1\) {2}cannot read \/no\/such.tar: ENOENT/);
    expect(stderr).toContain('docker save');
  });

  it('rejects loading a directory before contacting Docker', async () => {
    const directory = createTempHome(onTestFinished);

    const { code, stderr } = await run(['image', 'load', directory]);

    expect(stderr).toContain(`E_FAILED (1)  cannot read ${directory}: it is a directory\n`);
    expect(code).toBe(1);
  });

  it.each([['build'], ['ls'], ['rm', '--all']])(
    'fails `corral image %s` without a Docker daemon',
    async (...args) => {
      const { code, stderr } = await run(['image', ...args]);

      expect(code).toBe(5);
      expect(stderr).toMatch(/E_NO_DOCKER \(5\) {2}cannot connect to a Docker daemon/);
    },
  );

  it('reports a missing base image without pulling it', async () => {
    const { environment, requests } = await startFakeDocker({});

    const { code, stderr } = await run(['image', 'build', '--base', 'mine:1'], environment);

    expect(code).toBe(5);
    expect(stderr).toMatch(/E_IMAGE_MISSING \(5\) {2}the base image mine:1 is not on this machine/);
    expect(stderr).toMatch(/fix +corral image build --base mine:1 --pull/);
    expect(requests.filter((request) => request.startsWith('POST'))).toEqual([]);
  });

  it('rejects a Docker daemon that is too old', async () => {
    const { environment } = await startFakeDocker({
      '/version': { Version: '19.03.1', ApiVersion: '1.40' },
    });

    const { code, stderr } = await run(['image', 'ls'], environment);

    expect(code).toBe(5);
    expect(stderr).toMatch(/E_DOCKER_OLD \(5\).*19\.03\.1 \(API 1\.40\)/);
  });
});

it('checks the cloud-configs and the disk space before `corral up` builds the node image', async ({
  skip,
}) => {
  skip(process.platform !== 'linux', "Docker's free disk space is checked only on Linux");
  const { environment, requests } = await startFakeDocker({
    '/info': { CgroupVersion: '1', DockerRootDir: '/proc' },
    '/networks': [],
    '/containers/json': [],
    '/volumes': { Volumes: [] },
  });

  const dir = createTempHome(onTestFinished);
  const file = join(dir, 'central.yaml');
  writeFileSync(file, '#cloud-config\nhostnam: a\n');
  // A fake mmdebstrap, so that the test does not depend on the host's tools. It is never run.
  writeFileSync(join(dir, 'mmdebstrap'), '', { mode: 0o755 });
  environment['PATH'] = `${dir}:${process.env['PATH'] ?? ''}`;
  const args = ['up', '--runtime', 'docker'];

  const badConfig = await run([...args, '--cloud-config', `central=${file}`], environment);
  const { code, stderr } = await run(args, environment);

  expect(badConfig.stderr).toContain(`E_CLOUD_CONFIG (8)  ${file}:2:1`);
  expect(code).toBe(5);
  expect(stderr).toMatch(
    /E_DISK_LOW \(5\) {2}only 0 MiB free in the directory where images are built \(\/proc\)/,
  );
  expect(requests.filter((request) => request.startsWith('POST'))).toEqual([]);
});

describe('corral image ls', () => {
  it('prints a table, which includes the ID with -o wide', async () => {
    const { environment } = await startFakeDocker({ '/images/json': images });

    const table = await run(['image', 'ls'], environment);
    const wide = await run(['image', 'ls', '-o', 'wide'], environment);

    expect(table.code).toBe(0);
    expect(table.stdout).toMatch(/^IMAGE +TAGS +SIZE +AGE\netcd2 +aaa latest +100 MiB +\d+ d\n$/);
    expect(wide.stdout).toContain('0123456789ab');
  });

  it('prints all fields with `-o json`, and only the image reference with `-o name`', async () => {
    const { environment } = await startFakeDocker({ '/images/json': images });

    const json = await run(['image', 'ls', '-o', 'json'], environment);
    const name = await run(['image', 'ls', '-o', 'name'], environment);

    expect(JSON.parse(json.stdout)).toEqual([
      {
        name: 'etcd2',
        id: 'sha256:0123456789abcdef',
        references: ['corral/etcd2:aaa', 'corral/etcd2:latest'],
        content: 'aaa',
        bytes: 104_857_600,
        createdAt: '2023-11-14T22:13:20.000Z',
        current: false,
      },
    ]);
    expect(name.stdout).toBe('corral/etcd2:aaa\n');
  });

  it('suggests `corral image build` if there are no images', async () => {
    const { environment } = await startFakeDocker({ '/images/json': [] });

    const { code, stderr } = await run(['image', 'ls'], environment);

    expect(code).toBe(0);
    expect(stderr).toBe('no images yet; to build them: corral image build\n');
  });
});

describe('`corral image rm` and `corral image load`', () => {
  it('prints the image references that it removed', async () => {
    const { environment, requests } = await startFakeDocker({
      '/images/json': images,
      '/images/corral/etcd2:aaa': [],
      '/images/corral/etcd2:latest': [],
    });

    const { code, stdout } = await run(['image', 'rm', 'etcd2'], environment);

    expect(code).toBe(0);
    expect(stdout).toBe('removed corral/etcd2:aaa corral/etcd2:latest\n');
    expect(requests).toContain('DELETE /images/corral/etcd2:latest');
  });

  it.each([
    [['ls'], /^etcd2 /m],
    [['rm', '--all'], /^removed corral\/etcd2/],
  ])(
    '`image %s` does the rest, and fails, if the shared layers cannot be opened',
    async (args, output) => {
      const { environment } = await startFakeDocker({
        '/images/json': images,
        '/volumes/corral-layers': {},
      });

      const { code, stdout, stderr } = await run(['image', ...args], environment);

      expect(stderr).toContain('cannot use the shared image layers');
      expect([code, stdout]).toEqual([1, expect.stringMatching(output)]);
      expect((await run(['image', 'rm', 'layers'], environment)).code).toBe(1);
    },
  );

  it('warns if the loaded image belongs to another version of Corral', async () => {
    const { environment } = await startFakeDocker({
      '/images/load': { stream: 'Loaded image: corral/node:old\n' },
    });
    const file = join(createTempHome(onTestFinished), 'node.tar');
    writeFileSync(file, 'tar');

    const { code, stdout, stderr } = await run(['image', 'load', file], environment);

    expect(code).toBe(0);
    expect(stdout).toBe('loaded corral/node:old\n');
    expect(stderr).toContain('no loaded image matches this version of Corral');
  });
});
