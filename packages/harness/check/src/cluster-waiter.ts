// Waits for a cluster to reach a condition. Each method resolves only after it has observed the
// condition. A timeout error describes the cluster's current state.
import {
  ClusterError,
  PollTimeoutError,
  SerialQueue,
  poll,
  systemClock,
  toMilliseconds,
} from '@corral/kit';
import type { Duration } from '@corral/kit';
import { toNodeName } from './arguments/node-arguments.js';
import type { NodeRef } from './arguments/node-arguments.js';
import { compareMembers } from './compare-members.js';
import { hasBlockingLabel } from './fault-labels.js';
import { suggestQuickFailover } from './store/failover-advice.js';
import { storeApis } from './store/store-apis.js';
import type { ApiName } from './store/store-apis.js';
import { votersOf } from './cluster-view.js';
import type { ClusterView, NodeView } from './cluster-view.js';

export type WaitOptions = {
  /** The time limit of the wait. Default: 15 seconds. */
  readonly within?: Duration;
  readonly signal?: AbortSignal | undefined;
};

type MemberRoles = {
  readonly leader: string;
  readonly followers: readonly [string, string, ...string[]];
};

/**
 * How long an unchanged difference between the members' data must last to count as divergence. A shorter
 * difference may be a change in progress.
 */
const divergenceMs = 2_000;

export class ClusterWaiter<View extends ClusterView> {
  readonly #fetchStatus: () => Promise<View>;
  readonly #fetchFullStatus: (() => Promise<View>) | undefined;
  readonly #api: () => ApiName;
  readonly #canSpeedUpFailover: () => boolean;

  /**
   * `api` returns the API version that the cluster serves. If `canSpeedUpFailover` returns true, timeout
   * errors may include advice on faster failover (see store/failover-advice.ts). Pass `fetchFullStatus` if
   * `fetchStatus` is a quick query that may miss problems. `healthy()` then uses it to confirm the result.
   */
  constructor(
    fetchStatus: () => Promise<View>,
    api: () => ApiName = () => 'v2',
    canSpeedUpFailover: () => boolean = () => false,
    fetchFullStatus?: () => Promise<View>,
  ) {
    this.#fetchFullStatus = fetchFullStatus;
    this.#fetchStatus = coalesce(fetchStatus);
    this.#api = api;
    this.#canSpeedUpFailover = canSpeedUpFailover;
  }

  /** Waits for a leader that can reach a quorum. `options.not` excludes a node, such as the previous leader. */
  async leader(
    options: WaitOptions & { readonly not?: NodeRef } = {},
  ): Promise<View['nodes'][number]> {
    const excluded = options.not === undefined ? undefined : toNodeName(options.not);
    const description = excluded === undefined ? 'a leader' : `a leader other than ${excluded}`;
    return this.#poll(
      description,
      this.#fetchStatus,
      (status) => {
        const { nodes, leader } = status;
        const candidate = nodes.find(({ name }) => name === leader && name !== excluded);
        return candidate === undefined || hasLostQuorum(candidate, status) ? undefined : candidate;
      },
      options,
    );
  }

  /**
   * Waits until all voting members follow one leader, and returns their names. Throws `ClusterError`
   * E_CONFIG if there are fewer than three.
   */
  async roles(options: WaitOptions = {}): Promise<MemberRoles> {
    const [leader, first, second, ...others] = await this.#poll(
      'all members to follow one leader',
      this.#fetchStatus,
      ({ nodes, leader: name }) => {
        const voters = votersOf(nodes);
        const term = voters.find((node) => node.name === name)?.raft?.term;
        const followers = voters.filter(
          ({ raft }) => raft?.role === 'follower' && raft.term === term,
        );
        if (name === null || followers.length < voters.length - 1) return undefined;
        return [name, ...followers.map((node) => node.name)] as const;
      },
      options,
    );
    if (first === undefined || second === undefined)
      throw new ClusterError('E_CONFIG', 'waitFor.roles() needs at least three voting members');
    return { leader, followers: [first, second, ...others] };
  }

  /**
   * Waits until all nodes are running, there is no fault, alarm or disk problem, the stack's services
   * work, and every voting member follows the leader.
   */
  healthy(options: WaitOptions = {}): Promise<View> {
    const check = (status: View): View | undefined =>
      status.state === 'healthy' ? status : undefined;
    const fetchStatus = async (): Promise<View> => {
      const status = await this.#fetchStatus();
      return (status.state === 'healthy' && (await this.#fetchFullStatus?.())) || status;
    };
    return this.#poll('a healthy cluster', fetchStatus, check, options);
  }

  /**
   * Waits until all central nodes follow one leader and hold the same keys, values and indexes.
   * Throws `ClusterError` E_DIVERGED if members keep returning different data at the same applied
   * index. `options.api` selects the v2 or v3 keyspace.
   */
  async converged(
    options: WaitOptions & { readonly api?: ApiName | undefined } = {},
  ): Promise<View> {
    const api = storeApis[options.api ?? this.#api()];
    let difference: ClusterError | undefined;
    let differentSince = 0;
    const description = 'all members to converge';
    return this.#poll(
      description,
      this.#fetchStatus,
      async (status) => {
        const comparison = await compareMembers(status, api);
        const previous = difference;
        difference = typeof comparison === 'string' ? undefined : comparison;
        // A difference does not count as divergence while a member lags. A compaction changes the hash but
        // not the revision, so a lagging member may have a different hash at the same revision.
        const isLagging = new Set(votersOf(status.nodes).map(({ raft }) => raft?.applied)).size > 1;
        if (isLagging || difference?.message !== previous?.message)
          differentSince = systemClock.now();
        if (difference !== undefined && systemClock.now() - differentSince >= divergenceMs)
          throw difference;
        return comparison === undefined ? status : undefined;
      },
      options,
    ).catch((error: unknown) => {
      throw difference ?? error;
    });
  }

  /**
   * Polls until `check` returns something other than undefined, and returns that. Throws
   * `ClusterError` E_TIMEOUT.
   */
  until<T>(
    description: string,
    check: (status: View) => T | undefined | Promise<T | undefined>,
    options: WaitOptions = {},
  ): Promise<T> {
    return this.#poll(description, this.#fetchStatus, check, options);
  }

  async #poll<T>(
    description: string,
    fetchStatus: () => Promise<View>,
    check: (status: View) => T | undefined | Promise<T | undefined>,
    { within = 15_000, signal }: WaitOptions,
  ): Promise<T> {
    const timeoutMs = toMilliseconds(within);
    let lastStatus: View | undefined;
    try {
      return await poll(
        async () => {
          lastStatus = await fetchStatus();
          return check(lastStatus);
        },
        {
          clock: systemClock,
          what: description,
          timeoutMs,
          // A status queries every member, so more frequent polls would slow down what they wait for.
          intervalMs: 10,
          intervalMaxMs: 100,
          ...(signal === undefined ? {} : { signal }),
        },
      );
    } catch (error) {
      if (!(error instanceof PollTimeoutError)) throw error;
      const state = lastStatus === undefined ? 'no response' : describeCluster(lastStatus);
      const message = `waited ${timeoutMs} ms for ${description}; current state: ${state}`;
      // Do not suggest quick failover if there is an alarm or a disk or service problem, because it would not
      // help.
      const { nodes = [], alarms = [] } = lastStatus ?? {};
      const hasWriteProblem =
        alarms.length > 0 ||
        nodes.some((node) => node.disk !== undefined || describeProblems(node) !== '');
      const advice = suggestQuickFailover(
        timeoutMs,
        !hasWriteProblem && this.#canSpeedUpFailover(),
      );
      throw new ClusterError('E_TIMEOUT', `${message}${advice}`, { cause: error });
    }
  }
}

