// Adds and removes members through the members API of the running cluster (etcd 2.3, "Runtime
// Reconfiguration"). The cluster is told first, and the member's process is started or stopped
// afterwards.
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { wantsRoot } from '../../model/ask-stores/ask.js';
import {
  bringBack,
  explainMissing,
  nameFlag,
  countReachable,
  countVoters,
} from '../../model/status/missing.js';
import type { QuorumView } from '../../model/status/missing.js';
import { isMemberOf } from '../../model/status/member-views.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import type { ClusterStatus } from '../../model/status/status.js';
import type { Member, StoreAdapter, Told } from '../../model/ask-stores/store-adapter.js';

const patienceMs = 10_000;
const pauseMs = 200;

/** The state of the cluster just before a membership change. */
export type MembershipView = QuorumView & {
  readonly status: ClusterStatus;
  /** The requester's credentials, as NAME:PASSWORD. */
  readonly user?: string | undefined;
};

/**
 * Registers a new member with the cluster, and returns the environment that the member must be
 * started with. If a later step fails, the member is removed again, or else the error explains how
 * to remove it. Throws ClusterError E_NO_QUORUM or E_FAILED.
 */
export async function announceMember(
  coming: NodePlan,
  view: MembershipView,
  store: StoreAdapter,
): Promise<Record<string, string>> {
  const peerUrl = store.peerUrlOf(coming);
  const clientUrl = `http://${coming.address}:2379`;
  const urls = memberUrls(view, coming.name);
  const added = await whenHealthy(view, undefined, () =>
    store.addMember(urls[0], peerUrl, view.user),
  );
  if (added?.kind === 'refused')
    throw refusalError('the cluster refused a new member', added.why, view);
  try {
    if (added === undefined) {
      const message = `${coming.name} cannot join: the cluster did not respond in time`;
      throw new ClusterError('E_FAILED', message);
    }
    // Include members that are down, because etcd compares this list with the cluster's membership.
    const others = (await listMembers(urls, view, store, `${coming.name} cannot join`))
      .filter(({ peerUrls }) => !peerUrls.includes(peerUrl))
      .flatMap(({ id, name, peerUrls }) =>
        peerUrls.map((one) => `${name === '' ? id : name}=${one}`),
      );
    return {
      ...coming.environment,
      ETCD_NAME: coming.name,
      ETCD_INITIAL_CLUSTER: [...others, `${coming.name}=${peerUrl}`].join(','),
      ETCD_INITIAL_CLUSTER_STATE: 'existing',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl,
      ETCD_LISTEN_PEER_URLS: listenedUrl(coming, peerUrl),
      ETCD_LISTEN_CLIENT_URLS: clientUrl,
      ETCD_ADVERTISE_CLIENT_URLS: clientUrl,
      ETCD_DISCOVERY: '',
    };
  } catch (error) {
    const id = added?.value;
    await takeBack(coming, view, { urls, store, id }).catch(() => {
      throw leftError(error, { peerUrl, id, cluster: view.status.name });
    });
    throw error;
  }
}

/** Returns the listen URL for `peerUrl`. Its host may be a name, so it is replaced with the node's address. */
function listenedUrl({ address }: NodePlan, peerUrl: string): string {
  const { protocol, port } = new URL(peerUrl);
  return `${protocol}//${address}:${port}`;
}

/** Removes a node's member from the cluster. Does nothing if the node is not a member. */
export async function dismissMember(
  node: NodePlan,
  view: MembershipView,
  store: StoreAdapter,
): Promise<void> {
  await takeBack(node, view, { urls: memberUrls(view, node.name), store });
}

/** Without an `id`, the member is looked up by the node's address. */
async function takeBack(
  node: NodePlan,
  view: MembershipView,
  on: { readonly urls: Urls; readonly store: StoreAdapter; readonly id?: string | undefined },
): Promise<void> {
  const { urls, store } = on;
  const id = on.id ?? (await findMember(node, urls, view, store));
  if (id === undefined) return;
  const removed = await whenHealthy(view, node.name, () =>
    askAny(urls, (url) => store.removeMember(url, id, view.user)),
  );
  if (removed?.kind === 'done') return;
  const why = removed?.why ?? 'no response';
  throw refusalError(`the cluster refused to remove ${node.name}`, why, view, node.name);
}

/**
 * Builds an error from etcd's own message. The remedy is to pass a password, or to bring back the
 * missing members other than `leaving`.
 */
function refusalError(
  what: string,
  why: string,
  view: MembershipView,
  leaving?: string,
): ClusterError {
  const missing = explainMissing(view).missing.filter(({ node }) => node !== leaving);
  const remedies: readonly Remedy[] = wantsRoot(why)
    ? ["pass root's credentials, because authentication is enabled: --user root:PASSWORD"]
    : bringBack(missing, view.status.name);
  return new ClusterError('E_FAILED', `${what}: ${why}`, { remedies });
}

