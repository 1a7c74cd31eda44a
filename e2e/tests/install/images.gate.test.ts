// Tests the contents of the single-component images, and a cluster that is built from those images
// alone.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { createContainer, createNetwork } from '@corral/images/engine';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findEngineOrReport, listImageFiles, useImages } from '../../support/images.js';

const engine = await findEngineOrReport();

/**
 * Any image may contain the files that Docker adds to each container, Node, and the system files
 * that Node needs.
 */
const baseFilePatterns = [
  /^\/(\.dockerenv|dev\/console|etc\/(hostname|hosts|mtab|resolv\.conf))$/,
  /^\/(usr\/bin\/node|etc\/(passwd|group|nsswitch\.conf))$/,
  /^(\/usr)?\/lib(64|\/[\w-]+)?\/(ld-linux|lib(atomic|c|m|dl|pthread|gcc_s|stdc\+\+)\.so)[\w.-]*$/,
];
const healthCheckPath = '/usr/lib/corral/health.mjs';
/** Lists the files of a bundle that ships with a V8 code cache. */
const compiledBundleFiles = (name: string): readonly string[] =>
  ['.mjs', '/main.cjs', '/main.compiled', '/start.cjs'].map(
    (suffix) => `/usr/lib/corral/${name}${suffix}`,
  );
const storePackages = [
  'etcd-client',
  'v3-protocol',
  'grpc',
  'kit',
  'kv-raft',
  'mvcc',
  'proxy',
  'raft',
  'server-kit',
  'v2-store',
];

const expectedImages = [
  {
    target: 'proxy',
    entry: '/etcd-proxy',
    files: [healthCheckPath, '/usr/lib/corral/etcd-proxy.mjs'],
    packages: ['etcd-client', 'v3-protocol', 'kit', 'proxy', 'server-kit'],
  },
  {
    target: 'kv-raft',
    entry: '/etcd',
    files: [healthCheckPath, ...compiledBundleFiles('etcd2')],
    packages: storePackages,
  },
  {
    target: 'discovery-service',
    entry: '/discovery-service',
    files: [healthCheckPath, ...compiledBundleFiles('discovery-service')],
    // The discovery service keeps its tokens in an embedded store.
    packages: ['discovery-service', ...storePackages],
  },
  {
    target: 'cloudinit',
    entry: '/coreos-cloudinit',
    files: compiledBundleFiles('coreos-cloudinit'),
    packages: ['cloudinit', 'kit', 'units'],
  },
] as const;

