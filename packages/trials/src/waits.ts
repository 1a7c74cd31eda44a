// Waits for cluster conditions. Each method resolves only after it has observed the condition, and
// describes the current state on a timeout.
import { ClusterError, PollTimeoutError, toMilliseconds, poll, systemClock } from '@corral/kit';
import type { Duration } from '@corral/kit';
import { compareStores } from './converged.js';
import { blockingKinds } from './faults.js';
import { quickerWay } from './store/short-limits.js';
import { storeApis } from './store/store-apis.js';
import type { ApiName } from './store/store-apis.js';
import type { ClusterView, NodeView } from './view.js';

export type WaitOptions = {
  /** The timeout. Default: 15 seconds. */
  readonly within?: Duration;
  readonly signal?: AbortSignal | undefined;
};

export class Waits<View extends ClusterView> {
  readonly #look: () => Promise<View>;
  readonly #api: () => ApiName;
  readonly #couldBeQuicker: () => boolean;

  /**
   * `api` returns the API that the cluster's store is configured for. `canShortenLimits` says
   * whether a timeout error may suggest shorter limits (see store/failover-advice.ts).
   */
  constructor(
    look: () => Promise<View>,
    api: () => ApiName = () => 'v2',
    couldBeQuicker: () => boolean = () => false,
  ) {
    this.#look = sharedLook(look);
    this.#api = api;
    this.#couldBeQuicker = couldBeQuicker;
  }

  /** Waits for a leader that can reach a quorum, other than the node in `not`. */
  leader(
    options: WaitOptions & { readonly not?: string | { readonly name: string } } = {},
  ): Promise<View['nodes'][number]> {
    const not = typeof options.not === 'object' ? options.not.name : options.not;
    const what = not === undefined ? 'a leader' : `a leader other than ${not}`;
    return this.until(
      what,
      ({ nodes, leader }) => {
        const found = nodes.find(({ name }) => name === leader && name !== not);
        return found === undefined || isDeposed(found, nodes) ? undefined : found;
      },
      options,
    );
  }

  /** Waits until all nodes are running, no fault or alarm is active, and every central node follows the leader. */
  healthy(options: WaitOptions = {}): Promise<View> {
    const look = (status: View): View | undefined =>
      status.state === 'healthy' ? status : undefined;
    return this.until('a healthy cluster', look, options);
  }

  /**
   * Waits until all central nodes follow one leader and hold the same keys, values and indexes.
   * Throws `ClusterError` E_DIVERGED if members at the same applied index keep holding different
   * data. If the store has several APIs, `api` selects whose keys to compare.
   */
  async converged(
    options: WaitOptions & { readonly api?: ApiName | undefined } = {},
  ): Promise<View> {
    const api = storeApis[options.api ?? this.#api()];
    let difference: ClusterError | undefined;
    const what = 'all members to converge';
    return this.until(
      what,
      async (status) => {
        const compared = await compareStores(status, api);
        difference = typeof compared === 'string' ? undefined : compared;
        return compared === undefined ? status : undefined;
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
  async until<T>(
    what: string,
    look: (status: View) => T | undefined | Promise<T | undefined>,
    { within = 15_000, signal }: WaitOptions = {},
  ): Promise<T> {
    const timeoutMs = toMilliseconds(within);
    let last: View | undefined;
    try {
      return await poll(
        async () => {
          last = await this.#look();
          return look(last);
        },
        {
          clock: systemClock,
          what,
          timeoutMs,
          intervalMaxMs: 50,
          ...(signal === undefined ? {} : { signal }),
        },
      );
    } catch (error) {
      if (!(error instanceof PollTimeoutError)) throw error;
      const state = last === undefined ? 'no response' : describe(last);
      const message = `waited ${timeoutMs} ms for ${what}; current state: ${state}`;
      const advice = quickerWay(timeoutMs, this.#couldBeQuicker());
      throw new ClusterError('E_TIMEOUT', `${message}${advice}`, { cause: error });
    }
  }
}

/** Whether a leader has lost its quorum. Such a node still reports itself as the leader until it notices. */
function isDeposed({ name, raft, faults }: NodeView, nodes: readonly NodeView[]): boolean {
  const voters = nodes.filter((node) => node.role === 'central' && node.raft?.learner !== true);
  const lost = voters.filter(
    (other) =>
      (other.raft?.term ?? 0) > (raft?.term ?? 0) ||
      blockingKinds.some((kind) =>
        [`${kind}:${name}>${other.name}`, `${kind}:${other.name}>${name}`].some((word) =>
          faults.includes(word),
        ),
      ),
  );
  return faults.includes('no-leader') || lost.length >= voters.length / 2;
}

/** Returns a summary such as "degraded, n1 leader term 3 applied 41, n2 killed, n3 follower ... (cut:n1>n3)". */
function describe({ state, nodes, alarms = [] }: ClusterView): string {
  const each = nodes.map(({ name, state: life, raft, slowToAnswer, faults }) => {
    const role = raft === null ? life : `${raft.role} term ${raft.term} applied ${raft.applied}`;
    const slow = slowToAnswer === true ? ', slow to respond' : '';
    return `${name} ${role}${slow}${faults.length === 0 ? '' : ` (${faults.join(' ')})`}`;
  });
  return [state, ...new Set(alarms.map(({ alarm }) => `alarm ${alarm}`)), ...each].join(', ');
}

/**
 * Wraps `fetch` so that each caller gets the result of a fetch that started after its call. Callers
 * that arrive while a fetch is in flight share the next one.
 */
function sharedLook<T>(look: () => Promise<T>): () => Promise<T> {
  let underWay: Promise<unknown> = Promise.resolve();
  let next: Promise<T> | undefined;
  return () => {
    next ??= underWay.then(() => {
      next = undefined;
      const now = look();
      underWay = now.catch(() => undefined);
      return now;
    });
    return next;
  };
}
