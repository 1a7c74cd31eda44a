// Starts etcd and an API server as controller-runtime's envtest does. It is used by tests that run
// a `Testbed` in process.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { poll, systemClock } from '@corral/kit';
import { freePorts, createTestAuthority } from '@corral/kit/testing';

export type ApiResponse = { readonly status: number; readonly body: string };
export type Credentials =
  | { readonly cert: Buffer; readonly key: Buffer }
  | { readonly token: string };
export type Flags = Readonly<Record<string, string>>;
type Options = {
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly flags?: Flags;
};

export const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

export class FakeEnvtest implements AsyncDisposable {
  readonly etcdUrl: string;
  readonly #options: Options;
  readonly #port: number;
  readonly #dir: string;
  readonly #servingCa: ReturnType<typeof createTestAuthority>;
  readonly #clientCa: ReturnType<typeof createTestAuthority>;
  readonly #adminCredentials: Credentials;
  /** The API server comes first, so that it is stopped before etcd. */
  readonly #processes: ChildProcess[] = [];

  private constructor(options: Options, etcdPort: number, port: number) {
    this.#options = options;
    this.etcdUrl = `http://127.0.0.1:${etcdPort}`;
    this.#port = port;
    this.#dir = mkdtempSync(join(options.cwd, 'envtest-'));
    this.#servingCa = createTestAuthority(this.#dir, 'serving');
    this.#servingCa.issue('apiserver');
    this.#clientCa = createTestAuthority(this.#dir, 'client-cert-auth-ca');
    this.#adminCredentials = this.addUser('admin', ['system:masters']);
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    writeFileSync(join(this.#dir, 'sa.key'), privateKey.export({ type: 'sec1', format: 'pem' }));
  }

  static async start(options: Options): Promise<FakeEnvtest> {
    const [etcdPort = 0, peerPort = 0, port = 0] = await freePorts(3);
    const environment = new FakeEnvtest(options, etcdPort, port);
    const { etcdUrl } = environment;
    environment.#spawn('TEST_ASSET_ETCD', {
      'advertise-client-urls': etcdUrl,
      'data-dir': join(environment.#dir, 'data'),
      'listen-client-urls': etcdUrl,
      'listen-peer-urls': `http://127.0.0.1:${peerPort}`,
    });
    await waitUntil(async () => (await fetch(`${etcdUrl}/health`)).ok);
    await environment.#startApiServer();
    return environment;
  }

  addUser(name: string, groups: readonly string[]): Credentials {
    const { cert, key } = this.#clientCa.issue(name, { groups });
    return { cert: readFileSync(cert), key: readFileSync(key) };
  }

  /** Creates or updates a CRD and waits until it is served, as envtest does on startup. */
  async installCrd(crd: { readonly metadata: { readonly name: string } }): Promise<void> {
    const path = `${crdsPath}/${crd.metadata.name}`;
    const existing = await this.request('GET', path);
    if (existing.status === 404) await this.request('POST', crdsPath, crd);
    else {
      const { resourceVersion } = (JSON.parse(existing.body) as { metadata: Flags }).metadata;
      await this.request('PUT', path, { ...crd, metadata: { ...crd.metadata, resourceVersion } });
    }
    await this.waitForDiscovery(crd.metadata.name);
  }

  async waitForDiscovery(name: string): Promise<void> {
    const [plural = '', ...group] = name.split('.');
    await waitUntil(async () =>
      (await this.request('GET', `/apis/${group.join('.')}/v1`)).body.includes(`"${plural}"`),
    );
  }

  async request(
    method: string,
    path: string,
    object?: object,
    credentials = this.#adminCredentials,
  ): Promise<ApiResponse> {
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const httpRequest = request(`https://127.0.0.1:${this.#port}${path}`, {
      method,
      agent: false,
      ca: readFileSync(this.#servingCa.cert),
      ...('cert' in credentials && credentials),
      headers: {
        'content-type': contentType,
        'user-agent': 'suite.test',
        ...('token' in credentials && { authorization: `Bearer ${credentials.token}` }),
      },
    }).end(object && JSON.stringify(object));
    const [response] = (await once(httpRequest, 'response')) as [IncomingMessage];
    return { status: response.statusCode ?? 0, body: await text(response) };
  }

  async restartApiServer(): Promise<void> {
    await stopProcesses(this.#processes.splice(0, 1), 'SIGTERM');
    await this.#startApiServer();
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    await stopProcesses(this.#processes.splice(0), signal);
    rmSync(this.#dir, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop('SIGTERM');
  }

  async #startApiServer(): Promise<void> {
    this.#spawn('TEST_ASSET_KUBE_APISERVER', {
      'authorization-mode': 'RBAC',
      'bind-address': '127.0.0.1',
      'cert-dir': this.#dir,
      'client-ca-file': this.#clientCa.cert,
      'disable-admission-plugins': 'ServiceAccount',
      'etcd-servers': this.etcdUrl,
      'secure-port': String(this.#port),
      'service-account-issuer': `https://127.0.0.1:${this.#port}/`,
      'service-account-key-file': join(this.#dir, 'sa.key'),
      'service-account-signing-key-file': join(this.#dir, 'sa.key'),
      'service-cluster-ip-range': '10.0.0.0/24',
      ...this.#options.flags,
    });
    await waitUntil(async () => (await this.request('GET', '/healthz')).status === 200);
    await waitUntil(
      async () => (await this.request('GET', '/api/v1/namespaces/default')).status === 200,
    );
  }

  #spawn(variable: string, flags: Flags): void {
    const { variables, cwd } = this.#options;
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    this.#processes.unshift(spawn(variables[variable] ?? '', args, { cwd, stdio: 'ignore' }));
  }
}

async function stopProcesses(
  processes: readonly ChildProcess[],
  signal: NodeJS.Signals,
): Promise<void> {
  for (const child of processes) if (child.kill(signal)) await once(child, 'exit');
}

export async function waitUntil(condition: () => Promise<boolean>): Promise<void> {
  const check = async (): Promise<true | undefined> =>
    (await condition().catch(() => false)) || undefined;
  await poll(check, { clock: systemClock, what: 'the API server', timeoutMs: 60_000 });
}
