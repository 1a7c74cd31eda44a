// The components that `--replace` replaces with the user's programs, and which program a node's etcd unit runs.
import { resolve } from 'node:path';
import type {
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  RealEtcd,
  ReplaceableName,
} from './cluster-plan.js';
import { optionError } from './option-error.js';
import { expandHome } from './rule-syntax.js';

export const replaceableNames = ['proxy', 'discovery-service', 'kv-raft'] as const;

/**
 * Makes the paths of the spec's programs absolute. A replaced store counts as a real etcd, because Corral
 * expects the same of both. Throws ClusterError E_CONFIG.
 */
export function resolveReplacements({
  replace = {},
  store,
}: Pick<ClusterSpec, 'replace' | 'store'>): Pick<ClusterSpec, 'replace' | 'store'> {
  const entries = Object.entries(replace).map(([name, path]) => {
    const reject = (reason: string) => optionError('replace', `${name}=${path}`, reason);
    if (!replaceableNames.some((known) => known === name) || path === '')
      throw reject(`expected COMPONENT=PROGRAM, with one of ${replaceableNames.join(', ')}`);
    if (name === 'kv-raft' && store === 'corral')
      throw reject("conflicts with --store corral, which selects Corral's own kv-raft");
    return [name, resolve(expandHome(path))] as const;
  });
  return {
    replace: entries.length === 0 ? undefined : Object.fromEntries(entries),
    ...('kv-raft' in replace && { store: 'etcd' }),
  };
}

/** Returns the component that the node's etcd unit provides, if the user has replaced it. */
export function findReplacedComponent(
  { replace }: Pick<ClusterPlan, 'replace'>,
  { role }: Pick<NodePlan, 'role'>,
): ReplaceableName | undefined {
  const name = role === 'central' ? 'kv-raft' : 'proxy';
  return replace?.[name] === undefined ? undefined : name;
}

/** Returns the etcd that `--store etcd` has found on the host. */
export function findHostEtcd({
  etcd,
  replace,
}: Pick<ClusterPlan, 'etcd' | 'replace'>): RealEtcd | undefined {
  return replace?.['kv-raft'] === undefined ? etcd : undefined;
}
