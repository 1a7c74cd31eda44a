// Builds the environment variables through which the test command finds its temporary cluster.
import { join } from 'node:path';
import type { Cluster, Environment } from '@corral/cluster';
import { listPublishedVariables, withNoProxy } from '@corral/cluster';
import { withMarkerVariables } from '@corral/kit';
import { installEtcdctlWrapper } from './etcdctl-wrapper.js';
import { uncachedGoFlags } from './go-flags.js';

/** The changes that a protocol (etcd or Kubernetes) makes to the test command's standard environment variables. */
export type EnvironmentOverrides = {
  /** URLs to use instead of the members' endpoints. */
  readonly urls?: readonly string[];
  /** The cluster's endpoints, if the caller already knows them. Passing them saves a status query. */
  readonly endpoints?: readonly string[];
  readonly variables: Environment;
  /** Transforms the environment as the last step. Use it for values that depend on other variables. */
  readonly finalize?: (environment: Environment) => Environment;
};

export async function buildCommandEnv(
  cluster: Cluster,
  base: Environment,
  { urls, endpoints, variables, finalize = (environment) => environment }: EnvironmentOverrides,
): Promise<Environment> {
  const members = endpoints ?? (await cluster.endpoints());
  const dashboardUrl = cluster.pageUrl;
  const clientUrls = urls ?? members;
  return finalize({
    ...withNoProxy(base, cluster.plan, members),
    ...installEtcdctlWrapper(base, join(cluster.folder, 'in-front')),
    ETCD_ENDPOINTS: clientUrls.join(','),
    ...withMarkerVariables({ ETCDCTL_ENDPOINTS: clientUrls.join(',') }),
    // Tests that were written for `corral try` read this variable.
    CORRAL_DIRECT_ENDPOINTS: clientUrls.join(','),
    ETCDCTL_API: '3',
    CORRAL_URL: clientUrls[0],
    CORRAL_NAME: cluster.name,
    // Unset this variable, because an inherited value could make it seem that `corral env` has set CORRAL_NAME.
    CORRAL_ENV_NAME: undefined,
    GOFLAGS: uncachedGoFlags(base),
    ...(dashboardUrl === undefined ? {} : { CORRAL_API_URL: `${dashboardUrl}api/v1` }),
    ...Object.fromEntries(listPublishedVariables(cluster.plan)),
    ...variables,
  });
}
