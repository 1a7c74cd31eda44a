// Sets up `corral run --kubernetes`: a control plane and the `fail-next` API.
import { createRequestFaultClient } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { KubernetesBinaries } from '@corral/kubernetes';
import { requestFaultKinds } from '@corral/fault-proxy';
import { bypassHelp } from '@corral/fault-proxy/kubernetes';
import type { Context } from '../../context/context.js';
import type { RunHarness } from '../../temporary-cluster/run-harness.js';
import { startTestbed } from './testbed.js';

const recoveryTimeoutMs = 60_000;
/** The `killed-*` faults are excluded, because only `corral try` knows which processes it may kill. */
const faultKinds = requestFaultKinds.kubernetes.filter((kind) => !kind.startsWith('killed-'));
const noLongerReachedMessage =
  "this run sent no requests to Corral's API server, although earlier runs did, so no fault could affect it. The tests may have been skipped.";
const testCacheRemedies = [
  'run Gradle with --rerun after the test task, or it skips tests that are up to date',
  'run go test with -count=1, or it prints cached results',
] as const;

export async function createKubernetesHarness(
  cluster: Cluster,
  programs: KubernetesBinaries | undefined,
  context: Context,
): Promise<RunHarness> {
  const testbed = await startTestbed(cluster, programs, context, {
    onMissingBinary: context.reportError,
  });
  const requests = createRequestFaultClient(testbed.witness);
  const { pageUrl: dashboardUrl } = cluster;
  const failNextServer = await (
    dashboardUrl === undefined
      ? undefined
      : context.startFailNextServer({ page: dashboardUrl, requests, kinds: faultKinds })
  )?.catch(async (error: unknown) => {
    await testbed[Symbol.asyncDispose]();
    throw error;
  });
  let wasReached = false;
  return {
    variables: {
      ...testbed.variables,
      ...(failNextServer && { CORRAL_API_URL: `${failNextServer.url}api/v1` }),
    },
    bypassError() {
      if (testbed.witness.isReached) return undefined;
      if (wasReached)
        return new ClusterError('E_FAILED', noLongerReachedMessage, {
          remedies: testCacheRemedies,
        });
      const message = `no request reached Corral's API server, so no fault can affect the tests. ${bypassHelp.said}`;
      return new ClusterError('E_FAILED', message, { remedies: bypassHelp.remedies });
    },
    async reset() {
      wasReached ||= testbed.witness.isReached;
      await requests.forget();
      await cluster.heal();
      await cluster.waitFor.healthy({ within: recoveryTimeoutMs });
      await testbed.witness.begin({ isNoted: false });
      await testbed.reset();
    },
    async close() {
      await failNextServer?.close();
      await testbed[Symbol.asyncDispose]();
    },
  };
}
