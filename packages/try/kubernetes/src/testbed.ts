// The environment for operator tests: a long-running API server, shims for tests that start their
// own, and one fault proxy in front of all servers.
import { join, resolve } from 'node:path';
import { Etcd3Client } from '@corral/etcd-client/v3';
import { ClusterError, systemClock } from '@corral/kit';
import { KubernetesFaultProxy, findFreePort } from '@corral/fault-proxy/kubernetes';
import { ChangeLog } from './changes/change-log.js';
import type { ObservedChanges } from './changes/recording.js';
import { jsonStorageFlags, mainServerPrefix } from './changes/stored-objects.js';
import { Baseline } from './control-plane/baseline.js';
import type { KubernetesBinaries } from './control-plane/binaries.js';
import { ControlPlane } from './control-plane/control-plane.js';
import type { ControlPlaneOptions } from './control-plane/control-plane.js';
import { Secrets } from './control-plane/secrets.js';
import type { ShimRequest } from './envtest/messages.js';
import { ShimServer } from './envtest/shim-server.js';
import { EnvtestLauncher, envtestPrefix } from './envtest/launcher.js';
import type { ShimFiles } from './envtest/launcher.js';
import { ServerPool } from './pool/server-pool.js';
import { TestRecorder } from './test-recorder.js';

/** Where a test command looks for the Kubernetes binaries. */
type BinaryLocation = {
  readonly cwd?: string | undefined;
  /** The command's own value of KUBEBUILDER_ASSETS. */
  readonly assets?: string | undefined;
};

type TestbedOptions = Omit<ControlPlaneOptions, 'programs' | 'secrets'> & {
  /**
   * The paths of the Kubernetes binaries. Undefined if the tests have yet to download the binaries. Until then,
   * KUBECONFIG points to no server.
   */
  readonly programs: KubernetesBinaries | undefined;
  /** Finds the binaries that a test command has downloaded or chosen. Throws `ClusterError` if there are none. */
  readonly findPrograms?: (location: BinaryLocation) => KubernetesBinaries;
  /**
   * Called if envtest needs kube-apiserver but the binary cannot be found. envtest itself would only report an
   * exit code.
   */
  readonly onMissingBinary?: (error: ClusterError) => void;
  readonly files: ShimFiles;
  /** The client URLs for direct access to the store, bypassing faults. API servers use `etcdServers` instead. */
  readonly members: readonly string[];
  /**
   * Set this for a fault search, which runs the tests many times through `record`. API servers then
   * store objects as JSON, so that their changes can be read.
   */
  readonly isForSearch?: boolean;
};

type RunRecording = {
  readonly objectChanges: ObservedChanges;
  readonly hasReusedServer: boolean;
};

type Variables = Readonly<Record<string, string | undefined>>;

/** How long controllers get to react to a reset. */
const settleMs = 200;
/**
 * How long the store must stay unchanged before the baseline snapshot is taken. A readiness check
 * is not enough, because what controllers write at startup differs between Kubernetes versions.
 */
const quietMs = 500;
/**
 * The placeholder URL in the kubeconfig files until an API server has started. No connection to port 0 can
 * succeed.
 */
const noServerUrl = 'https://127.0.0.1:0';

export class Testbed implements AsyncDisposable {
  /** The fault proxy in front of all API servers. */
  readonly witness = new KubernetesFaultProxy(systemClock);
  readonly #options: TestbedOptions;
  readonly #secrets: Secrets;
  readonly #store: Etcd3Client;
  readonly #changeLog: ChangeLog;
  readonly #pool: ServerPool;
  readonly #launcher: EnvtestLauncher;
  #programs: KubernetesBinaries | undefined;
  #missingBinaryError: ClusterError | undefined;
  #controlPlane: ControlPlane | undefined;
  #shims: ShimServer | undefined;
  #baseline: Baseline | undefined;
  #initialGroups: readonly string[] = [];
  #variables: Variables = {};

