// Tests that the current version opens data that earlier releases stored, without losing any of it.
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import { startMember, startServer } from '../../support/servers.js';

const repoRoot = join(import.meta.dirname, '../../..');
const releases = [
  '697853d',
  '1d3751a6',
  'd0acffe8',
  '745b3ee7',
  'f94488f1',
  'fcbbe3ce',
  'b3d9be71',
  '24f4c606',
  '02bd135a',
] as const;
type Release = (typeof releases)[number];

function extractReleasedData(release: Release, name: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-stored-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  execFileSync('tar', [
    '-xzf',
    join(repoRoot, `e2e/corpus/released/${release}.tar.gz`),
    '-C',
    dir,
    name,
  ]);
  return join(dir, name);
}

function readRecordedResponse(release: Release, name: string): unknown {
  return parseWithoutTtl(
    readFileSync(join(repoRoot, `e2e/corpus/released/${release}-${name}.json`), 'utf8'),
  );
}

/**
 * Drops the `ttl` fields, because the remaining TTL shrinks over time. Expiration times are stable,
 * so they are kept.
 */
function parseWithoutTtl(text: string): unknown {
  return JSON.parse(text, (key, value: unknown) => (key === 'ttl' ? undefined : value));
}

async function fetchText(url: string, credentials?: string): Promise<string> {
  const headers = credentials === undefined ? {} : { authorization: `Basic ${btoa(credentials)}` };
  return (await fetch(url, { headers })).text();
}

describe.each(releases)('data stored by release %s', (release) => {
  it('a member starts from it with the same keys, expiration times and users', async () => {
    const url = await startMember(extractReleasedData(release, 'solo'));

    const keys = await fetchText(`${url}/v2/keys/?recursive=true&sorted=true`);
    expect(parseWithoutTtl(keys)).toEqual(readRecordedResponse(release, 'keys'));

    const auth = { method: 'PUT', headers: { authorization: `Basic ${btoa('root:pw-root')}` } };
    const enabled = await fetch(`${url}/v2/auth/enable`, auth);
    const users = await fetchText(`${url}/v2/auth/users`, 'root:pw-root');
    const responseToAnn = await fetchText(`${url}/v2/auth/users/ann`, 'ann:pw-ann');
    expect([200, 409]).toContain(enabled.status);
    expect(users).toMatch(/"ann".*"root"/s);
    expect(responseToAnn).not.toContain('"user":"ann"');
    expect(await fetchText(`${url}/v2/auth/users/ann`, 'root:pw-root')).toContain('"user":"ann"');
    expect(await fetchText(`${url}/v2/auth/users/ann`, 'root:wrong')).not.toContain('"user":"ann"');
  });

  it('a new cluster starts from the backup with the same keys', async () => {
    const url = await startMember(extractReleasedData(release, 'backup'), '--force-new-cluster');

    const keys = await fetchText(`${url}/v2/keys/?recursive=true&sorted=true`);
    expect(parseWithoutTtl(keys)).toEqual(readRecordedResponse(release, 'keys'));
  });

  it('a discovery service starts from it and still knows its token', async () => {
    const [port] = await freePorts(1);
    const url = `http://127.0.0.1:${port}`;
    const args = [
      '--data-dir',
      extractReleasedData(release, 'disc'),
      '--addr',
      `127.0.0.1:${port}`,
    ];
    await startServer('discovery-service', args, `${url}/health`);

    const token = /registry\/(\w+)/.exec(
      JSON.stringify(readRecordedResponse(release, 'token')),
    )?.[1];
    expect(parseWithoutTtl(await fetchText(`${url}/${token}`))).toEqual(
      readRecordedResponse(release, 'token'),
    );
  });
});

