// The test environment for Kubernetes clients: an API server behind a fault proxy. An operator's
// tests run against it repeatedly, and its objects are cleared between runs.
import type { Cluster } from '@corral/cluster';
import type { KubernetesBinaries, Testbed } from '@corral/kubernetes';
import type { TestRun, RunOptions } from '@corral/fault-search';
import { directMemberUrls } from '../../temporary-cluster/boot.js';
import { recordTestOutput } from '../../temporary-cluster/recorded-output.js';
import { runUnderTest } from '../../temporary-cluster/test-environment.js';
import type {
  TestEnvironment,
  TestEnvironmentOptions,
} from '../../temporary-cluster/test-environment.js';
import { createRunSplitter } from './run-splitter.js';
import { startTestbed } from './testbed.js';

export class KubernetesTestEnvironment implements TestEnvironment {
  readonly #options: TestEnvironmentOptions;
  readonly #cluster: Cluster;
  readonly #testbed: Testbed;
  #hasRun = false;

  private constructor(options: TestEnvironmentOptions, cluster: Cluster, testbed: Testbed) {
    this.#options = options;
    this.#cluster = cluster;
    this.#testbed = testbed;
  }

  static async open(
    options: TestEnvironmentOptions,
    programs: KubernetesBinaries | undefined,
  ): Promise<KubernetesTestEnvironment> {
    const cluster = await options.boot();
    try {
      return new KubernetesTestEnvironment(
        options,
        cluster,
        await startTestbed(cluster, programs, options.context, { isForSearch: true }),
      );
    } catch (error) {
      await cluster.down();
      throw error;
    }
  }

  async run(runOptions: RunOptions = {}): Promise<TestRun> {
    await this.#testbed.witness.begin({ isNoted: false });
    if (this.#hasRun) await this.#testbed.reset();
    this.#hasRun = true;
    const assets = runOptions.userVariables?.['KUBEBUILDER_ASSETS'];
    return this.#testbed.record({ ...runOptions, cwd: runOptions.invocation?.cwd, assets }, () =>
      this.#runOnce(runOptions),
    );
  }

  async #runOnce(runOptions: RunOptions): Promise<TestRun> {
    const { failure: fault, vocabulary, spares, pause, inspector, onSplit } = runOptions;
    const { witness: faultProxy, variables } = this.#testbed;
    const clients = { kill: this.#options.kill, isNamed: true };
    // Use a member's own URL for `CORRAL_DIRECT_ENDPOINTS`, so that it differs from `ETCD_ENDPOINTS`. That
    // difference tells tests to skip their own fault injection.
    const [member] = await directMemberUrls(this.#cluster);
    const output = onSplit && recordTestOutput();
    if (output !== undefined) onSplit?.(createRunSplitter(this.#testbed, output));
    const result = await runUnderTest(this.#options, runOptions, {
      cluster: this.#cluster,
      output,
      variables: {
        ...variables,
        CORRAL_DIRECT_ENDPOINTS: member,
        // Keep a value of KUBEBUILDER_ASSETS that a Makefile has set to choose the Kubernetes version. envtest
        // still starts the shims, because the TEST_ASSET_* variables take precedence.
        KUBEBUILDER_ASSETS:
          runOptions.userVariables?.['KUBEBUILDER_ASSETS'] ?? variables['KUBEBUILDER_ASSETS'],
      },
      onStart: () =>
        faultProxy.begin({
          clients,
          spares,
          pause,
          look: inspector && (() => inspector.look()),
          ...(fault && { failure: fault }),
          ...(vocabulary && { vocabulary }),
        }),
    });
    const { usesDirect, seen: requests, fixedPorts } = faultProxy;
    return {
      ...result,
      protocol: 'kubernetes',
      failure: fault,
      usesDirect,
      fixedPorts,
      seen: [...requests],
    };
  }

  requestsSoFar(): number {
    const { seen: requests, usesDirect } = this.#testbed.witness;
    // Return at least 1 if the test has sent direct requests, because its direct reads are not recorded.
    return Math.max(requests.length, usesDirect ? 1 : 0);
  }

  async close(): Promise<void> {
    await this.#testbed[Symbol.asyncDispose]();
    await this.#cluster.down();
  }
}
