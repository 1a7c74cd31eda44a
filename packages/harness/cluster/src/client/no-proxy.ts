// Handles HTTP proxy variables. An external proxy cannot reach a cluster's nodes, so their
// addresses must be listed in `no_proxy`.
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import type { Environment } from '../model/runtime/provider.js';

const proxyVariables = ['http_proxy', 'https_proxy', 'all_proxy', 'grpc_proxy'];
/** gRPC clients prefer `no_grpc_proxy` if it is set. */
const noProxyVariables = ['no_proxy', 'NO_PROXY', 'no_grpc_proxy'] as const;
/** Matches the addresses of process nodes, but not 127.0.0.1. */
const nodeAddressPattern = /^127\.[1-9]\d*\.0\.\d+$/;

export function findProxyVariable(environment: Environment): string | undefined {
  return [...proxyVariables, ...proxyVariables.map((name) => name.toUpperCase())].find(
    (name) => (environment[name] ?? '') !== '',
  );
}

/** Returns `environment` with the nodes and `urls` added to `no_proxy`, if a proxy is set. */
export function withNoProxy(
  environment: Environment,
  plan: Pick<ClusterPlan, 'nodes'>,
  urls: readonly string[] = [],
): Environment {
  if (findProxyVariable(environment) === undefined) return environment;
  const hosts = [
    'localhost',
    '127.0.0.1',
    ...urls.map((url) => new URL(url).hostname),
    ...plan.nodes.map(({ address }) => address),
  ];
  const extended = readNoProxyValues(environment).map(([name, current]) => {
    // `*` matches all hosts only if it is the sole entry, so do not append to it.
    if (current.trim() === '*') return [name, current] as const;
    const entries = [...current.split(','), ...hosts].filter((entry) => entry !== '');
    return [name, [...new Set(entries)].join(',')] as const;
  });
  return { ...environment, ...Object.fromEntries(extended) };
}

/** Returns the variables that `withNoProxy` would change, as name-value pairs. */
export function noProxyChanges(
  environment: Environment,
  plan: Pick<ClusterPlan, 'nodes'>,
  urls?: readonly string[],
): readonly (readonly [string, string])[] {
  const updated = withNoProxy(environment, plan, urls);
  return noProxyVariables.flatMap((name) => {
    const value = updated[name] ?? '';
    return value === (environment[name] ?? '') ? [] : [[name, value] as const];
  });
}

/** Returns the `no_proxy` variables that list process nodes of any cluster, with those addresses removed. */
export function noProxyWithoutNodes(
  environment: Environment,
): readonly (readonly [string, string])[] {
  return noProxyVariables.flatMap((name) => {
    const entries = (environment[name] ?? '').split(',');
    const remaining = entries.filter((entry) => !nodeAddressPattern.test(entry));
    return remaining.length === entries.length ? [] : [[name, remaining.join(',')] as const];
  });
}

/** Gives `no_proxy` and `NO_PROXY` the same value, because programs may read either. */
function readNoProxyValues(environment: Environment): readonly (readonly [string, string])[] {
  const sharedValue = environment['no_proxy'] ?? environment['NO_PROXY'] ?? '';
  const grpcValue = environment['no_grpc_proxy'] ?? '';
  return [
    ['no_proxy', sharedValue],
    ['NO_PROXY', sharedValue],
    ...(grpcValue === '' ? [] : [['no_grpc_proxy', grpcValue] as const]),
  ];
}
