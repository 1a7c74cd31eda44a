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
  base: Environment,
  { urls, endpoints, variables, complete: finalize = (environment) => environment }: Additions,
): Promise<Environment> {
  const members = endpoints ?? (await cluster.endpoints());
  const dashboardUrl = cluster.pageUrl;
  const clientUrls = urls ?? members;
  return finalize({
    ...besideProxies(base, cluster.plan, members),
    ...withEtcdctlInFront(base, join(cluster.folder, 'in-front')),
    ETCD_ENDPOINTS: clientUrls.join(','),
    ...withMarkerVariables({ ETCDCTL_ENDPOINTS: clientUrls.join(',') }),
    // Tests that were written for `corral try` read this variable.
    CORRAL_DIRECT_ENDPOINTS: clientUrls.join(','),
    ETCDCTL_API: '3',
    CORRAL_URL: clientUrls[0],
    CORRAL_NAME: cluster.name,
    GOFLAGS: goFlagsIn(base),
    ...(dashboardUrl === undefined ? {} : { CORRAL_API_URL: `${dashboardUrl}api/v1` }),
    ...variables,
  });
}