describe.each(['697853d', '1d3751a6'] as const)(
  'a v2-only cluster stored by release %s',
  (release) => {
    it('starts with its keys and without the v3 API', async () => {
      const home = extractReleasedData(release, 'home');
      const corral = await createCorralRunner(home, 'kept');

      await corral('start', 'kept');

      const keys = ['k1', 'k2', 'k3'];
      const values = keys.map((key) => corral('etcdctl', '-n', 'kept', 'get', `/kept/${key}`));
      const status = JSON.parse(await corral('status', 'kept', '-o', 'json')) as object;
      expect(status).toMatchObject({ state: 'healthy' });
      expect(status, 'the v3 API must stay disabled').not.toHaveProperty('v3');
      expect(await Promise.all(values)).toEqual(['v1\n', 'v2\n', 'v3\n']);
      // After the upgrade, the members must advertise client proxy addresses (127.x.250.x). Faults
      // then also affect clients that get their endpoints from the member list.
      const countProxiedUrls = async (): Promise<number> =>
        (await corral('etcdctl', '-n', 'kept', 'member', 'list')).match(/127\.\d+\.250\.\d/g)
          ?.length ?? 0;
      await expect.poll(countProxiedUrls, { timeout: 10_000 }).toBe(3);
    });
  },
);

const etcdctl = async (url: string, ...args: string[]): Promise<string> => {
  const bin = join(repoRoot, 'dist/bin/etcdctl');
  const env = { ...process.env, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: url };
  return (await promisify(execFile)(bin, args, { env })).stdout;
};

describe.each([
  ['1d3751a6', '4a356d7ea8aeb856'],
  ['d0acffe8', '4a4d1f76f7cae856'],
  ['745b3ee7', '614e338d30af33ad'],
  ['f94488f1', '3a1fa5a19c41fe10'],
  ['fcbbe3ce', '07ac0ab29bbc357d'],
  ['b3d9be71', '2a3aa27e7790fcd4'],
  ['24f4c606', '23f4027211383247'],
  ['02bd135a', '04ffbdb998632554'],
] as const)('v3 data stored by release %s', (release, lease) => {
  const parseKvs = (text: string): unknown => (JSON.parse(text) as { readonly kvs: unknown }).kvs;
  const readRecordedKvs = (name: string): unknown =>
    parseKvs(readFileSync(join(repoRoot, `e2e/corpus/released/${release}-${name}.json`), 'utf8'));

  it('a member starts from it with the same keys, key history, lease and users', async () => {
    const url = await startMember(extractReleasedData(release, 'v3'), '--enable-v3');

    const asRoot = (...args: string[]): Promise<string> =>
      etcdctl(url, '--user', 'root:pw-root', ...args);
    const getAllArgs = ['get', '--prefix', '', '-w', 'json'];

    expect(parseKvs(await asRoot(...getAllArgs))).toEqual(readRecordedKvs('v3'));
    expect(parseKvs(await asRoot(...getAllArgs, '--rev', '604'))).toEqual(
      readRecordedKvs('v3-past'),
    );
    await expect(asRoot(...getAllArgs, '--rev', '304')).rejects.toThrow('has been compacted');
    expect(await asRoot('lease', 'list')).toContain(lease);
    expect((await asRoot('user', 'list')).trim().split('\n')).toEqual(['ann', 'root']);
  });
});

describe.each([
  ['d0acffe8', /^201 .*\n201 .*\n201 .*$/],
  ['745b3ee7', /^201 .*\n201 .*\n201 .*$/],
  ['f94488f1', /^500 .*(not enough started members|unhealthy cluster)/m],
  ['fcbbe3ce', /^500 .*(not enough started members|unhealthy cluster)/m],
  ['b3d9be71', /^500 .*(not enough started members|unhealthy cluster)/m],
  ['24f4c606', /^500 .*(not enough started members|unhealthy cluster)/m],
  ['02bd135a', /^500 .*(not enough started members|unhealthy cluster)/m],
] as const)('v2 and v3 data stored by release %s', (release, memberAddResponses) => {
  it('a member starts from it with the same v2 keys', async () => {
    const url = await startMember(extractReleasedData(release, 'v3'), '--enable-v3');

    const keys = await fetchText(`${url}/v2/keys/?recursive=true&sorted=true`);
    expect(parseWithoutTtl(keys)).toEqual(readRecordedResponse(release, 'v3-v2'));
  });

  it('a stopped cluster starts from it with the same keys and settings', async () => {
    const corral = await createCorralRunner(extractReleasedData(release, 'home'), 'kept');

    await corral('start', 'kept');

    const status = JSON.parse(await corral('status', 'kept', '-o', 'json')) as object;
    expect(status).toMatchObject({ state: 'healthy', v3: true });
    const keys = ['k1', 'k2', 'k3'];
    const values = keys.map((key) => corral('etcdctl', '-n', 'kept', 'get', `/kept/${key}`));
    expect(await Promise.all(values)).toEqual(['v1\n', 'v2\n', 'v3\n']);
    const [url = ''] =
      (await corral('env', '-n', 'kept', '--api', 'v3')).match(/http:[^,'"\s]+/) ?? [];
    const { kvs } = JSON.parse(await etcdctl(url, 'get', '--prefix', '', '-w', 'json')) as {
      readonly kvs: readonly { readonly key: string; readonly value: string }[];
    };
    const decodeBase64 = (text: string): string => Buffer.from(text, 'base64').toString('latin1');
    expect(kvs.map(({ key, value }) => [decodeBase64(key), decodeBase64(value)])).toEqual([
      ['kept/k1', 'v1'],
      ['kept/k2', 'v2'],
      ['kept/k3', 'v3'],
      ['\xff\0\xfe', '\xc3(\x80'],
    ]);
    // Add three members that never start, to check that the cluster kept the defaults that it was
    // created with. The etcd 2.3 defaults accept all three. The 3.6 defaults (used since f94488f1)
    // reject at least one.
    const responses: string[] = [];
    for (const port of await freePorts(3)) {
      const response = await fetch(`${url}/v2/members`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ peerURLs: [`http://127.0.0.1:${port}`] }),
      });
      responses.push(`${response.status} ${(await response.text()).trim()}`);
    }
    expect(responses.join('\n')).toMatch(memberAddResponses);
  });
});

