// Handles HTTP proxy variables. An external proxy cannot reach a cluster's nodes, so their
// addresses must be listed in `no_proxy`.
import type { ClusterPlan } from '@corral/cluster';

export type Environment = Readonly<Record<string, string | undefined>>;

const proxies = ['http_proxy', 'https_proxy', 'all_proxy', 'grpc_proxy'];
/** gRPC clients prefer `no_grpc_proxy` if it is set. */
const exceptions = ['no_proxy', 'NO_PROXY', 'no_grpc_proxy'] as const;
/** Matches the addresses that cluster plans assign to nodes, but not 127.0.0.1. */
const nodeAddress = /^127\.[1-9]\d*\.0\.\d+$/;

/** Returns the name of the first proxy variable that is set. */
export function proxyIn(given: Environment): string | undefined {
  return [...proxies, ...proxies.map((name) => name.toUpperCase())].find(
    (name) => (given[name] ?? '') !== '',
  );
}

/** Returns `environment` with the nodes and `urls` added to `no_proxy`, if a proxy is set. */
export function besideProxies(
  given: Environment,
  plan: Pick<ClusterPlan, 'nodes'>,
  urls: readonly string[] = [],
): Environment {
  if (proxyIn(given) === undefined) return given;
  const hosts = [
    'localhost',
    '127.0.0.1',
    ...urls.map((url) => new URL(url).hostname),
    ...plan.nodes.map(({ address }) => address),
  ];
  const widened = exceptionsIn(given).map(([name, before]) => {
    // `*` matches all hosts only if it is the sole entry, so do not append to it.
    if (before.trim() === '*') return [name, before] as const;
    const all = [...before.split(','), ...hosts].filter((one) => one !== '');
    return [name, [...new Set(all)].join(',')] as const;
  });
  return { ...given, ...Object.fromEntries(widened) };
}

/** Returns the variables that `withNoProxy` would change, as name-value pairs. */
export function newExceptions(
  given: Environment,
  plan: Pick<ClusterPlan, 'nodes'>,
  urls?: readonly string[],
): readonly (readonly [string, string])[] {
  const wanted = besideProxies(given, plan, urls);
  return exceptions.flatMap((name) => {
    const value = wanted[name] ?? '';
    return value === (given[name] ?? '') ? [] : [[name, value] as const];
  });
}

/**
 * Returns the `no_proxy` variables that list nodes of any cluster, as name-value pairs with those
 * addresses removed.
 */
export function formerExceptions(given: Environment): readonly (readonly [string, string])[] {
  return exceptions.flatMap((name) => {
    const now = (given[name] ?? '').split(',');
    const before = now.filter((one) => !nodeAddress.test(one));
    return before.length === now.length ? [] : [[name, before.join(',')] as const];
  });
}

/** Gives `no_proxy` and `NO_PROXY` the same value, because programs may read either. */
function exceptionsIn(given: Environment): readonly (readonly [string, string])[] {
  const common = given['no_proxy'] ?? given['NO_PROXY'] ?? '';
  const own = given['no_grpc_proxy'] ?? '';
  return [
    ['no_proxy', common],
    ['NO_PROXY', common],
    ...(own === '' ? [] : [['no_grpc_proxy', own] as const]),
  ];
}
