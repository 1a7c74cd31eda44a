// Verifies that the endpoints are members of one cluster, and chooses the API to use. Performs no I/O.
import { ClusterError } from '@corral/kit';
import type { ApiName } from '../store/store-apis.js';
import type { EndpointInfo, MemberIdentity } from './inspect-endpoints.js';

export type ExternalMember = {
  readonly url: string;
  readonly id: string;
  /** The member's name, or its host and port if the name is empty or not unique. */
  readonly name: string;
};

export type ClusterInfo = {
  readonly api: ApiName;
  /** The etcd version, such as "3.4.23", or a comma-separated list if the members differ. */
  readonly version: string;
  readonly clusterId: string;
  readonly members: readonly ExternalMember[];
  /** The names of the cluster members that are not among the endpoints. */
  readonly unasked: readonly string[];
};

/**
 * Verifies that the endpoints are distinct members of one cluster, and describes that cluster. The API is
 * `requestedApi` if given, otherwise v3 if all endpoints serve it. Throws `ClusterError` E_CONFIG.
 */
export function resolveCluster(
  endpoints: readonly EndpointInfo[],
  requestedApi: ApiName | undefined,
): ClusterInfo {
  const proxy = endpoints.find(({ isProxy }) => isProxy);
  if (proxy !== undefined) {
    throw createConfigError(`${proxy.url} is a proxy, not a member`, getAdvertisedUrls(endpoints));
  }
  const api = chooseApi(endpoints, requestedApi);
  const identities = endpoints.map(({ url, apis }) => ({ url, ...(apis[api] as MemberIdentity) }));
  const [first, ...others] = identities;
  if (first === undefined) throw createConfigError('no endpoints were given', []);
  const otherClusterEndpoint = others.find(({ clusterId }) => clusterId !== first.clusterId);
  if (otherClusterEndpoint !== undefined) {
    const [firstLabel, secondLabel] = [first, otherClusterEndpoint].map(
      ({ url, clusterId }) => `${url} (cluster ${clusterId})`,
    );
    throw createConfigError(
      `the endpoints belong to different clusters: ${firstLabel ?? ''}, ${secondLabel ?? ''}`,
      [],
    );
  }
  for (const [i, { memberId, url }] of identities.entries()) {
    const duplicate = identities.slice(0, i).find((earlier) => earlier.memberId === memberId);
    if (duplicate === undefined) continue;
    throw createConfigError(
      `${duplicate.url} and ${url} are the same member`,
      getAdvertisedUrls(endpoints),
    );
  }
  const names = first.members.map(({ name }) => name);
  const getDisplayName = (id: string, url: string): string => {
    const name = first.members.find((member) => member.id === id)?.name ?? '';
    const isUnique = name !== '' && names.indexOf(name) === names.lastIndexOf(name);
    return isUnique ? name : new URL(url).host;
  };
  const hasEndpoint = (id: string): boolean => identities.some(({ memberId }) => memberId === id);
  return {
    api,
    version: [...new Set(endpoints.map(({ version }) => version))].join(', '),
    clusterId: first.clusterId,
    members: identities.map(({ url, memberId }) => ({
      url,
      id: memberId,
      name: getDisplayName(memberId, url),
    })),
    unasked: first.members.flatMap(({ id, name }) =>
      hasEndpoint(id) ? [] : [name === '' ? id : name],
    ),
  };
}

function chooseApi(endpoints: readonly EndpointInfo[], requestedApi: ApiName | undefined): ApiName {
  // Fall back to v2 only if an endpoint does not serve v3 at all. Other errors may be specific to
  // one member, and are reported below.
  const lacksV3 = endpoints.some(
    ({ apis }) => typeof apis.v3 === 'string' && isNotFoundError(apis.v3),
  );
  const api = requestedApi ?? (lacksV3 ? 'v2' : 'v3');
  for (const { url, version, apis } of endpoints) {
    const reason = apis[api];
    if (typeof reason !== 'string') continue;
    if (typeof apis.v2 === 'string' && lacksV3) {
      const hint = 'is this the peer port?';
      throw createConfigError(`${url} (etcd ${version}) does not serve a client API: ${hint}`, []);
    }
    throw createConfigError(
      `${url} (etcd ${version}) cannot be queried through the ${api} API: ${reason}`,
      [],
    );
  }
  return api;
}

function isNotFoundError(message: string): boolean {
  return /\b404\b|does not serve the v3 API/.test(message);
}

function getAdvertisedUrls(endpoints: readonly EndpointInfo[]): readonly string[] {
  const identities = endpoints.flatMap(({ apis }) => [apis.v3, apis.v2]);
  const { members = [] } = identities.find((identity) => typeof identity !== 'string') ?? {};
  return members.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
}

function createConfigError(message: string, urls: readonly string[]): ClusterError {
  const remedies =
    urls.length === 0
      ? []
      : ([`use the members' client URLs: --endpoints ${urls.join(',')}`] as const);
  return new ClusterError('E_CONFIG', message, { remedies });
}