/**
 * Returns whether the given leader can no longer reach a majority of the voters. A leader that has lost its
 * quorum still reports itself as the leader until it notices.
 */
function hasLostQuorum(
  { name, raft, faults }: NodeView,
  { nodes, otherMembers = [] }: ClusterView,
): boolean {
  const voters = votersOf(nodes);
  const externalVoters = otherMembers.filter(({ learner }) => learner !== true);
  const unreachable = voters.filter(
    (other) =>
      (other.raft === null && other.slowToAnswer !== true) ||
      (other.raft?.term ?? 0) > (raft?.term ?? 0) ||
      hasBlockingLabel(faults, name, other.name),
  );
  const lostCount =
    unreachable.length + externalVoters.filter((other) => other.raft === null).length;
  return faults.includes('no-leader') || lostCount >= (voters.length + externalVoters.length) / 2;
}

/** Returns a summary such as "degraded, n1 leader term 3 applied 41, n2 killed, n3 follower ... (cut:n1>n3)". */
function describeCluster({ state, nodes, alarms = [] }: ClusterView): string {
  const nodeSummaries = nodes.map((node) => {
    const { name, state: nodeState, raft, slowToAnswer, removed, disk, faults } = node;
    if (removed === true) return `${name} removed${describeProblems(node)}`;
    const role =
      raft === null ? nodeState : `${raft.role} term ${raft.term} applied ${raft.applied}`;
    const slow = slowToAnswer === true && node.unreachable === undefined ? ', slow to respond' : '';
    const diskText = disk === undefined ? '' : `, disk ${disk.problem}`;
    return `${name} ${role}${slow}${diskText}${describeProblems(node)}${faults.length === 0 ? '' : ` (${faults.join(' ')})`}`;
  });
  return [state, ...new Set(alarms.map(({ alarm }) => `alarm ${alarm}`)), ...nodeSummaries].join(
    ', ',
  );
}

function describeProblems({ unreachable, problems = [] }: NodeView): string {
  const texts = problems.flatMap(({ service, cause, isLimit }) =>
    isLimit === true ? [] : `, ${service} ${cause}`,
  );
  const reachability =
    unreachable === undefined ? '' : `, cannot be reached by Corral: it ${unreachable}`;
  return `${reachability}${texts.join('')}`;
}

/**
 * Wraps `fetch` so that each caller gets the result of a fetch that started after its call. Callers
 * that arrive while a fetch is in flight share the next one.
 */
function coalesce<T>(fetch: () => Promise<T>): () => Promise<T> {
  const fetches = new SerialQueue();
  let next: Promise<T> | undefined;
  return () => {
    next ??= fetches.run(() => {
      next = undefined;
      return fetch();
    });
    return next;
  };
}
