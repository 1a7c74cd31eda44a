// Adds and removes members through the members API of the running cluster (etcd 2.3, "Runtime
// Reconfiguration"). The membership is changed first, and the member's process is started or
// stopped afterwards.
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { isAuthError } from '../../model/store-adapters/http-probe.js';
import {
  recoveryRemedies,
  explainMissing,
  nameFlag,
  countReachable,
  countVoters,
} from '../../model/status/missing-nodes.js';
import type { QuorumView } from '../../model/status/missing-nodes.js';
import { findMemberOfNode } from '../../model/status/membership.js';
import { linkHost } from '../../model/plan/addresses.js';
import { readOwnMemberName } from '../../model/planner/added-node.js';
import { isCentral, votersOf } from '../../model/status/status.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import type { ClusterStatus } from '../../model/status/status.js';
import type {
  Member,
  StoreAdapter,
  MemberResponse,
} from '../../model/store-adapters/store-adapter.js';
import { planNewMember } from './new-member.js';

const retryTimeoutMs = 10_000;
const retryIntervalMs = 200;

/** The state of the cluster just before a membership change. */
export type MembershipView = QuorumView & {
  readonly status: ClusterStatus;
  /** The requester's credentials, as NAME:PASSWORD. */
  readonly user?: string | undefined;
};

/**
 * Registers a new member with the cluster, and returns the environment to start it with. If
 * registration fails halfway, tries to remove the member again. Throws ClusterError E_NO_QUORUM,
 * E_CLOUD_CONFIG or E_FAILED.
 */
export async function registerMember(
  newNode: NodePlan,
  view: MembershipView,
  store: StoreAdapter,
): Promise<Record<string, string>> {
  const memberName = readOwnMemberName(newNode) ?? newNode.name;
  const { peerUrl, environment } = planNewMember(newNode, view.status, store);
  const urls = listMemberUrls(view, newNode.name);
  const addResponse = await retryWhileUnhealthy(view, undefined, () =>
    store.addMember(urls[0], peerUrl, view.user),
  );
  if (addResponse?.kind === 'refused')
    throw rejectionError('the cluster refused a new member', addResponse.reason, view);
  try {
    if (addResponse === undefined) {
      const message = `${newNode.name} cannot join: the cluster did not respond in time`;
      throw new ClusterError('E_FAILED', message);
    }
    // Include members that are down, because etcd compares this list with the cluster's membership.
    const existingMembers = (await listMembers(urls, view, store, `${newNode.name} cannot join`))
      .filter(({ peerUrls }) => !peerUrls.includes(peerUrl))
      .flatMap(({ id, name, peerUrls }) =>
        peerUrls.map((url) => `${name === '' ? id : name}=${url}`),
      );
    return {
      ...newNode.environment,
      ETCD_NAME: memberName,
      ETCD_INITIAL_CLUSTER: [...existingMembers, `${memberName}=${peerUrl}`].join(','),
      ETCD_INITIAL_CLUSTER_STATE: 'existing',
      ...environment,
      ETCD_DISCOVERY_SRV: '',
      ETCD_DISCOVERY: '',
    };
  } catch (error) {
    const id = addResponse?.value;
    await removeMember(newNode, view, { urls, store, id }).catch(() => {
      throw orphanedMemberError(error, { peerUrl, id, cluster: view.status.name });
    });
    throw error;
  }
}

/**
 * Removes the node's member from etcd's member list. Does nothing if the node has no member. Throws
 * ClusterError, for example for the last member.
 */
export async function unregisterMember(
  node: NodePlan,
  view: MembershipView,
  store: StoreAdapter,
): Promise<void> {
  const { status } = view;
  const isVoter = votersOf(status.nodes).some(({ name }) => name === node.name);
  if (isVoter && countVoters(status).total === 1) {
    throw new ClusterError(
      'E_FAILED',
      `${node.name} is the last member, and has the only copy of the data`,
      {
        remedies: [
          `corral node add --role central${nameFlag(status.name)}  # then ${node.name} can be removed`,
          `corral down ${status.name}  # deletes the cluster with its data`,
        ],
      },
    );
  }
  await removeMember(node, view, { urls: listMemberUrls(view, node.name), store });
}

