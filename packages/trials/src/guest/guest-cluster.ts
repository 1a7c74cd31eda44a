// A cluster that is not ours, as a check sees it. It writes below one folder of its own, and never breaks
// anything itself.
import { randomBytes } from 'node:crypto';
import type { TimelineEvent } from '@corral/checker';
import { ClusterError, PollTimeoutError, errorMessage, poll, systemClock } from '@corral/kit';
import type { CheckedCluster } from '../check/checked-cluster.js';
import { compareStores } from '../converged.js';
import type { Content, StoreAccess, StoreApi, StoreClient } from '../store/store-api.js';
import { storeApis } from '../store/store-apis.js';
import type { ApiName } from '../store/store-apis.js';
import type { ClusterView } from '../view.js';
import { Waits } from '../waits.js';
import type { WaitOptions } from '../waits.js';
import type { WorkloadOptions } from '../workload/options.js';
import { Workload } from '../workload/workload.js';
import { choose } from './choose.js';
import type { Choice } from './choose.js';
import { Observer } from './observer.js';
import { survey } from './survey.js';

/** For an election that is under way when the check comes. */
const leaderMs = 8_000;
const answerMs = 5_000;
const removalMs = 15_000;

export type GuestAccess = StoreAccess & {
  /** Each leads to another member. */
  readonly endpoints: readonly string[];
  /** Default: v3 where all members serve it. */
  readonly api?: ApiName | undefined;
  /** All that is written is in a folder of its own below this one; default: at the top. */
  readonly prefix?: string | undefined;
};

export class GuestCluster implements CheckedCluster, AsyncDisposable {
  readonly facts: Choice;
  /** All that it writes is below this key. */
  readonly folder: string;
  readonly waitFor: Pick<Waits<ClusterView>, 'converged' | 'healthy'>;
  /** Undoes what others broke for this check. */
  heal: () => Promise<void> = () => Promise.resolve();
  readonly #access: StoreAccess;
  readonly #api: StoreApi;
  readonly #observer: Observer;

  private constructor(facts: Choice, access: StoreAccess, prefix: string) {
    this.facts = facts;
    this.folder = `${prefix}/corral-check-${randomBytes(4).toString('hex')}`;
    this.#access = access;
    this.#api = storeApis[facts.api];
    this.#observer = new Observer(facts.members, { api: facts.api, access });
    const waits = new Waits(() => this.#observer.look());
    this.waitFor = {
      healthy: (options) => waits.healthy(options),
      converged: (options) => this.#converged(waits, options),
    };
  }

  /** Throws ClusterError for what cannot be checked; nothing is written. */
  static async join(options: GuestAccess): Promise<GuestCluster> {
    const { endpoints, api, prefix = '', ...access } = options;
    const facts = choose(await survey(endpoints, access), api);
    const cluster = new GuestCluster(facts, access, prefix.replace(/\/+$/, ''));
    try {
      await cluster.#checkLeader();
      await cluster.#checkRights();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  workload(options: WorkloadOptions): Workload {
    const { members, api } = this.facts;
    return new Workload(
      { ...options, directory: this.folder },
      {
        stores: () => Promise.resolve(members),
        api,
        access: this.#access,
        marks: () => this.#observer.marks,
      },
    );
  }

  look(): Promise<ClusterView> {
    return this.#observer.look();
  }

  note(mark: TimelineEvent): void {
    this.#observer.add(mark);
  }

  /** Removes all that it has written. Throws ClusterError when nobody says that it is gone. */
  async clean(): Promise<void> {
    const client = this.#connect();
    let cause: unknown;
    const remove = (): Promise<true | undefined> =>
      client.remove(this.folder).then(
        () => true,
        (error: unknown) => void (cause = error),
      );
    try {
      await poll(remove, { clock: systemClock, what: 'the removal', timeoutMs: removalMs });
    } catch (error) {
      if (!(error instanceof PollTimeoutError)) throw error;
      const message = `could not delete the keys under ${this.folder}: ${errorMessage(cause)}`;
      throw new ClusterError('E_TIMEOUT', message, { cause });
    } finally {
      client.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#observer.end();
  }

  #connect(urls = this.facts.members.map(({ url }) => url)): StoreClient {
    return this.#api.connect({ ...this.#access, endpoints: urls, timeoutMs: answerMs });
  }

  /** All members follow one leader. */
  async #checkLeader(): Promise<void> {
    await this.#observer.look();
    const { unsteady } = this.#observer;
    if (unsteady !== undefined) {
      const message = `several members respond at ${unsteady.url}: list each member in --endpoints instead of a load balancer`;
      throw new ClusterError('E_CONFIG', message);
    }
    await this.waitFor.healthy({ within: leaderMs }).catch(async (error: unknown) => {
      const { state } = await this.#observer.look();
      const code = state === 'no-quorum' ? 'E_NO_QUORUM' : 'E_FAILED';
      const what = state === 'no-quorum' ? 'has no leader' : 'is not healthy';
      throw new ClusterError(
        code,
        `cannot start the check because the cluster ${what}: ${errorMessage(error)}`,
        { cause: error },
      );
    });
  }

  /** A write that demands a key which is not there: it needs the same rights and the same majority, and changes nothing. */
  async #checkRights(): Promise<void> {
    const client = this.#connect();
    const { outcome, failure = '' } = await client.perform(`${this.folder}/try`, {
      kind: 'update',
      value: '',
    });
    client.close();
    if (outcome.kind === 'refused') return;
    const isRight = /user|permission|auth|credential/i.test(failure);
    if (outcome.kind === 'unknown' || !isRight) {
      throw new ClusterError('E_NO_QUORUM', `the cluster does not accept writes: ${failure}`);
    }
    throw new ClusterError('E_CONFIG', `not permitted to write under ${this.folder}: ${failure}`, {
      remedies: [
        'set ETCDCTL_USER and ETCDCTL_PASSWORD, or pass --user, which prompts for the password',
        'choose a key prefix that the user can write to: --prefix /PREFIX',
      ],
    });
  }

  /** Others write all the time: only what is below the folder has to be the same. */
  async #converged(waits: Waits<ClusterView>, options: WaitOptions = {}): Promise<ClusterView> {
    const reader = this.#connect();
    const members = new Map(this.facts.members.map(({ url }) => [url, this.#connect([url])]));
    let difference: ClusterError | undefined;
    const compare = async (view: ClusterView): Promise<ClusterView | undefined> => {
      const { index } = await reader.list(this.folder, answerMs);
      const content = async (url: string): Promise<Content | undefined> => {
        const own = await members
          .get(url)
          ?.content(this.folder)
          .catch(() => undefined);
        // Later changes are those of others.
        return own && { ...own, index: Math.min(own.index, index) };
      };
      const compared = await compareStores(view, { content });
      difference = typeof compared === 'string' ? undefined : compared;
      return compared === undefined ? view : undefined;
    };
    const look = (view: ClusterView): Promise<ClusterView | undefined> =>
      compare(view).catch(() => undefined);
    try {
      return await waits.until('all members to converge', look, options);
    } catch (error) {
      throw difference ?? error;
    } finally {
      for (const client of [reader, ...members.values()]) client.close();
    }
  }
}
