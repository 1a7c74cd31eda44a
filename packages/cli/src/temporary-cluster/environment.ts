// Builds the environment variables through which the test command finds its temporary cluster.
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { withMarkerVariables } from '@corral/kit';
import { besideProxies } from '../context/proxies.js';
import type { Environment } from '../context/proxies.js';
import { withEtcdctlInFront } from './etcdctl-in-front.js';
import { goFlagsIn } from './go-flags.js';

/** A protocol's changes to the standard environment. */
export type Additions = {
  /** URLs to use instead of the members' endpoints. */
  readonly urls?: readonly string[];
  /** The cluster's endpoints, if already known. Passing them saves a status query. */
  readonly endpoints?: readonly string[];
  readonly variables: Environment;
  /** Applied last, for values that depend on other variables. */
  readonly complete?: (environment: Environment) => Environment;
};

export async function environmentIn(
  cluster: Cluster,
  given: Environment,
  { urls, endpoints, variables, complete = (environment) => environment }: Additions,
): Promise<Environment> {
  const members = endpoints ?? (await cluster.endpoints());
  const page = cluster.pageUrl;
  const asked = urls ?? members;
  return complete({
    ...besideProxies(given, cluster.plan, members),
    ...withEtcdctlInFront(given, join(cluster.folder, 'in-front')),
    ETCD_ENDPOINTS: asked.join(','),
    ...withMarkerVariables({ ETCDCTL_ENDPOINTS: asked.join(',') }),
    // Tests that were written for `corral try` read this variable.
    CORRAL_DIRECT_ENDPOINTS: asked.join(','),
    ETCDCTL_API: '3',
    CORRAL_URL: asked[0],
    CORRAL_NAME: cluster.name,
    GOFLAGS: goFlagsIn(given),
    ...(page === undefined ? {} : { CORRAL_API_URL: `${page}api/v1` }),
    ...variables,
  });
}