/** Returns the member that was added for `node` with etcdctl, but has never started. */
export function findUnstartedMember<T extends Pick<Member, 'name' | 'peerUrls'>>(
  node: NodePlan,
  members: readonly T[] = [],
): T | undefined {
  // Skip bare nodes. They all share one address, so the host in a peer URL does not identify the node.
  if (node.barePorts !== undefined) return undefined;
  const hosts = [node.address, node.hostname, linkHost(node)];
  const isOnNode = (url: string): boolean => hosts.some((host) => url.includes(`//${host}:`));
  return members.find(({ name, peerUrls }) => name === '' && peerUrls.some(isOnNode));
}

/** Builds the error for an operation that failed because Corral cannot query any member. */
export function unreachableError(summary: string, { nodes }: ClusterStatus): ClusterError {
  const reasons = nodes.flatMap(({ name, unreachable }) =>
    unreachable === undefined ? [] : [`\n  ${name} ${unreachable}`],
  );
  return new ClusterError('E_FAILED', `${summary}: no member can be queried${reasons.join('')}`, {
    remedies: [
      'run etcdctl on a node instead, with a client certificate',
      'add a client URL that needs no certificate to a member',
    ],
  });
}

/** Removes the member with the ID `options.id`, or else the node's member. */
async function removeMember(
  node: NodePlan,
  view: MembershipView,
  options: { readonly urls: Urls; readonly store: StoreAdapter; readonly id?: string | undefined },
): Promise<void> {
  const { urls, store } = options;
  const id = options.id ?? (await findMemberId(node, urls, view, store));
  if (id === undefined) return;
  const removeResponse = await retryWhileUnhealthy(view, node.name, () =>
    tryEachMember(urls, (url) => store.removeMember(url, id, view.user)),
  );
  if (removeResponse?.kind === 'done') return;
  const reason = removeResponse?.reason ?? 'no response';
  throw rejectionError(`the cluster refused to remove ${node.name}`, reason, view, node.name);
}

/**
 * Builds the error for a rejected membership request. The remedies suggest passing a password, or bringing
 * back the missing members other than `nodeToRemove`.
 */
function rejectionError(
  summary: string,
  reason: string,
  view: MembershipView,
  nodeToRemove?: string,
): ClusterError {
  const missing = explainMissing(view).missing.filter(({ node }) => node !== nodeToRemove);
  const remedies: readonly Remedy[] = isAuthError(reason)
    ? ["pass root's credentials, because authentication is enabled: --user root:PASSWORD"]
    : recoveryRemedies(missing, view.status.name);
  return new ClusterError('E_FAILED', `${summary}: ${reason}`, { remedies });
}

async function findMemberId(
  node: NodePlan,
  urls: Urls,
  view: MembershipView,
  store: StoreAdapter,
): Promise<string | undefined> {
  const members = await listMembers(urls, view, store, `${node.name} cannot be removed`);
  const { memberId } = view.status.nodes.find(({ name }) => name === node.name) ?? {};
  if (members.some(({ id }) => id === memberId)) return memberId ?? undefined;
  // Ignore the external members. A member that was added by hand may have the node's address, with another port.
  const isExternal = ({ id }: Member): boolean =>
    view.status.otherMembers?.some((other) => other.id === id) === true;
  const candidates = members.filter((member) => !isExternal(member));
  const ownMember = isCentral(node) ? findMemberOfNode(node, candidates, store) : undefined;
  return (ownMember ?? findUnstartedMember(node, members))?.id;
}

async function listMembers(
  urls: Urls,
  view: MembershipView,
  store: StoreAdapter,
  errorPrefix: string,
): Promise<readonly Member[]> {
  const list = await tryEachMember(urls, (url) => store.listMembers(url, undefined, view.user));
  if (list?.kind === 'done') return list.value;
  const reason = list?.reason ?? 'no response';
  throw rejectionError(`${errorPrefix}: failed to list the cluster's members`, reason, view);
}

