// An API server of Kubernetes on a store, with the controllers and the scheduler, as processes of this machine.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, openSync, closeSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { issueCertificates, poll, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { KubernetesApi } from './api.js';
import type { Programs } from './programs.js';

/** Its first start makes the objects that each cluster has. */
const readyMs = 90_000;

type Server = { readonly process: ChildProcess; readonly log: string };

export class ControlPlane implements AsyncDisposable {
  readonly api: KubernetesApi;
  readonly #servers: readonly Server[];

  private constructor(api: KubernetesApi, servers: readonly Server[]) {
    this.api = api;
    this.#servers = servers;
  }

  /** `folder` is made, and takes certificates and logs. Resolves when the API server is ready. */
  static async start(options: {
    readonly programs: Programs;
    readonly etcdServers: readonly string[];
    readonly folder: string;
  }): Promise<ControlPlane> {
    const { programs, etcdServers, folder } = options;
    const port = await freePort();
    const url = `https://127.0.0.1:${port}`;
    const files = writeSecrets(folder, url);
    const { accountsKey, accountsPublicKey, kubeconfig } = files;
    const apiServer = run(folder, programs.apiServer, {
      'etcd-servers': etcdServers.join(),
      'bind-address': '127.0.0.1',
      'secure-port': String(port),
      'tls-cert-file': files.certificate,
      'tls-private-key-file': files.key,
      'token-auth-file': files.tokens,
      'authorization-mode': 'RBAC',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-signing-key-file': accountsKey,
      'service-account-key-file': accountsPublicKey,
      'service-cluster-ip-range': '10.96.0.0/16',
    });
    const api = new KubernetesApi({ url, token: files.token, ca: files.ca });
    const servers = [apiServer];
    const plane = new ControlPlane(api, servers);
    try {
      await plane.#ready();
    } catch (error) {
      await plane[Symbol.asyncDispose]();
      throw error;
    }
    // There is one of each, so none needs a lease to lead.
    const usual = { kubeconfig, 'leader-elect': 'false', 'secure-port': '0' };
    servers.push(
      run(folder, programs.controllerManager, {
        ...usual,
        'service-account-private-key-file': accountsKey,
        'root-ca-file': files.authority,
      }),
      run(folder, programs.scheduler, usual),
    );
    return plane;
  }

  /** Throws an error with the end of its log when one of the programs has ended. */
  check(): void {
    for (const { process, log } of this.#servers) {
      if (process.exitCode === null && process.signalCode === null) continue;
      const end = readFileSync(log, 'utf8').trimEnd().split('\n').slice(-8).join('\n');
      throw new Error(`${basename(log, '.log')} has ended:\n${end}`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.api.close();
    for (const { process } of this.#servers) {
      if (process.exitCode !== null || process.signalCode !== null) continue;
      const ended = once(process, 'exit');
      // They keep nothing: the store has it all.
      process.kill('SIGKILL');
      await ended;
    }
  }

  async #ready(): Promise<void> {
    await poll(
      async () => {
        this.check();
        return this.api.ask('GET', '/api/v1/namespaces/default').catch(() => undefined);
      },
      { clock: systemClock, what: 'the API server', timeoutMs: readyMs },
    );
  }
}

function run(folder: string, program: string, flags: Readonly<Record<string, string>>): Server {
  const log = join(folder, `${basename(program)}.log`);
  const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const output = openSync(log, 'a');
  const process = spawn(program, words, { stdio: ['ignore', output, output] });
  closeSync(output);
  return { process, log };
}

/** Certificates, the token of an administrator, and the keys that service accounts are signed with. */
function writeSecrets(folder: string, url: string) {
  mkdirSync(folder, { recursive: true });
  const write = (name: string, text: string): string => {
    const file = join(folder, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  };
  const { authority, server } = issueCertificates({
    authorityName: 'trial',
    hosts: ['127.0.0.1'],
    now: systemClock.wallTime(),
  });
  const accounts = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const token = randomUUID();
  const access = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name: 'trial',
        cluster: {
          server: url,
          'certificate-authority-data': Buffer.from(authority).toString('base64'),
        },
      },
    ],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'trial', context: { cluster: 'trial', user: 'admin' } }],
    'current-context': 'trial',
  };
  return {
    token,
    ca: authority,
    authority: write('ca.crt', authority),
    certificate: write('server.crt', server.cert),
    key: write('server.key', server.key),
    tokens: write('tokens.csv', `${token},admin,admin,system:masters\n`),
    accountsKey: write('accounts.key', accounts.privateKey),
    accountsPublicKey: write('accounts.pub', accounts.publicKey),
    kubeconfig: write('kubeconfig', JSON.stringify(access)),
  };
}
