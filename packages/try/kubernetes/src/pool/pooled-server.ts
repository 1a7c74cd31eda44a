// A reusable API server that runs with a test suite's flags. Corral owns it, and resets it before
// and after each use.
import type { ChildProcess } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { poll, systemClock, spawnGuarded } from '@corral/kit';
import { findFreePort } from '@corral/fault-proxy/kubernetes';
import { crdKeyPrefix, isManagedByServer, jsonStorageFlags } from '../changes/stored-objects.js';
import { KubernetesApi } from '../control-plane/api.js';
import { Baseline } from '../control-plane/baseline.js';
import { formatFlags } from '../control-plane/control-plane.js';
import type { Secrets } from '../control-plane/secrets.js';
import { AuditLog } from './audit-log.js';
import { waitForAdmission, waitForCaches } from './caches.js';
import { backdateCrds } from './backdate-crds.js';
import { findInitialCrdWrites, findInstalledCrds } from './installed-crds.js';

export type ServerSpec = {
  /** Test runs with the same key can share a server. */
  readonly key: string;
  /** The path of kube-apiserver. */
  readonly binary: string;
  /** The server's command-line flags. If a flag names an input file, `content` holds that file's data. */
  readonly flags: readonly {
    readonly name: string;
    readonly value: string | undefined;
    readonly content: Buffer | undefined;
  }[];
  readonly variables: Readonly<Record<string, string | undefined>>;
};

export type PooledServerOptions = {
  readonly etcdServers: readonly string[];
  readonly secrets: Secrets;
  readonly store: Etcd3Client;
  readonly folder: string;
};

const [bootTimeoutMs, resetTimeoutMs] = [90_000, 10_000];
const initialObjectPaths = [
  ...['default', 'kube-system', 'kube-public', 'kube-node-lease'].map(
    (name) => `namespaces/${name}`,
  ),
  'namespaces/default/services/kubernetes',
];

export class PooledServer {
  readonly key: string;
  readonly prefix: string;
  /** The server's port on 127.0.0.1. It is set during `boot`. */
  port = 0;
  /** The working directory of the tests that used this server last. */
  cwd: string | undefined;
  readonly #options: PooledServerOptions;
  readonly #spec: ServerSpec;
  readonly #dir: string;
  readonly #audit: AuditLog;
  readonly #stopped = new AbortController();
  #process: ChildProcess | undefined;
  #api: KubernetesApi | undefined;
  #baseline: Baseline | undefined;
  #keptCrds: ReadonlySet<string> = new Set();
  #isRetired = false;