describe.runIf(engine !== undefined)('the component images', () => {
  const imageRef = useImages(
    engine!,
    expectedImages.map(({ target }) => target),
  );

  it.for(expectedImages)(
    'the `$target` image contains only its own program and entry point',
    async (expected, { skip }) => {
      skip(process.platform !== 'linux', 'only Linux builds images without a base image');
      const { Config: config } = await engine!.docker.getImage(imageRef(expected.target)).inspect();
      const files = await listImageFiles(engine!, imageRef(expected.target), (path) =>
        /\.[cm]js$/.test(path),
      );

      const componentFiles = [...files.keys()].filter(
        (path) => !baseFilePatterns.some((pattern) => pattern.test(path)),
      );
      // The bundler writes each module's path in a comment above its code.
      const modules = [...files.values()]
        .join('\n')
        .matchAll(/^\/\/ \S*packages\/(?:\w+\/)?([\w-]+)\/src\//gm);
      expect(config.Entrypoint).toEqual([expected.entry]);
      expect(componentFiles.sort()).toEqual([expected.entry, ...expected.files].sort());
      expect(new Set([...modules].map(([, name]) => name))).toEqual(new Set(expected.packages));
    },
  );

  it('the `cloudinit` image rejects a file that is not a cloud-config', async () => {
    const container = await createContainer(engine!, {
      Image: imageRef('cloudinit'),
      Cmd: ['-validate', '-from-file=/etc/passwd'],
      HostConfig: { NetworkMode: 'none' },
    });
    onTestFinished(() => container.remove({ force: true }));

    await container.start();

    expect(await container.wait()).toMatchObject({ StatusCode: 1 });
    expect(String(await container.logs({ stdout: true, stderr: true }))).toContain('#cloud-config');
  });

  it('containers started from the images form a cluster through discovery and survive the loss of the leader', async () => {
    const startService = await createServiceNetwork();
    const discovery = await startService('discovery', imageRef('discovery-service'), 8087, {});
    await expect.poll(() => discovery.requestText('/health')).toContain('OK');
    const token = new URL(await discovery.requestText('/new?size=3')).pathname;
    const Env = [`ETCD_DISCOVERY=http://discovery:8087${token}`];
    const [proxy, ...members] = await Promise.all([
      startService('proxy', imageRef('proxy'), 2379, { Env }),
      ...['n1', 'n2', 'n3'].map((name) =>
        startService(name, imageRef('kv-raft'), 2379, {
          Env,
          Cmd: [
            `-name=${name}`,
            '-listen-peer-urls=http://0.0.0.0:2380',
            '-listen-client-urls=http://0.0.0.0:2379',
            `-initial-advertise-peer-urls=http://${name}:2380`,
            `-advertise-client-urls=http://${name}:2379`,
          ],
        }),
      ),
    ]);
    // The proxy must learn all members before the leader is killed.
    for (const { name } of members) {
      await expect
        .poll(() => proxy.requestText('/v2/config/local/proxy'))
        .toContain(`//${name}:2379`);
    }
    await expect.poll(() => proxy.requestText('/health')).toContain('true');

    expect(await proxy.put('before', 'one')).toBe('one');
    const leader = await waitForLeader(members);
    await leader.container.kill();
    await leader.container.wait();
    const survivors = members.filter((member) => member !== leader);
    await waitForLeader(survivors);

    for (const member of survivors) await expect.poll(() => member.get('before')).toBe('one');
    // Retry the write, which is idempotent. The proxy returns 502 if it first tries its connection
    // to the killed member.
    await expect.poll(() => proxy.put('after', 'two')).toBe('two');
    await leader.start();
    for (const service of [...members, proxy]) {
      await expect.poll(() => service.get('after'), { message: service.name }).toBe('two');
      expect(await service.get('before'), service.name).toBe('one');
    }

    expect(await proxy.healthCheck()).toBe(0);
    await Promise.all(members.map(({ container }) => container.kill()));
    expect(await proxy.healthCheck()).toBe(1);
    // The proxy must handle SIGTERM. Otherwise Docker would kill it after the timeout, and the exit
    // code would be 137.
    await proxy.container.stop({ t: 60 });
    expect((await proxy.container.inspect()).State.ExitCode).toBe(0);
  });
});

type Container = Awaited<ReturnType<typeof createContainer>>;

/**
 * Creates a Docker network, and returns a function that starts a container on it. The network and
 * the containers are removed when the test finishes.
 */
async function createServiceNetwork() {
  const Name = `corral-test-images-${randomUUID()}`;
  const network = await createNetwork(engine!, { Name });
  const containers: Promise<Container>[] = [];
  onTestFinished(async () => {
    await Promise.allSettled(
      containers.map(async (container) => {
        await (await container).remove({ force: true, v: true });
      }),
    );
    await network.remove();
  });
  return async (
    name: string,
    Image: string,
    port: number,
    options: { readonly Env?: string[]; readonly Cmd?: string[] },
  ): Promise<Service> => {
    const pendingContainer = createContainer(engine!, {
      ...options,
      Image,
      HostConfig: {
        NetworkMode: Name,
        // With these DNS settings, a killed container's name fails to resolve immediately, and no
        // query leaves the network.
        Dns: ['127.0.0.1'],
        DnsOptions: ['ndots:1'],
        DnsSearch: ['.'],
        PortBindings: { [`${port}/tcp`]: [{ HostIp: '127.0.0.1' }] },
      },
      NetworkingConfig: { EndpointsConfig: { [Name]: { Aliases: [name] } } },
    });
    containers.push(pendingContainer);
    const service = new Service(name, await pendingContainer, port);
    await service.start();
    return service;
  };
}

class Service {
  readonly name: string;
  readonly container: Container;
  readonly #port: number;
  #url = '';

  constructor(name: string, container: Container, port: number) {
    this.name = name;
    this.container = container;
    this.#port = port;
  }

  /** Docker assigns a new host port at each start. */
  async start(): Promise<void> {
    await this.container.start();
    const { Ports: ports } = (await this.container.inspect()).NetworkSettings;
    this.#url = `http://127.0.0.1:${ports[`${this.#port}/tcp`]?.[0]?.HostPort ?? ''}`;
  }

  /**
   * Avoids fetch(), whose first request hangs if Docker accepts and closes the connection before
   * the server is listening.
   */
  async requestText(path: string, formBody?: string): Promise<string> {
    const httpRequest = request(this.#url + path, {
      method: formBody === undefined ? 'GET' : 'PUT',
      headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
      agent: false,
      signal: AbortSignal.timeout(20_000),
    });
    const [response] = (await once(httpRequest.end(formBody), 'response')) as [IncomingMessage];
    return readText(response);
  }

  put(key: string, value: string): Promise<string> {
    return this.#requestValue(key, `value=${value}`);
  }

  /** Reads a key without quorum, so a member responds from its local copy. */
  get(key: string): Promise<string> {
    return this.#requestValue(key);
  }

  /** Returns the key's value, or the complete response body if it contains no value. */
  async #requestValue(key: string, formBody?: string): Promise<string> {
    const text = await this.requestText(`/v2/keys/${key}`, formBody);
    return /"value":"(\w+)"/.exec(text)?.[1] ?? text;
  }

  /**
   * Returns the exit code of the image's health check. Runs the check directly, because Docker
   * would wait a minute after the start.
   */
  async healthCheck(): Promise<number | null> {
    const [, ...Cmd] = (await this.container.inspect()).Config.Healthcheck?.Test ?? [];
    const exec = await this.container.exec({ Cmd });
    await exec.start({ Detach: true });
    await expect.poll(async () => (await exec.inspect()).ExitCode).not.toBeNull();
    return (await exec.inspect()).ExitCode;
  }
}

async function waitForLeader(members: readonly Service[]): Promise<Service> {
  let leaders: readonly Service[] = [];
  await expect
    .poll(async () => {
      const stats = await Promise.all(
        members.map((member) => member.requestText('/v2/stats/self')),
      );
      leaders = members.filter((_, i) => stats[i]?.includes('"state":"StateLeader"'));
      return leaders.length;
    })
    .toBe(1);
  return leaders[0]!;
}
