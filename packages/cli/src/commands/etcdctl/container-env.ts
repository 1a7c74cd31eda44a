// Formats the output of `corral env --container`. Unquoted `NAME=VALUE` lines are the one format that
// `docker run --env-file`, Compose and a shell all read.
import type { Cluster, NodeStatus } from '@corral/cluster';
import { describeClientNetwork } from '@corral/cluster';

export function formatContainerEnv(
  cluster: Cluster,
  nodes: readonly NodeStatus[],
  api: string | undefined,
): string {
  const { network, endpoints, canSync } = describeClientNetwork(
    cluster,
    nodes.map(({ name }) => name),
  );
  const lines = [
    `# docker run --network ${network} --env-file THIS_FILE IMAGE`,
    '# Compose: save this as .env, give the service "env_file: .env", and add',
    '#   networks: { default: { name: $CORRAL_NETWORK, external: true } }',
    ...(canSync
      ? []
      : [
          "# The members advertise the host's URLs, so turn off endpoint sync (etcdctl v2: --no-sync).",
        ]),
    `CORRAL_NETWORK=${network}`,
    `CORRAL_URL=${endpoints[0] ?? ''}`,
    `ETCD_ENDPOINTS=${endpoints.join(',')}`,
    `ETCDCTL_ENDPOINTS=${endpoints.join(',')}`,
    ...(api === undefined ? [] : [`ETCDCTL_API=${api.slice(1)}`]),
  ];
  return `${lines.join('\n')}\n`;
}
