// The environment for operator tests: a long-running API server, shims for tests that start their
// own, and one fault proxy in front of all servers.
import { join } from 'node:path';
import { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';
import { KubernetesFaultProxy, findFreePort } from '@corral/witness/kubernetes';
import type { ObjectChange } from '@corral/witness/kubernetes';
import { ChangeLog } from './changes/change-log.js';
import { jsonStorageFlags, mainServerPrefix } from './changes/stored-objects.js';
import { Baseline } from './control-plane/baseline.js';
import { ControlPlane } from './control-plane/control-plane.js';
import type { ControlPlaneOptions } from './control-plane/control-plane.js';
import { ShimServer } from './envtest/shim-server.js';
import { EnvtestLauncher, envtestPrefix } from './envtest/launcher.js';
import type { ShimFiles } from './envtest/launcher.js';
import { ServerPool } from './pool/server-pool.js';

export type TestbedOptions = ControlPlaneOptions & {
  readonly files: ShimFiles;
  /** The client URLs for direct access to the store, bypassing faults. API servers use `etcdServers` instead. */
  readonly members: readonly string[];
  /**
   * Set this for a fault search, which runs the tests many times through `record`. API servers then
   * store objects as JSON, so that their changes can be read.
   */
  readonly isForSearch?: boolean;
};

export type RunRecording = {
  readonly hasReusedServer: boolean;
  /** Undefined if the changes could not be recorded completely. */
  readonly changes: readonly ObjectChange[] | undefined;
};

type Variables = Readonly<Record<string, string | undefined>>;

/** How long controllers get to react to a reset. */
const settleMs = 200;
/**
 * How long the store must stay unchanged before the baseline snapshot is taken. A readiness check
 * is not enough, because what controllers write at startup differs between Kubernetes versions.
 */
const quietMs = 500;

export class Testbed implements AsyncDisposable {
  /** The fault proxy in front of all API servers. */
  readonly witness = new KubernetesFaultProxy(systemClock);
  readonly #options: TestbedOptions;
  readonly #controlPlane: ControlPlane;
  readonly #store: Etcd3Client;
  readonly #changeLog: ChangeLog;
  readonly #pool: ServerPool;
  readonly #launcher: EnvtestLauncher;
  #shims: ShimServer | undefined;
  #baseline: Baseline | undefined;
  #initialGroups: readonly string[] = [];
  #variables: Variables = {};

  private constructor(options: TestbedOptions, controlPlane: ControlPlane) {
    this.#options = options;
    this.#controlPlane = controlPlane;
    this.#store = new Etcd3Client({ endpoints: options.members });
    this.#changeLog = new ChangeLog(this.#store);
    const sharedOptions = {
      ...options,
      secrets: controlPlane.secrets,
      store: this.#store,
      log: this.#changeLog,
    };
    this.#pool = new ServerPool(sharedOptions);
    this.#launcher = new EnvtestLauncher({
      ...sharedOptions,
      proxy: this.witness,
      pool: this.#pool,
    });
  }

  /** Throws `ClusterError` if the control plane does not start. */
  static async start(options: TestbedOptions): Promise<Testbed> {
    const flags = { ...options.flags, ...(options.isForSearch === true && jsonStorageFlags) };
    const testbed = new Testbed(options, await ControlPlane.start({ ...options, flags }));
    try {
      await testbed.#open();
    } catch (error) {
      await testbed[Symbol.asyncDispose]();
      throw error;
    }
    return testbed;
  }

  /** The environment variables for the test command. */
  get variables(): Variables {
    return this.#variables;
  }

  /**
   * Calls `run`, and records the objects that it changes. envtest gets pooled API servers during
   * the run, unless `needsNewServer` is set. Requires the `isForSearch` option.
   */
  async record<Result>(
    { needsNewServer = false }: { readonly needsNewServer?: boolean },
    run: () => Promise<Result>,
  ): Promise<Result & RunRecording> {
    this.#launcher.startRun({ reusesServers: !needsNewServer });
    await this.#changeLog.start(mainServerPrefix);
    const result = await run();
    return {
      ...result,
      hasReusedServer: this.#launcher.hasReusedServer,
      changes: await this.#changeLog.finish(),
    };
  }

  /** Restores the initial objects, and stops the servers that tests have left running. Throws `ClusterError`. */
  async reset(): Promise<void> {
    this.#shims?.stopAll();
    await this.#store.delete({ prefix: envtestPrefix });
    const hasControllers = this.#options.programs.controllers !== undefined;
    await this.#baseline?.restore(async (round) => {
      if (hasControllers || round > 1) await systemClock.sleep(settleMs);
    });
    // Wait until the previous run's CRDs have left API discovery. Otherwise a test that reinstalls
    // a CRD would mistake the stale entry for its own.
    await this.#controlPlane.until("the API server to drop the previous run's kinds", async () =>
      (await this.#listApiGroups()).every((name) => this.#initialGroups.includes(name)),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#shims?.close();
    this.witness.close();
    this.#changeLog.close();
    await this.#pool.close();
    this.#store.close();
    await this.#controlPlane[Symbol.asyncDispose]();
  }

  async #open(): Promise<void> {
    const { folder: dir } = this.#options;
    const { secrets, port } = this.#controlPlane;
    const openProxyPort = async (isDirect: boolean): Promise<string> => {
      const server = { port, ca: secrets.ca, front: secrets.front };
      const listenOptions = {
        host: '127.0.0.1',
        port: await findFreePort(),
        certificate: secrets.server,
      };
      return (await this.witness.standBefore({ ...listenOptions, server, isDirect })).url;
    };
    this.#shims = await ShimServer.open({
      ...this.#options,
      handleRequest: (request, signal) => this.#launcher.handleRequest(request, signal),
      dir: join(dir, 'bin'),
    });
    if (this.#options.isForSearch === true) await this.#shims.cacheHelp();
    this.#variables = {
      ...this.#shims.variables,
      KUBECONFIG: secrets.writeKubeconfig('operator', await openProxyPort(false)),
      CORRAL_DIRECT_KUBECONFIG: secrets.writeKubeconfig('test', await openProxyPort(true)),
      CORRAL_RECONCILE_ADDRESS:
        this.#options.isForSearch === true
          ? await this.witness.serveDirectCalls(() => this.#changeLog.flush())
          : undefined,
      // Otherwise kubectl caches discovery data for each port in the user's home directory.
      KUBECACHEDIR: join(dir, 'cache'),
      // Otherwise tests that run in a pod would use the surrounding cluster.
      KUBERNETES_SERVICE_HOST: undefined,
      KUBERNETES_SERVICE_PORT: undefined,
    };
    this.#initialGroups = await this.#listApiGroups();
    this.#baseline =
      this.#options.programs.controllers === undefined
        ? await Baseline.capture(this.#store)
        : await Baseline.captureWhenQuiet(this.#store, () => systemClock.sleep(quietMs));
  }

  async #listApiGroups(): Promise<readonly string[]> {
    type Groups = { readonly groups: readonly { readonly name: string }[] };
    return (await this.#controlPlane.api.ask<Groups>('GET', '/apis')).groups.map(
      ({ name }) => name,
    );
  }
}
