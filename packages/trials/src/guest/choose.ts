// Whether the endpoints are members of one cluster, and by which API it is asked. Pure.
import { ClusterError } from '@corral/kit';
import type { ApiName } from '../store/store-apis.js';
import type { Found, Served } from './survey.js';

export type GuestMember = {
  readonly url: string;
  readonly id: string;
  /** Its own name, or its host and port where it has none or another has the same. */
  readonly name: string;
};

export type Choice = {
  readonly api: ApiName;
  /** "3.4.23", or several. */
  readonly version: string;
  readonly clusterId: string;
  readonly members: readonly GuestMember[];
  /** Names of members that no endpoint leads to. */
  readonly unasked: readonly string[];
};

/** v3 where all serve it, unless `requestedApi` says otherwise. Throws ClusterError E_CONFIG. */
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
  // A refusal of one member says nothing of the others: only an API that is not there gives way to the older one.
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

/** The words of servers that have no such path. */
function isUnknown(said: string): boolean {
  return /\b404\b|does not serve the v3 API/.test(said);
}

/** Where the members themselves say that clients find them. */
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
