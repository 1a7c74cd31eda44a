// Verifies that the endpoints are members of one cluster, and chooses the API to use. Performs no I/O.
import { ClusterError } from '@corral/kit';
import type { ApiName } from '../store/store-apis.js';
import type { Found, Served } from './survey.js';

export type GuestMember = {
  readonly url: string;
  readonly id: string;
  /** The member's name, or its host and port if the name is empty or not unique. */
  readonly name: string;
};

export type Choice = {
  readonly api: ApiName;
  /** The etcd version, such as "3.4.23", or a comma-separated list if the members differ. */
  readonly version: string;
  readonly clusterId: string;
  readonly members: readonly GuestMember[];
  /** The names of the members that none of the endpoints leads to. */
  readonly unasked: readonly string[];
};

/** Uses `requestedApi` if given, otherwise v3 if all endpoints serve it. Throws `ClusterError` E_CONFIG. */
export function choose(found: readonly Found[], wanted: ApiName | undefined): Choice {
  const proxy = found.find(({ isProxy }) => isProxy);
  if (proxy !== undefined) {
    throw refused(`${proxy.url} is a proxy, not a member`, urlsOf(found));
  }
  const api = chooseApi(found, wanted);
  const served = found.map(({ url, apis }) => ({ url, ...(apis[api] as Served) }));
  const [first, ...others] = served;
  if (first === undefined) throw refused('no endpoints were given', []);
  const other = others.find(({ clusterId }) => clusterId !== first.clusterId);
  if (other !== undefined) {
    const [one, two] = [first, other].map(({ url, clusterId }) => `${url} (cluster ${clusterId})`);
    throw refused(`the endpoints belong to different clusters: ${one ?? ''}, ${two ?? ''}`, []);
  }
  for (const [i, { memberId, url }] of served.entries()) {
    const same = served.slice(0, i).find((one) => one.memberId === memberId);
    if (same === undefined) continue;
    throw refused(`${same.url} and ${url} are the same member`, urlsOf(found));
  }
  const names = first.members.map(({ name }) => name);
  const nameOf = (id: string, url: string): string => {
    const name = first.members.find((one) => one.id === id)?.name ?? '';
    const isClear = name !== '' && names.indexOf(name) === names.lastIndexOf(name);
    return isClear ? name : new URL(url).host;
  };
  const isAsked = (id: string): boolean => served.some(({ memberId }) => memberId === id);
  return {
    api,
    version: [...new Set(found.map(({ version }) => version))].join(', '),
    clusterId: first.clusterId,
    members: served.map(({ url, memberId }) => ({
      url,
      id: memberId,
      name: nameOf(memberId, url),
    })),
    unasked: first.members.flatMap(({ id, name }) =>
      isAsked(id) ? [] : [name === '' ? id : name],
    ),
  };
}

function chooseApi(found: readonly Found[], wanted: ApiName | undefined): ApiName {
  // Fall back to v2 only if v3 is missing. A rejection by one member says nothing about the others.
  const isMissing = found.some(({ apis }) => typeof apis.v3 === 'string' && isUnknown(apis.v3));
  const api = wanted ?? (isMissing ? 'v2' : 'v3');
  for (const { url, version, apis } of found) {
    const why = apis[api];
    if (typeof why !== 'string') continue;
    if (typeof apis.v2 === 'string' && isMissing) {
      const hint = 'is this the peer port?';
      throw refused(`${url} (etcd ${version}) does not serve a client API: ${hint}`, []);
    }
    throw refused(`${url} (etcd ${version}) cannot be queried through the ${api} API: ${why}`, []);
  }
  return api;
}

/** Whether the error message means that the server has no such path. */
function isUnknown(said: string): boolean {
  return /\b404\b|does not serve the v3 API/.test(said);
}

/** Returns the client URLs that the members advertise. */
function urlsOf(found: readonly Found[]): readonly string[] {
  const served = found.flatMap(({ apis }) => [apis.v3, apis.v2]);
  const { members = [] } = served.find((one) => typeof one !== 'string') ?? {};
  return members.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
}

function refused(message: string, urls: readonly string[]): ClusterError {
  const list =
    urls.length === 0
      ? []
      : ([`use the members' client URLs: --endpoints ${urls.join(',')}`] as const);
  return new ClusterError('E_CONFIG', message, { remedies: list });
}
