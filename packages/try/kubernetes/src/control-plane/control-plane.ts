// Runs a Kubernetes API server as a host process, backed by etcd. Optionally also runs the
// controller manager, the scheduler and fake nodes.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  ClusterError,
  PollTimeoutError,
  errorMessage,
  poll,
  systemClock,
  spawnGuarded,
} from '@corral/kit';
import { findFreePort } from '@corral/fault-proxy/kubernetes';
import { KubernetesApi } from './api.js';
import { areControllersReady } from './controllers-ready.js';
import type { ListedObject } from './controllers-ready.js';
import { runFakeNodes } from './fake-nodes.js';
import type { KubernetesBinaries } from './binaries.js';
import { Secrets } from './secrets.js';

/**
 * How long to wait for the control plane to be ready. This is generous, because the first start creates all of
 * a cluster's default objects.
 */
const readyTimeoutMs = 90_000;
const nodeNames = ['node-1', 'node-2', 'node-3'];
const logLinesMax = 8;

/**
 * The flags that make an API server advertise 127.0.0.1. Without these flags, the server looks for a
 * non-loopback address, which the host may not have. It accepts a loopback address only if it publishes no
 * endpoints for the `kubernetes` service.
 */
export const loopbackAdvertiseFlags = {
  'advertise-address': '127.0.0.1',
  'endpoint-reconciler-type': 'none',
};

export type ControlPlaneOptions = {
  readonly programs: KubernetesBinaries;
  readonly etcdServers: readonly string[];
  /** The directory for certificates and logs. It is created if necessary. */
  readonly folder: string;
  readonly flags?: Flags;
  /** The certificates and tokens to use. By default, new ones are created in `folder`. */
  readonly secrets?: Secrets;
  readonly signal?: AbortSignal;
};

type Flags = Readonly<Record<string, string>>;

export class ControlPlane implements AsyncDisposable {
  readonly api: KubernetesApi;
  readonly secrets: Secrets;
  /** The API server's port on 127.0.0.1. */
  readonly port: number;
  readonly #options: ControlPlaneOptions;
  readonly #servers: { readonly process: ChildProcess; readonly log: string }[] = [];
  readonly #stopped = new AbortController();
  #nodeError: string | undefined;

  private constructor(options: ControlPlaneOptions, port: number) {
    this.#options = options;
    this.port = port;
    this.secrets = options.secrets ?? new Secrets(options.folder);
    const [token, ca] = [this.secrets.tokenOf('admin'), this.secrets.ca];
    this.api = new KubernetesApi({ url: `https://127.0.0.1:${port}`, token, ca });
  }

  /**
   * Starts a control plane. Resolves when the API server is ready and, if controllers were requested, pods can
   * run. Throws `ClusterError`.
   */
  static async start(options: ControlPlaneOptions): Promise<ControlPlane> {
    const controlPlane = new ControlPlane(options, await findFreePort());
    try {
      const accountsKey = controlPlane.secrets.writeAccountsKey();
      await controlPlane.#startApiServer(accountsKey);
      await controlPlane.#startControllers(accountsKey);
    } catch (error) {
      await controlPlane[Symbol.asyncDispose]();
      throw error;
    }
    return controlPlane;
  }

  /**
   * Throws `ClusterError` E_FAILED if a process has exited (with the end of its log), or if the
   * fake nodes have failed.
   */
  check(): void {
    for (const { process, log } of this.#servers) {
      if (process.exitCode === null && process.signalCode === null) continue;
      const logTail = readFileSync(log, 'utf8')
        .trimEnd()
        .split('\n')
        .slice(-logLinesMax)
        .join('\n');
      throw new ClusterError('E_FAILED', `${basename(log, '.log')} has exited:\n${logTail}`);
    }
    if (this.#nodeError === undefined) return;
    throw new ClusterError('E_FAILED', `the nodes have failed: ${this.#nodeError}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    this.api.close();
    for (const { process } of this.#servers) {
      if (process.exitCode !== null || process.signalCode !== null) continue;
      const exited = once(process, 'exit');
      // SIGKILL is safe, because all state is in the store.
      process.kill('SIGKILL');
      await exited;
    }
  }

  /** Polls until `condition` is true. Throws `ClusterError` on a timeout, or if a process exits in the meantime. */
  async until(description: string, condition: () => Promise<boolean>): Promise<void> {
    const { signal } = this.#options;
    const attempt = async (): Promise<true | undefined> => {
      this.check();
      return (await condition().catch(() => false)) || undefined;
    };
    const pollOptions = {
      clock: systemClock,
      what: description,
      timeoutMs: readyTimeoutMs,
      ...(signal && { signal }),
    };
    await poll(attempt, pollOptions).catch((error: unknown) => {
      throw error instanceof PollTimeoutError
        ? new ClusterError('E_TIMEOUT', error.message)
        : error;
    });
  }

  async #startApiServer(accountsKey: string): Promise<void> {
    const { programs: binaries, etcdServers } = this.#options;
    this.#spawn(binaries.apiServer, {
      ...this.secrets.servingFlags,
      'etcd-servers': etcdServers.join(),
      'secure-port': String(this.port),
      ...loopbackAdvertiseFlags,
      'token-auth-file': this.secrets.writeTokens(),
      'authorization-mode': 'RBAC',
      'allow-privileged': 'true',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-signing-key-file': accountsKey,
      'service-account-key-file': accountsKey,
      'service-cluster-ip-range': '10.96.0.0/16',
      // Disable the ServiceAccount admission plugin if no controllers run, as envtest does. The plugin requires a
      // service account for each pod, and only the controllers create those accounts.
      ...(binaries.controllers === undefined && { 'disable-admission-plugins': 'ServiceAccount' }),
      ...this.#options.flags,
    });
    await this.until('a ready API server', async () => {
      await this.api.askForText('GET', '/readyz');
      return this.#assertExists('/api/v1/namespaces/default/services/kubernetes');
    });
  }

  async #startControllers(accountsKey: string): Promise<void> {
    const { controllers } = this.#options.programs;
    if (controllers === undefined) return;
    const kubeconfig = this.secrets.writeKubeconfig('admin', this.api.url);
    // Each component has only one instance, so leader election is not needed.
    const commonFlags = { kubeconfig, 'leader-elect': 'false', 'secure-port': '0' };
    this.#spawn(controllers.manager, {
      ...commonFlags,
      'service-account-private-key-file': accountsKey,
      'root-ca-file': this.secrets.caFile,
      // Override the default directory, a system path that the controller manager would try to create at startup.
      'flex-volume-plugin-dir': join(this.#options.folder, 'volume-plugins'),
    });
    this.#spawn(controllers.scheduler, commonFlags);
    runFakeNodes(this.api, nodeNames, {
      signal: this.#stopped.signal,
      onError: (error) => (this.#nodeError ??= errorMessage(error)),
    });
    const list = async (path: string): Promise<readonly ListedObject[]> =>
      (await this.api.ask<{ items: ListedObject[] }>('GET', path)).items;
    await this.until('start of the Kubernetes controllers', () =>
      areControllersReady(list, nodeNames.length),
    );
  }

  async #assertExists(path: string): Promise<true> {
    await this.api.ask('GET', path);
    return true;
  }

  #spawn(binary: string, flags: Flags): void {
    const log = join(this.#options.folder, `${basename(binary)}.log`);
    const output = openSync(log, 'a');
    this.#servers.push({ process: spawnGuarded([binary, ...formatFlags(flags)], output), log });
    closeSync(output);
  }
}

export function formatFlags(flags: Flags): readonly string[] {
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}
