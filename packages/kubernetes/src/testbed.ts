// The environment for operator tests: a long-running API server, shims for tests that start their
// own, and one fault proxy in front of all servers.
import { join } from 'node:path';
import { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';
import { KubernetesWitness, freePort } from '@corral/witness/kubernetes';
import type { ObjectChange } from '@corral/witness/kubernetes';
import { ChangeLog } from './changes/change-log.js';
import { jsonStorage, ownPrefix } from './changes/stored.js';
import { Baseline } from './control-plane/baseline.js';
import { ControlPlane } from './control-plane/control-plane.js';
import type { ControlPlaneOptions } from './control-plane/control-plane.js';
import { StandIns } from './envtest/stand-ins.js';
import { Starts, envtestPrefix } from './envtest/starts.js';
import type { OwnFiles } from './envtest/starts.js';
import { Pool } from './kept/pool.js';

export type TestbedOptions = ControlPlaneOptions & {
  readonly files: OwnFiles;
  /** The client URLs for direct access to the store, bypassing faults. API servers use `etcdServers` instead. */
  readonly members: readonly string[];
  /** Set this if the tests run many times, each time through `record`. API servers then store objects as JSON. */
  readonly isForSearch?: boolean;
};

/** What a run did on its API servers. */
export type Recorded = {
  readonly hasReusedServer: boolean;
  /** Undefined if the changes could not be recorded completely. */
  readonly changes: readonly ObjectChange[] | undefined;
};

type Variables = Readonly<Record<string, string | undefined>>;

/** How long controllers get to react to a reset. */
const settlingMs = 200;
/**
 * How long the store must be unchanged before the baseline is taken. A readiness check is not
 * enough, because Kubernetes versions differ in what their controllers write at startup.
 */
const quietMs = 500;

export class Testbed implements AsyncDisposable {
  /** The fault proxy in front of all API servers. */
  readonly witness = new KubernetesWitness(systemClock);
  readonly #options: TestbedOptions;
  readonly #plane: ControlPlane;
  readonly #store: Etcd3Client;
  readonly #log: ChangeLog;
  readonly #pool: Pool;
  readonly #starts: Starts;
  #standIns: StandIns | undefined;
  #baseline: Baseline | undefined;
  #groups: readonly string[] = [];
  #variables: Variables = {};

  private constructor(options: TestbedOptions, plane: ControlPlane) {
    this.#options = options;
    this.#plane = plane;
    this.#store = new Etcd3Client({ endpoints: options.members });
    this.#log = new ChangeLog(this.#store);
    const shared = { ...options, secrets: plane.secrets, store: this.#store, log: this.#log };
    this.#pool = new Pool(shared);
    this.#starts = new Starts({ ...shared, witness: this.witness, pool: this.#pool });
  }

  /** Throws `ClusterError` if the control plane does not start. */
  static async start(options: TestbedOptions): Promise<Testbed> {
    const flags = { ...options.flags, ...(options.isForSearch === true && jsonStorage) };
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
   * Calls `run` and records its changes. During the run, envtest gets pooled API servers unless
   * `needsNewServer` is set. Requires `isForSearch`.
   */
  async record<Ran>(
    { needsNewServer = false }: { readonly needsNewServer?: boolean },
    run: () => Promise<Ran>,
  ): Promise<Ran & Recorded> {
    this.#starts.begin({ keepsServers: !needsNewServer });
    await this.#log.begin(ownPrefix);
    const ran = await run();
    return {
      ...ran,
      hasReusedServer: this.#starts.hasReusedServer,
      changes: await this.#log.end(),
    };
  }

  /** Restores the initial objects, and stops the servers that tests have left running. Throws `ClusterError`. */
  async reset(): Promise<void> {
    this.#standIns?.clear();
    await this.#store.delete({ prefix: envtestPrefix });
    const hasControllers = this.#options.programs.controllers !== undefined;
    await this.#baseline?.settle(async (round) => {
      if (hasControllers || round > 1) await systemClock.sleep(settlingMs);
    });
    // Tests that define a kind again wait for it to appear in discovery, so the old definition must
    // be gone from there.
    await this.#plane.until("the API server to drop the previous run's kinds", async () =>
      (await this.#groupsNow()).every((name) => this.#groups.includes(name)),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#standIns?.close();
    this.witness.close();
    this.#log.close();
    await this.#pool.close();
    this.#store.close();
    await this.#plane[Symbol.asyncDispose]();
  }

  async #open(): Promise<void> {
    const { folder } = this.#options;
    const { secrets, port } = this.#plane;
    const frontOf = async (isDirect: boolean): Promise<string> => {
      const server = { port, ca: secrets.ca, front: secrets.front };
      const own = { host: '127.0.0.1', port: await freePort(), certificate: secrets.server };
      return (await this.witness.standBefore({ ...own, server, isDirect })).url;
    };
    this.#standIns = await StandIns.open({
      ...this.#options,
      answer: (question, gone) => this.#starts.answer(question, gone),
      folder: join(folder, 'bin'),
    });
    if (this.#options.isForSearch === true) await this.#standIns.cacheHelp();
    this.#variables = {
      ...this.#standIns.variables,
      KUBECONFIG: secrets.writeKubeconfig('operator', await frontOf(false)),
      CORRAL_DIRECT_KUBECONFIG: secrets.writeKubeconfig('test', await frontOf(true)),
      // Otherwise kubectl caches discovery data for each port in the user's home directory.
      KUBECACHEDIR: join(folder, 'cache'),
      // Otherwise tests that run in a pod would use the surrounding cluster.
      KUBERNETES_SERVICE_HOST: undefined,
      KUBERNETES_SERVICE_PORT: undefined,
    };
    this.#groups = await this.#groupsNow();
    this.#baseline =
      this.#options.programs.controllers === undefined
        ? await Baseline.of(this.#store)
        : await Baseline.whenQuiet(this.#store, () => systemClock.sleep(quietMs));
  }

  async #groupsNow(): Promise<readonly string[]> {
    type Groups = { readonly groups: readonly { readonly name: string }[] };
    return (await this.#plane.api.ask<Groups>('GET', '/apis')).groups.map(({ name }) => name);
  }
}