  private constructor(options: TestbedOptions) {
    this.#options = options;
    this.#secrets = new Secrets(options.folder);
    this.#store = new Etcd3Client({ endpoints: options.members });
    this.#changeLog = new ChangeLog(this.#store, systemClock);
    const sharedOptions = {
      ...options,
      secrets: this.#secrets,
      store: this.#store,
      log: this.#changeLog,
    };
    this.#pool = new ServerPool(sharedOptions);
    this.#launcher = new EnvtestLauncher({
      ...sharedOptions,
      findApiServer: (request) => this.#findApiServer(request),
      proxy: this.witness,
      pool: this.#pool,
    });
  }

  /** Starts a testbed. Throws `ClusterError` if the control plane does not start. */
  static async start(options: TestbedOptions): Promise<Testbed> {
    const testbed = new Testbed(options);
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
   * the run, unless `needsNewServer` is set. Requires the `isForSearch` option. Throws `ClusterError` if the run
   * needed kube-apiserver, and there is none.
   */
  async record<Result>(
    { needsNewServer = false, ...location }: BinaryLocation & { readonly needsNewServer?: boolean },
    run: () => Promise<Result>,
  ): Promise<Result & RunRecording> {
    if (this.#programs === undefined) {
      const programs = this.#tryFindPrograms(location);
      if (!(programs instanceof ClusterError)) await this.#startControlPlane(programs);
    }
    this.#launcher.startRun({ reusesServers: !needsNewServer });
    await this.#changeLog.start(mainServerPrefix);
    const result = await run();
    if (this.#missingBinaryError !== undefined) throw this.#missingBinaryError;
    return {
      ...result,
      hasReusedServer: this.#launcher.hasReusedServer,
      objectChanges: await this.#changeLog.finish(),
    };
  }

  /** Returns a recorder for the individual tests of the run that `record` is recording. */
  createTestRecorder(): TestRecorder {
    return new TestRecorder(this.#store, this.#changeLog, () => this.witness.waitUntilIdle());
  }

  /** Restores the initial objects, and stops the servers that tests have left running. Throws `ClusterError`. */
  async reset(): Promise<void> {
    this.#shims?.stopAll();
    await this.#store.delete({ prefix: envtestPrefix });
    const hasControllers = this.#programs?.controllers !== undefined;
    await this.#baseline?.restore(async (round) => {
      if (hasControllers || round > 1) await systemClock.sleep(settleMs);
    });
    // Wait until the previous run's CRDs have left API discovery. Otherwise a test that reinstalls
    // a CRD would mistake the stale entry for its own.
    const controlPlane = this.#controlPlane;
    await controlPlane?.until("the API server to drop the previous run's kinds", async () =>
      (await listApiGroups(controlPlane)).every((name) => this.#initialGroups.includes(name)),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#shims?.close();
    this.witness.close();
    this.#changeLog.close();
    await this.#pool.close();
    this.#store.close();
    await this.#controlPlane?.[Symbol.asyncDispose]();
  }

  async #open(): Promise<void> {
    const { folder: dir, programs, isForSearch = false } = this.#options;
    this.#shims = await ShimServer.open({
      ...this.#options,
      handleRequest: (request, signal) => this.#launcher.handleRequest(request, signal),
      dir: join(dir, 'bin'),
    });
    this.#variables = {
      ...this.#shims.variables,
      KUBECONFIG: this.#secrets.writeKubeconfig('operator', noServerUrl),
      CORRAL_DIRECT_KUBECONFIG: this.#secrets.writeKubeconfig('test', noServerUrl),
      CORRAL_RECONCILE_ADDRESS: isForSearch
        ? await this.witness.serveDirectCalls(() => this.#changeLog.flush())
        : undefined,
      // Without this variable, kubectl caches discovery data for each port in the user's home directory.
      KUBECACHEDIR: join(dir, 'cache'),
      // Unset these variables, so that tests that run in a pod do not use the pod's own cluster.
      KUBERNETES_SERVICE_HOST: undefined,
      KUBERNETES_SERVICE_PORT: undefined,
    };
    if (programs !== undefined) await this.#startControlPlane(programs);
  }

  /** Starts the server for KUBECONFIG, and points the kubeconfig files to it. */
  async #startControlPlane(programs: KubernetesBinaries): Promise<void> {
    const { isForSearch = false } = this.#options;
    const secrets = this.#secrets;
    this.#programs = programs;
    const flags = { ...this.#options.flags, ...(isForSearch && jsonStorageFlags) };
    const controlPlane = await ControlPlane.start({ ...this.#options, programs, secrets, flags });
    this.#controlPlane = controlPlane;
    for (const user of ['operator', 'test'] as const) {
      const { url } = await this.witness.standBefore({
        host: '127.0.0.1',
        port: await findFreePort(),
        certificate: secrets.server,
        server: { port: controlPlane.port, ca: secrets.ca, front: secrets.front },
        isDirect: user === 'test',
      });
      secrets.writeKubeconfig(user, url);
    }
    if (programs.kubectl !== undefined) this.#shims?.linkKubectl(programs.kubectl);
    if (isForSearch) await this.#shims?.cacheHelp(programs.apiServer);
    this.#initialGroups = await listApiGroups(controlPlane);
    this.#baseline =
      programs.controllers === undefined
        ? await Baseline.capture(this.#store)
        : await Baseline.captureWhenQuiet(this.#store, () => systemClock.sleep(quietMs));
  }

  /**
   * Returns the path of the real kube-apiserver. This is decided each time envtest starts a server, because a
   * Makefile may have downloaded the binary, or chosen another version.
   */
  #findApiServer({ cwd, assets = '' }: ShimRequest): string {
    const usesDefaultAssets =
      assets === '' || resolve(cwd, assets) === this.#variables['KUBEBUILDER_ASSETS'];
    if (usesDefaultAssets && this.#programs !== undefined) return this.#programs.apiServer;
    const result = this.#tryFindPrograms({
      cwd,
      assets: usesDefaultAssets ? undefined : resolve(cwd, assets),
    });
    if (!(result instanceof ClusterError)) return result.apiServer;
    if (this.#programs !== undefined) return this.#programs.apiServer;
    if (this.#missingBinaryError === undefined) this.#options.onMissingBinary?.(result);
    this.#missingBinaryError = result;
    throw result;
  }

  #tryFindPrograms(location: BinaryLocation): KubernetesBinaries | ClusterError {
    try {
      const programs = this.#options.findPrograms?.(location);
      return programs ?? new ClusterError('E_PROGRAM_MISSING', 'kube-apiserver was not found');
    } catch (error) {
      if (error instanceof ClusterError) return error;
      throw error;
    }
  }
}

async function listApiGroups({ api }: ControlPlane): Promise<readonly string[]> {
  type Groups = { readonly groups: readonly { readonly name: string }[] };
  return (await api.ask<Groups>('GET', '/apis')).groups.map(({ name }) => name);
}