describe('a cluster with fleet stored by release 1d3751a6', () => {
  const release = '1d3751a6';

  it('starts with its keys and runs its fleet units', async () => {
    const corral = await createCorralRunner(extractReleasedData(release, 'home3'), 'kept3');

    await corral('start', 'kept3');

    const [url = ''] =
      (await corral('env', '-n', 'kept3', '--api', 'v3')).match(/http:[^,'"\s]+/) ?? [];
    expect(await etcdctl(url, 'get', 'kept', '--print-value-only')).not.toBe('');
    expect(await corral('etcdctl', '-n', 'kept3', 'get', '/kept')).not.toBe('');
    const isUnitRunning = async (): Promise<true | undefined> =>
      /kept\.service.*running/.test(await corral('fleetctl', '-n', 'kept3', 'list-units')) ||
      undefined;
    await poll(isUnitRunning, {
      clock: systemClock,
      what: 'the fleet unit to run',
      timeoutMs: 60_000,
    });
  });
});

describe.each([
  ['745b3ee7', []],
  // These releases wrote version 2 of the file format, in which a fault is accepted for one specific
  // test.
  ['f94488f1', ['--test', 'jobs.test.js > each letter is sent']],
  ['fcbbe3ce', ['--test', 'jobs.test.js > each letter is sent']],
  ['b3d9be71', ['--test', 'jobs.test.js > each letter is sent']],
  ['24f4c606', ['--test', 'jobs.test.js > each letter is sent']],
  ['02bd135a', ['--test', 'jobs.test.js > each letter is sent']],
] as const)('corral-try.json written by release %s', (release, testFlags) => {
  it('still marks its finding as accepted', async () => {
    const project = mkdtempSync(join(tmpdir(), 'corral-stored-'));
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    cpSync(join(repoRoot, 'examples/jobs/node'), project, { recursive: true });
    cpSync(
      join(repoRoot, `e2e/corpus/released/${release}-corral-try.json`),
      join(project, 'corral-try.json'),
    );
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
    symlinkSync(join(repoRoot, 'node_modules'), join(project, 'node_modules'));
    const id = 'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost';

    const { stdout } = await promisify(execFile)(
      join(repoRoot, 'dist/bin/corral'),
      ['try', ...testFlags, '--only', id, '-o', 'json', '--', 'node', '--test', 'jobs.test.js'],
      { cwd: project, env: { ...process.env, CORRAL_HOME: project, CORRAL_RUNTIME: 'process' } },
    );

    expect(JSON.parse(stdout)).toMatchObject({ findings: [{ id, isAccepted: true }] });
  });
});

describe('a project stored by release 24f4c606', () => {
  it('`corral up` starts its cluster with its keys and its mount', async () => {
    const dir = realpathSync(extractReleasedData('24f4c606', 'project'));
    // The plan has absolute paths. Without this change, the project would count as moved.
    const planFile = join(dir, 'home/clusters/myapp/plan.json');
    const plan = readFileSync(planFile, 'utf8');
    writeFileSync(planFile, plan.replaceAll('/tmp/corral-24f4c606/project', dir));
    const corral = await createCorralRunner(join(dir, 'home'), 'myapp', join(dir, 'myapp'));

    const status: unknown = JSON.parse(await corral('up', '-o', 'json'));

    expect(status).toMatchObject({ name: 'myapp', state: 'healthy' });
    expect(await corral('etcdctl', 'get', 'kept', '--print-value-only')).toBe('v1\n');
    expect(await corral('exec', 'w1', '--', 'cat', '/opt/app/greeting')).toBe('hello\n');
  });
});

describe.runIf(canBoot('docker'))('disks stored by release 02bd135a', { timeout: 300_000 }, () => {
  const readPlannedDisks = (home: string): unknown =>
    (JSON.parse(readFileSync(join(home, 'clusters/db/plan.json'), 'utf8')) as { disk: unknown })
      .disk;

  it('a node mounts them with their files, owners and modes', async () => {
    const dir = extractReleasedData('02bd135a', 'disks');
    const home = join(dir, 'new-home');
    const options = { cwd: join(dir, 'db'), env: { ...process.env, CORRAL_HOME: home } };
    const corral = async (...args: string[]): Promise<string> =>
      (await promisify(execFile)(join(repoRoot, 'dist/bin/corral'), args, options)).stdout;
    onTestFinished(async () => {
      await corral('down', 'db', '--if-exists');
    });
    // A container is too large for the corpus, so a new one gets the files behind the stored disks.
    await corral('up', '--no-pull');
    await corral('stop');
    const filters = [`label=io.corral.home=${home}`, 'label=io.corral.node=n1'];
    const container = docker('ps', '-aq', ...filters.flatMap((filter) => ['--filter', filter]));
    docker('cp', `${dir}/n1/.`, `${container.trim()}:/usr/lib/corral/disk-files`);

    await corral('start');

    const run = (script: string) => corral('exec', 'n1', '--', 'sh', '-ec', script);
    expect(readPlannedDisks(home)).toEqual(readPlannedDisks(join(dir, 'home')));
    expect(await run('cd /srv/data; cat link; stat -c "%U %a" private')).toBe('hello\ncore 700\n');
    expect(await run('seq 10000 | cmp - /srv/log/numbers && echo same')).toBe('same\n');
    // The disks were recorded during a `disk --full` fault, which this cluster does not have.
    expect(await run('dd if=/dev/zero of=/srv/data/new bs=1M count=1 conv=fsync; echo $?')).toBe(
      '0\n',
    );
  });
});

describe('cluster files accepted by release 24f4c606', () => {
  /** Boots process nodes from a copy of `file`, with free ports in place of 23791 to 23793. */
  async function boot(file: string, ...flags: string[]) {
    const root = realpathSync(mkdtempSync(join(tmpdir(), 'corral-stored-')));
    onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    const [dir, home] = [join(root, 'project'), join(root, 'home')];
    cpSync(join(repoRoot, 'e2e/corpus/released/24f4c606-cluster-files'), dir, { recursive: true });
    const ports = await freePorts(3);
    const path = join(dir, file);
    const text = readFileSync(path, 'utf8');
    writeFileSync(
      path,
      text.replace(/2379\d/g, (port) => String(ports[Number(port) - 23_791])),
    );
    const corral = (...args: string[]) =>
      promisify(execFile)(join(repoRoot, 'dist/bin/corral'), args, {
        env: { ...process.env, CORRAL_HOME: home },
      });
    const { stdout } = await corral('up', '--config', path, '-o', 'json', ...flags);
    const { name } = JSON.parse(stdout) as { readonly name: string };
    onTestFinished(async () => {
      await corral('down', name);
    });
    const plan: unknown = JSON.parse(
      readFileSync(join(home, 'clusters', name, 'plan.json'), 'utf8'),
    );
    return { plan, dir, ports };
  }

  it('every key and spelling has the same effect', async () => {
    const { plan, dir, ports } = await boot('corral.yaml');

    const workerFile = join(dir, 'worker.yaml');
    expect(plan).toMatchObject({
      name: 'every_key-1',
      runtime: 'process',
      nodes: [
        {
          cloudConfig: { file: 'built-in easy central.yaml' },
          environment: {
            ETCD_FAILOVER: 'quick',
            ETCD_MAX_TXN_OPS: '64',
            ETCD_SNAPSHOT_COUNT: '5000',
            ETCD_QUOTA_BACKEND_BYTES: '16777216',
            ETCD_MAX_WALS: '7',
            ETCD_MAX_SNAPSHOTS: '6',
            ETCD_STRICT_RECONFIG_CHECK: 'false',
          },
        },
        {
          cloudConfig: { path: workerFile },
          options: {
            'proxy-failure-wait': '4000',
            'proxy-dial-timeout': '900',
            'fleet.agent-ttl': '10s',
            'fleet.engine-reconcile-interval': '1.50',
          },
        },
      ],
      roleCloudConfigs: { worker: { path: workerFile } },
      ports: ports.slice(0, 2),
      mount: [
        { source: dir, path: '/opt/all', isWritable: false },
        { target: 'central', source: dir, path: '/opt/central', isWritable: false },
        { target: 'worker', source: dir, path: '/opt/worker', isWritable: true },
        { target: 'n1', source: workerFile, path: '/opt/file', isWritable: false },
      ],
      publishedPorts: [
        { node: 'n1', port: 8000 },
        { node: 'w1', port: 8000 },
        { node: 'w1', port: 8001 },
        { node: 'w1', port: 8002, hostPort: ports[2] },
      ],
    });
  });

  it('a single value stands for a list, and an empty one for the default', async () => {
    const { plan, dir, ports } = await boot('single-values.yaml', '--runtime', 'process');

    expect(plan).toMatchObject({
      nodes: [{ cloudConfig: { file: 'built-in central.yaml' } }],
      ports: [ports[0]],
      mount: [{ source: dir, path: '/opt/all' }],
      publishedPorts: [{ node: 'n1', port: 8000, hostPort: ports[1] }],
    });
  });

  // This error follows the syntax checks, and needs neither Docker nor the images.
  it.each(['image-all.yaml', 'image-role.yaml', 'image-node.yaml'])(
    '%s is rejected only because of process nodes',
    async (file) => {
      await expect(boot(file, '--runtime', 'process', '--store', 'corral')).rejects.toMatchObject({
        stdout: expect.stringContaining('this needs container nodes') as string,
      });
    },
  );
});

/**
 * Returns a function that runs `corral` in a released cluster's CORRAL_HOME. The cluster is removed
 * when the test finishes.
 */
async function createCorralRunner(
  home: string,
  name: string,
  cwd?: string,
): Promise<(...args: string[]) => Promise<string>> {
  const plan = readFileSync(join(home, 'clusters', name, 'plan.json'), 'utf8');
  const { number, discoveryPort } = JSON.parse(plan) as Record<'number' | 'discoveryPort', number>;
  await lockAddresses(number);
  // Another test's cluster may have drawn the same addresses.
  await once((await listenWhenFree(`127.${number}.0.1`, 2380)).close(), 'close');
  await once((await listenWhenFree('127.0.0.1', discoveryPort)).close(), 'close');
  const env = { ...process.env, CORRAL_HOME: home };
  const corral = async (...args: string[]): Promise<string> => {
    const bin = join(repoRoot, 'dist/bin/corral');
    return (await promisify(execFile)(bin, args, { env, cwd })).stdout;
  };
  onTestFinished(async () => {
    await corral('down', name);
  });
  return corral;
}

/**
 * Takes a host-wide lock on the addresses of a cluster from an earlier release, by listening on an
 * address in its range. The addresses are fixed, so only one test run at a time can use the cluster.
 */
async function lockAddresses(clusterNumber: number): Promise<void> {
  const lockServer = await listenWhenFree(`127.${clusterNumber}.0.200`, 2379);
  onTestFinished(() => void lockServer.close());
}

function listenWhenFree(host: string, port: number) {
  return poll(
    async () => {
      const server = createServer((socket) => socket.destroy());
      server.listen({ host, port });
      return once(server, 'listening').then(
        () => server,
        () => undefined,
      );
    },
    { clock: systemClock, what: "the released cluster's addresses to be free", timeoutMs: 100_000 },
  );
}
