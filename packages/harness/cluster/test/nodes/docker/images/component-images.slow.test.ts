// Tests the component images on their own. They are built locally without a registry or network,
// and started as by `docker run`. Afterwards, images that already existed are kept, and those built
// by this test are removed.
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { writers } from '@corral/export';
import { buildImages, removeImages } from '@corral/images';
import type { BuiltImage } from '@corral/images';
import { findTool, poll, systemClock } from '@corral/kit';
import { createTestAuthority, reportNotTested } from '@corral/kit/testing';
import { execInContainer } from '../../../../src/nodes/docker/exec/exec.js';
import { createTar } from '../../../../src/nodes/docker/archive/tar.js';
import type { ArchiveFile } from '../../../../src/nodes/docker/archive/tar.js';
import { describeForExport } from '../../../../src/client/export/describe.js';
import { makePlan } from '../../../../src/model/planner/plan.js';
import { useImageLock } from '../../../../src/testing/containers.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { detectEngine } from '../detect-containers.js';

const engine = await detectEngine();
const minuteMs = 60_000;
const compose = findTool('docker-compose', process.env, []);
if (engine !== undefined && compose === undefined) {
  reportNotTested('exported files are not run here: docker-compose is not installed');
}

type RunningContainer = {
  readonly container: Docker.Container;
  readonly exec: (...args: readonly string[]) => Promise<string>;
} & AsyncDisposable;

async function startContainer(
  image: string,
  args: readonly string[],
  extraOptions: Docker.ContainerCreateOptions = {},
  files: readonly ArchiveFile[] = [],
): Promise<RunningContainer> {
  const options = { ...extraOptions, Image: image, Cmd: [...args] };
  const container = await engine!.docker.createContainer(options);
  if (files.length > 0) await container.putArchive(await createTar(files), { path: '/' });
  await container.start();
  return {
    container,
    exec: (...args) => exec(container.id, args),
    [Symbol.asyncDispose]: () => container.remove({ force: true, v: true }),
  };
}

async function exec(containerId: string, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await execInContainer(engine!, containerId, args);
  if (code !== 0) throw new Error(`${args.join(' ')} exited with ${code}: ${stdout}${stderr}`);
  return stdout;
}

const eventually = (description: string, action: () => Promise<string>): Promise<string> =>
  poll(() => action().catch(() => undefined), {
    clock: systemClock,
    what: description,
    timeoutMs: minuteMs,
    intervalMaxMs: 200,
  });

async function waitForExit({
  container,
}: RunningContainer): Promise<{ readonly code: number; readonly log: string }> {
  const { StatusCode: code } = (await container.wait()) as { readonly StatusCode: number };
  const log = await container.logs({ stderr: true, stdout: true });
  return { code, log: log.toString('utf8') };
}

async function stopContainer(container: Docker.Container): Promise<number> {
  await container.stop({ t: 60 });
  return (await container.inspect()).State.ExitCode;
}

