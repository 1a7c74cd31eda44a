// Checks that a store serves the API that clients want to use. Corral's etcd may have v3 disabled,
// and etcd 3.6 and later has no v2 API.
import { ClusterError } from '@corral/kit';
import type { ApiName } from '@corral/check';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { httpProbe } from './http-probe.js';
import { enableV3Command, servesV3 } from '../store-settings/v3-setting.js';

const requestTimeoutMs = 5_000;

/** Throws ClusterError E_CONFIG if the store at `url` responds but does not serve `api`. */
export async function requireApi(
  { name, etcd }: Pick<ClusterPlan, 'name' | 'etcd'>,
  url: string,
  api: ApiName,
): Promise<void> {
  const version = await findVersionIfApiMissing(url, api);
  if (version === undefined) return;
  const store = etcd === undefined ? "Corral's etcd" : 'etcd';
  throw new ClusterError('E_CONFIG', `"${name}" has no ${api} API: it runs ${store} ${version}`, {
    remedies: [
      ...(api === 'v3' && etcd === undefined ? [enableV3Command(name)] : []),
      `use the other API: --api ${api === 'v2' ? 'v3' : 'v2'}`,
    ],
  });
}

/** Throws ClusterError E_CONFIG if the cluster's members are not configured to serve the v3 API. */
export function checkServesV3(plan: Pick<ClusterPlan, 'name' | 'etcd' | 'nodes'>): void {
  if (servesV3(plan)) return;
  throw new ClusterError(
    'E_CONFIG',
    `"${plan.name}" has no v3 API: boot it with enableV3: true, or with --enable-v3`,
    { remedies: [enableV3Command(plan.name)] },
  );
}

/**
 * Returns the store's version if it lacks `api`, and undefined if it has the API or does not
 * respond. A rejection, such as an authentication error, means that the API exists.
 */
export async function findVersionIfApiMissing(
  url: string,
  api: ApiName,
): Promise<string | undefined> {
  const response =
    api === 'v2'
      ? await httpProbe(`${url}/v2/keys/`, { timeoutMs: requestTimeoutMs })
      : await httpProbe(`${url}/v3/kv/range`, {
          method: 'POST',
          body: '{"key":"Lw=="}',
          timeoutMs: requestTimeoutMs,
        });
  if (response?.status !== 404) return undefined;
  const version = await httpProbe(`${url}/version`, { timeoutMs: requestTimeoutMs });
  return /"etcdserver":"([^"]+)"/.exec(version?.body ?? '')?.[1] ?? 'unknown';
}
