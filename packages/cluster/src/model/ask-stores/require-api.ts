// Whether a store speaks the API that clients are to use: ours has v3 where it was asked for, an etcd from
// 3.6 on has v3 alone.
import { ClusterError } from '@corral/kit';
import type { ApiName } from '@corral/trials';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { ask } from './ask.js';
import { enableV3Command, servesV3 } from '../store-settings/v3-setting.js';

const answerLimitMs = 5_000;

/** Throws ClusterError E_CONFIG where the store at `url` answers without `api`. */
export async function requireApi(
  { name, etcd }: Pick<ClusterPlan, 'name' | 'etcd'>,
  url: string,
  api: ApiName,
): Promise<void> {
  const version = await versionWithout(url, api);
  if (version === undefined) return;
  const store = etcd === undefined ? "Corral's etcd" : 'etcd';
  throw new ClusterError('E_CONFIG', `"${name}" has no ${api} API: it runs ${store} ${version}`, {
    remedies: [
      ...(api === 'v3' && etcd === undefined ? [enableV3Command(name)] : []),
      `use the other API: --api ${api === 'v2' ? 'v3' : 'v2'}`,
    ],
  });
}

/** Throws ClusterError E_CONFIG for a cluster whose stores were not told to serve the v3 API. */
export function checkServesV3(plan: Pick<ClusterPlan, 'name' | 'etcd' | 'nodes'>): void {
  if (servesV3(plan)) return;
  throw new ClusterError(
    'E_CONFIG',
    `"${plan.name}" has no v3 API: boot it with enableV3: true, or with --enable-v3`,
    { remedies: [enableV3Command(plan.name)] },
  );
}

/**
 * The version of a store that does not speak `api`; undefined where it does, or does not answer. One that refuses, as
 * where it asks for a user, has the API.
 */
async function versionWithout(url: string, api: ApiName): Promise<string | undefined> {
  const asked =
    api === 'v2'
      ? await ask(`${url}/v2/keys/`, { timeoutMs: answerLimitMs })
      : await ask(`${url}/v3/kv/range`, {
          method: 'POST',
          body: '{"key":"Lw=="}',
          timeoutMs: answerLimitMs,
        });
  if (asked?.status !== 404) return undefined;
  const version = await ask(`${url}/version`, { timeoutMs: answerLimitMs });
  return /"etcdserver":"([^"]+)"/.exec(version?.body ?? '')?.[1] ?? 'unknown';
}