describe.runIf(engine !== undefined)('component images', () => {
  useImageLock();

  let built: readonly BuiltImage[] = [];
  const image = (target: string): string =>
    built.find((candidate) => candidate.target === target)?.reference ?? 'not built';

  beforeAll(async () => {
    const targets = ['etcd2', 'discovery-service', 'coreos-cloudinit'] as const;
    built = await buildImages(engine!, { targets, environment: process.env, setsLatest: false });
  }, 5 * minuteMs);

  afterAll(async () => {
    const names = built.filter(({ cached }) => !cached).map(({ reference }) => reference);
    if (names.length > 0) await removeImages(engine!, { names });
  });

  it(
    'starts, serves and stops etcd2 like the official image',
    { timeout: 3 * minuteMs },
    async () => {
      const urls = ['-listen-client-urls', 'http://0.0.0.0:2379'];
      const advertised = ['-advertise-client-urls', 'http://127.0.0.1:2379'];
      await using etcd = await startContainer(image('etcd2'), [
        '-name',
        'x',
        ...urls,
        ...advertised,
      ]);

      await eventually('a write', () => etcd.exec('/etcdctl', 'set', '/a', '1'));

      expect(await etcd.exec('/etcdctl', 'get', '/a')).toBe('1\n');
      expect(await etcd.exec('/etcdctl', 'member', 'list')).toContain('name=x ');
      await etcd.exec('/usr/bin/node', '/usr/lib/corral/health.mjs', 'etcd2');
      const { Config: config } = await etcd.container.inspect();
      expect(config.Entrypoint).toEqual(['/etcd']);
      expect(Object.keys(config.ExposedPorts).sort()).toEqual([
        '2379/tcp',
        '2380/tcp',
        '4001/tcp',
        '7001/tcp',
      ]);
      expect(await stopContainer(etcd.container)).toBe(0);
    },
  );

  it(
    'passes the etcd2 health check when client certificates are required',
    { timeout: minuteMs },
    async () => {
      const authority = createTestAuthority(createTempDir());
      const serverCert = authority.issue('etcd');
      const files = Object.entries({ ca: authority.cert, ...serverCert }).map(([name, path]) => ({
        path: `/tls/${name}`,
        text: readFileSync(path, 'utf8'),
      }));
      const url = 'https://127.0.0.1:2379';
      const urls = ['-listen-client-urls', url, '-advertise-client-urls', url];
      const certFlags = ['-cert-file', '/tls/cert', '-key-file', '/tls/key'];
      const clientAuthFlags = ['-client-cert-auth', '-trusted-ca-file', '/tls/ca'];
      await using etcd = await startContainer(
        image('etcd2'),
        [...urls, ...certFlags, ...clientAuthFlags],
        {},
        files,
      );

      await eventually('health', () =>
        etcd.exec('/usr/bin/node', '/usr/lib/corral/health.mjs', 'etcd2').then(() => 'healthy'),
      );
    },
  );

  it.runIf(compose !== undefined)(
    'keeps the data of an exported Compose cluster when its containers are recreated',
    { timeout: 5 * minuteMs },
    async () => {
      const name = `corral-test-${process.pid}`;
      const spec = { name, central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
      const planInputs = { number: 7, discoveryPort: 1, token: name, createdAt: '' };
      const cluster = describeForExport(makePlan(spec, planInputs).plan);
      expect(cluster.store.image).toBe(image('etcd2'));
      const file = join(createTempDir(), 'compose.yaml');
      const [{ text }] = writers['compose']!(cluster).files;
      // Let Docker choose free host ports, because the fixed ones may be in use.
      writeFileSync(file, text.replace(/127\.0\.0\.1:\d+:/g, '127.0.0.1::'));
      const run = (...args: readonly string[]): Promise<unknown> =>
        promisify(execFile)(compose!, ['-f', file, '-p', name, ...args]);
      // Avoid `docker-compose exec`, which takes a second of CPU time for each attempt.
      const etcdctl = async (node: string, ...args: readonly string[]): Promise<string> => {
        const label = [`com.docker.compose.project=${name}`, `com.docker.compose.service=${node}`];
        const [container] = await engine!.docker.listContainers({ all: true, filters: { label } });
        return eventually(`${node} to respond`, () => exec(container!.Id, ['/etcdctl', ...args]));
      };
      onTestFinished(async () => {
        await run('down', '-v', '-t', '0');
      });

      await run('up', '-d');
      await etcdctl('n1', 'set', '/before', '1');
      await run('kill', 'n1');
      await etcdctl('n2', 'set', '/meanwhile', '2');
      await run('down');
      await run('up', '-d');

      expect(await etcdctl('n1', 'get', '/before')).toBe('1\n');
      expect(await etcdctl('n1', 'get', '/meanwhile')).toBe('2\n');
    },
  );

  it('issues tokens from the `discovery-service` image', { timeout: 3 * minuteMs }, async () => {
    await using service = await startContainer(image('discovery-service'), []);
    const script =
      "fetch('http://127.0.0.1:8087/new?size=3').then((a) => a.text()).then(console.log)";

    const token = await eventually('a token', () => service.exec('/usr/bin/node', '-e', script));

    expect(token).toMatch(/^http:\/\/127\.0\.0\.1:8087\/[0-9a-f]{32}$/m);
    await service.exec('/usr/bin/node', '/usr/lib/corral/health.mjs', 'discovery-service');
    expect(await stopContainer(service.container)).toBe(0);
  });

  it(
    'refuses to apply a cloud-config to the `coreos-cloudinit` container itself',
    async () => {
      await using cloudinit = await startContainer(image('coreos-cloudinit'), [
        '-from-file=/etc/passwd',
      ]);

      const { code, log } = await waitForExit(cloudinit);

      expect(log).toContain('this machine is not a CoreOS node');
      expect(code).toBe(1);
    },
    minuteMs,
  );

  it(
    'serves the validator page from the `coreos-cloudinit` image',
    { timeout: minuteMs },
    async () => {
      const Entrypoint = ['/cloud-config-validator'];
      await using validator = await startContainer(image('coreos-cloudinit'), [], { Entrypoint });
      const script = "fetch('http://127.0.0.1:8088/').then((a) => a.text()).then(console.log)";

      const text = await eventually('the page', () =>
        validator.exec('/usr/bin/node', '-e', script),
      );

      expect(text).toContain('<title>Cloud-config validator</title>');
      expect(await stopContainer(validator.container)).toBe(0);
    },
  );

  it('runs etcd2 as a proxy with `-proxy on`', { timeout: 3 * minuteMs }, async () => {
    await using etcd = await startContainer(image('etcd2'), ['-name', 'x']);
    const cluster = ['-initial-cluster', 'x=http://localhost:2380'];
    const args = ['-proxy', 'on', ...cluster, '-listen-client-urls', 'http://127.0.0.1:2400'];
    const HostConfig = { NetworkMode: `container:${etcd.container.id}` };
    await using proxy = await startContainer(image('etcd2'), args, { HostConfig });
    const etcdctlViaProxy = ['/etcdctl', '--endpoints', 'http://127.0.0.1:2400'] as const;

    await eventually('a write', () => proxy.exec(...etcdctlViaProxy, 'set', '/a', 'by proxy'));

    expect(await etcd.exec('/etcdctl', 'get', '/a')).toBe('by proxy\n');
  });

  it(
    'applies a cloud-config under the directory given with `-root`',
    { timeout: minuteMs },
    async () => {
      const text =
        '#cloud-config\nwrite_files:\n  - path: /etc/me\n    content: I am $private_ipv4\n';
      const args = ['-from-file=/data/n1.yaml', '-root=/data/root'];
      const Env = ['COREOS_PRIVATE_IPV4=10.0.0.1'];
      const files = [{ path: '/data/n1.yaml', text }];
      await using cloudinit = await startContainer(image('coreos-cloudinit'), args, { Env }, files);

      const { code, log } = await waitForExit(cloudinit);

      expect(code, log).toBe(0);
      const archive = await cloudinit.container.getArchive({ path: '/data/root/etc/me' });
      let tar = '';
      for await (const chunk of archive) tar += String(chunk);
      expect(tar).toContain('I am 10.0.0.1');
    },
  );

  it('does not rebuild an image whose content is unchanged', async () => {
    const rebuilt = await buildImages(engine!, {
      targets: ['etcd2'],
      environment: process.env,
      setsLatest: false,
    });

    expect(rebuilt).toMatchObject([{ reference: image('etcd2'), cached: true }]);
  });
});