async function findMember(
  node: NodePlan,
  urls: Urls,
  view: MembershipView,
  store: StoreAdapter,
): Promise<string | undefined> {
  const members = await listMembers(urls, view, store, `${node.name} cannot be removed`);
  return members.find((member) => isMemberOf(node, member, store))?.id;
}

/** `failedAction` starts the error message if the list cannot be fetched. */
async function listMembers(
  urls: Urls,
  view: MembershipView,
  store: StoreAdapter,
  otherwise: string,
): Promise<readonly Member[]> {
  const list = await askAny(urls, (url) => store.members(url, undefined, view.user));
  if (list?.kind === 'done') return list.value;
  const why = list?.why ?? 'no response';
  throw refusalError(`${otherwise}: failed to list the cluster's members`, why, view);
}

/** The error for a member that will never start, but could not be removed from the cluster again. */
function leftError(
  error: unknown,
  left: { readonly peerUrl: string; readonly id: string | undefined; readonly cluster: string },
): ClusterError {
  const { peerUrl, id, cluster } = left;
  const flag = nameFlag(cluster);
  const message = `${errorMessage(error)}. A member at ${peerUrl} is still registered, but will never start`;
  const remedies: readonly Remedy[] =
    id === undefined
      ? [
          `corral etcdctl${flag} member list  # shows the ID of ${peerUrl}, to pass to member remove`,
        ]
      : [`corral etcdctl${flag} member remove ${id}`];
  return new ClusterError('E_FAILED', message, { cause: error, remedies });
}

/**
 * Retries a membership change, which etcd rejects until its members have been connected for five
 * seconds. Does not retry if too few members are up to form a majority after the change. `leaving`
 * is undefined when a member is added.
 */
async function whenHealthy<T>(
  view: MembershipView,
  leaving: string | undefined,
  ask: () => Promise<Told<T> | undefined>,
): Promise<Told<T> | undefined> {
  const { missing, slow } = explainMissing(view);
  const lost = missing.filter(({ node }) => node !== leaving && !slow.includes(node)).length;
  const { total } = countVoters(view.status);
  const [staying, after] = leaving === undefined ? [total, total + 1] : [total - 1, total - 1];
  const mayPass = lost === 0 || staying - lost > after / 2;
  const deadline = systemClock.now() + patienceMs;
  for (;;) {
    const answer = await ask();
    const why = answer?.kind === 'refused' ? answer.why : '';
    const isEarly = /unhealthy cluster|not enough started/.test(why);
    if (!isEarly || !mayPass || systemClock.now() >= deadline) return answer;
    await systemClock.sleep(pauseMs);
  }
}

type Urls = readonly [string, ...string[]];

/** Tries each member until one succeeds or rejects the request for good. The request must be safe to repeat. */
async function askAny<T>(
  urls: Urls,
  ask: (url: string) => Promise<Told<T> | undefined>,
): Promise<Told<T> | undefined> {
  let last: Told<T> | undefined;
  for (const url of urls) {
    const answer = await ask(url);
    if (answer?.kind === 'done' || answer?.isFinal === true) return answer;
    last = answer ?? last;
  }
  return last;
}

/** Returns the client URLs of the running members other than `except`, with responsive members before slow ones. */
function memberUrls(view: MembershipView, except: string): Urls {
  const { status } = view;
  const others = status.nodes.filter((one) => one.name !== except && one.state === 'running');
  const [first, ...rest] = [
    ...others.filter(({ raft, slowToAnswer }) => raft !== null && slowToAnswer !== true),
    ...others.filter(({ slowToAnswer }) => slowToAnswer === true),
  ].flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  if (status.state !== 'no-quorum' && first !== undefined) return [first, ...rest];
  throw noQuorumError('cannot change the membership', view);
}

/**
 * Builds an E_NO_QUORUM error that lists the missing members, the reason for each, and the commands
 * that bring them back.
 */
export function noQuorumError(what: string, view: QuorumView): ClusterError {
  const { reachable, missing } = explainMissing(view);
  const { words: there, isEnough: enough } = countReachable(view);
  const reasons = missing.map(({ node, why }) => `${node} ${why}`);
  const all = [there, ...reasons, ...(enough ? ['an election is in progress'] : [])].join(', ');
  const remedies = bringBack(missing, view.status.name);
  return new ClusterError('E_NO_QUORUM', `${what}: ${all}`, {
    details: { reachable, missing },
    remedies: enough
      ? [...remedies, `corral wait --for leader${nameFlag(view.status.name)}`]
      : remedies,
  });
}