  constructor(options: PooledServerOptions, spec: ServerSpec, index: number) {
    this.#options = options;
    this.#spec = spec;
    this.key = spec.key;
    this.prefix = `/kept-${index}/`;
    this.#dir = join(options.folder, `kept-${index}`);
    this.#audit = new AuditLog(this.#dir);
    // Turn off the warning about too many listeners. A reset waits for the removal of all CRDs at once, and
    // each wait listens to this signal.
    setMaxListeners(0, this.#stopped.signal);
  }

  async boot(): Promise<void> {
    const { secrets, store } = this.#options;
    const { signal } = this.#stopped;
    this.port = await findFreePort();
    signal.throwIfAborted();
    this.#spawn();
    const { ca, front } = secrets;
    const api = new KubernetesApi({ url: `https://127.0.0.1:${this.port}`, ca, front });
    this.#api = api;
    const isReady = async (): Promise<true> => {
      await api.askForText('GET', '/readyz');
      for (const path of initialObjectPaths) await api.askForText('GET', `/api/v1/${path}`);
      return true;
    };
    const pollOptions = {
      clock: systemClock,
      what: 'a ready API server',
      timeoutMs: bootTimeoutMs,
      signal,
    };
    await poll(() => isReady().catch(() => undefined), pollOptions);
    this.#baseline = await Baseline.capture(store, this.prefix);
    // Backdate only the CRDs that were written at the start of the run. `findInstalledCrds` would not work here:
    // it finds nothing until envtest has polled API discovery, and a CRD may be established before that.
    const shouldBackdate = async (name: string): Promise<boolean> =>
      findInitialCrdWrites(await this.#audit.read()).names.has(name);
    backdateCrds(store, this.prefix, { shouldBackdate, signal }).catch(() => this.retire());
  }

  /**
   * Resets the server for tests that run in `cwd`. This also undoes any write from the previous tests that
   * arrived after `cleanUp`.
   */
  async prepareFor(cwd: string): Promise<void> {
    if (cwd !== this.cwd) this.#keptCrds = new Set();
    this.cwd = cwd;
    await this.#reset();
    this.#audit.clear();
  }

  /** Resets the server after use. Rejects if the server cannot be reused. */
  async cleanUp(): Promise<void> {
    const requests = await this.#audit.read();
    if (requests.length > 0) this.#keptCrds = findInstalledCrds(requests);
    await this.#reset();
    await waitForAdmission(requests, this.#stopped.signal);
  }

  /** Prevents the server from being reused once it is released. */
  retire(): void {
    this.#isRetired = true;
  }

  async stop(): Promise<void> {
    const process = this.#process;
    const isRunning = process !== undefined && !this.#stopped.signal.aborted;
    this.#stopped.abort();
    this.#api?.close();
    // SIGKILL is safe, because all state is in the store.
    if (isRunning && process.kill('SIGKILL')) await once(process, 'exit');
    rmSync(this.#dir, { recursive: true, force: true });
  }

  #spawn(): void {
    const { secrets, etcdServers } = this.#options;
    mkdirSync(this.#dir, { mode: 0o700 });
    const suiteArgs = this.#spec.flags.map(({ name, value, content }, i) => {
      if (content === undefined) return value === undefined ? `--${name}` : `--${name}=${value}`;
      // Copy the file, because envtest deletes its directories.
      const copy = join(this.#dir, `${i}-${name}`);
      writeFileSync(copy, content, { mode: 0o600 });
      return `--${name}=${copy}`;
    });
    const corralArgs = formatFlags({
      ...secrets.servingFlags,
      ...jsonStorageFlags,
      ...this.#audit.writeFlags(),
      'secure-port': String(this.port),
      'cert-dir': this.#dir,
      'etcd-servers': etcdServers.join(),
      'etcd-prefix': this.prefix.slice(0, -1),
    });
    const log = openSync(join(this.#dir, 'kube-apiserver.log'), 'a');
    const variables = Object.entries(this.#spec.variables).map((variable) => variable.join('='));
    this.#process = spawnGuarded(
      ['env', ...variables, this.#spec.binary, ...suiteArgs, ...corralArgs],
      log,
    );
    closeSync(log);
    for (const event of ['exit', 'error']) this.#process.once(event, () => this.#stopped.abort());
  }

  async #reset(): Promise<void> {
    const [api, baseline] = [this.#api, this.#baseline];
    if (this.#isRetired || api === undefined || baseline === undefined) {
      throw new Error('the API server cannot be reused');
    }
    const { signal } = this.#stopped;
    const restore = async (): Promise<true> => {
      const restored = await baseline.restore(
        (round) => (round === 1 ? Promise.resolve() : systemClock.sleep(50)),
        { shouldKeep: (key, value, isNew) => this.#shouldKeep(key, value, isNew) },
      );
      await waitForCaches(api, restored, signal);
      return true;
    };
    await poll(restore, { clock: systemClock, what: 'a reset', timeoutMs: resetTimeoutMs, signal });
  }

  #shouldKeep(key: string, value: string, isNew: boolean): boolean {
    if (key.startsWith(crdKeyPrefix)) return this.#keptCrds.has(key.slice(crdKeyPrefix.length));
    return isManagedByServer(key, value, isNew);
  }
}