/** The error for a member that will never start, but could not be removed from the cluster again. */
function orphanedMemberError(
  error: unknown,
  orphan: { readonly peerUrl: string; readonly id: string | undefined; readonly cluster: string },
): ClusterError {
  const { peerUrl, id, cluster } = orphan;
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
 * Retries a membership change while etcd reports an unhealthy cluster, as it does until its members
 * have been connected for five seconds. Gives up at once if too few members are up to form a
 * majority after the change. `nodeToRemove` is undefined when adding a member.
 */
async function retryWhileUnhealthy<T>(
  view: MembershipView,
  nodeToRemove: string | undefined,
  send: () => Promise<MemberResponse<T> | undefined>,
): Promise<MemberResponse<T> | undefined> {
  const { missing, slow } = explainMissing(view);
  const downCount = missing.filter(
    ({ node }) => node !== nodeToRemove && !slow.includes(node),
  ).length;
  const { total } = countVoters(view.status);
  const [remainingCount, sizeAfter] =
    nodeToRemove === undefined ? [total, total + 1] : [total - 1, total - 1];
  const canSucceed = downCount === 0 || remainingCount - downCount > sizeAfter / 2;
  const deadline = systemClock.now() + retryTimeoutMs;
  for (;;) {
    const response = await send();
    const reason = response?.kind === 'refused' ? response.reason : '';
    const isRetryable = /unhealthy cluster|not enough started/.test(reason);
    if (!isRetryable || !canSucceed || systemClock.now() >= deadline) return response;
    await systemClock.sleep(retryIntervalMs);
  }
}

type Urls = readonly [string, ...string[]];

/**
 * Sends the request to one member after another, until it succeeds or is rejected permanently. The
 * request must be safe to repeat.
 */
async function tryEachMember<T>(
  urls: Urls,
  send: (url: string) => Promise<MemberResponse<T> | undefined>,
): Promise<MemberResponse<T> | undefined> {
  let lastResponse: MemberResponse<T> | undefined;
  for (const url of urls) {
    const response = await send(url);
    if (response?.kind === 'done' || response?.isFinal === true) return response;
    lastResponse = response ?? lastResponse;
  }
  return lastResponse;
}

/**
 * Returns the client URLs to send a membership change to, without the node `except`. Responsive members come
 * before slow ones. Throws ClusterError if there is no quorum or no such URL.
 */
function listMemberUrls(view: MembershipView, except: string): Urls {
  const { status } = view;
  const candidates = status.nodes.filter(
    (node) => node.name !== except && node.state === 'running' && node.raft?.learner !== true,
  );
  const [first, ...rest] = [
    ...candidates.filter(({ raft, slowToAnswer }) => raft !== null && slowToAnswer !== true),
    ...candidates.filter(({ slowToAnswer, unreachable }) => slowToAnswer && !unreachable),
  ].flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  if (status.state !== 'no-quorum' && first !== undefined) return [first, ...rest];
  if (first === undefined && candidates.some(({ unreachable }) => unreachable !== undefined))
    throw unreachableError('cannot change the membership', status);
  throw noQuorumError('cannot change the membership', view);
}

export function noQuorumError(summary: string, view: QuorumView): ClusterError {
  const { reachable, missing } = explainMissing(view);
  const { words: reachableText, isEnough: hasMajority } = countReachable(view);
  const reasons = missing.map(({ node, why: reason }) => `${node} ${reason}`);
  const explanation = [
    reachableText,
    ...reasons,
    ...(hasMajority ? ['an election is in progress'] : []),
  ].join(', ');
  const remedies = recoveryRemedies(missing, view.status.name);
  return new ClusterError('E_NO_QUORUM', `${summary}: ${explanation}`, {
    details: { reachable, missing },
    remedies: hasMajority
      ? [...remedies, `corral wait --for leader${nameFlag(view.status.name)}`]
      : remedies,
  });
}
