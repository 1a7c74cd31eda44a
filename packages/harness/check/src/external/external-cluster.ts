// An external cluster as the target of a check. The check writes only under its own key prefix, and
// this class never injects faults itself.
import { randomBytes } from 'node:crypto';
import type { TimelineEvent } from '@corral/history-checker';
import { ClusterError, errorMessage } from '@corral/kit';
import type { CheckedCluster } from '../check/run.js';
import { compareMembers } from '../compare-members.js';
import type { ContentDigest, StoreAccess, StoreApi, StoreClient } from '../store/store-api.js';
import { storeApis } from '../store/store-apis.js';
import type { ApiName } from '../store/store-apis.js';
import type { ClusterView } from '../cluster-view.js';
import { ClusterWaiter } from '../cluster-waiter.js';
import type { WaitOptions } from '../cluster-waiter.js';
import type { WorkloadOptions } from '../workload/options.js';
import { eventually } from '../workload/waits.js';
import { Workload } from '../workload/workload.js';
import { resolveCluster } from './resolve-cluster.js';
import type { ClusterInfo } from './resolve-cluster.js';
import { ExternalClusterMonitor } from './cluster-monitor.js';
import { inspectEndpoints } from './inspect-endpoints.js';

/** How long to wait for a leader before the check starts. An election may be in progress at that time. */
const leaderTimeoutMs = 8_000;
const requestTimeoutMs = 5_000;
const removalTimeoutMs = 15_000;

export type ExternalClusterOptions = StoreAccess & {
  /** The client URLs, one per member. No two may reach the same member. */
  readonly endpoints: readonly string[];
  /** The etcd API to use. Default: v3 if all members serve it. */
  readonly api?: ApiName | undefined;
  /** The check writes its keys in a new directory under this prefix. Default: the root. */
  readonly prefix?: string | undefined;
};

export class ExternalCluster implements Omit<CheckedCluster, 'heal'>, AsyncDisposable {
  readonly info: ClusterInfo;
  /** The prefix of all keys that the check writes. */
  readonly keyPrefix: string;
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'converged' | 'healthy'>;
  readonly #access: StoreAccess;
  readonly #api: StoreApi;
  readonly #monitor: ExternalClusterMonitor;

  private constructor(info: ClusterInfo, access: StoreAccess, prefix: string) {
    this.info = info;
    this.keyPrefix = `${prefix}/corral-check-${randomBytes(4).toString('hex')}`;
    this.#access = access;
    this.#api = storeApis[info.api];
    this.#monitor = new ExternalClusterMonitor(info.members, { api: info.api, access });
    const waiter = new ClusterWaiter(() => this.#monitor.fetchStatus());
    this.waitFor = {
      healthy: (options) => waiter.healthy(options),
      converged: (options) => this.#waitForConvergence(waiter, options),
    };
  }

  /** Connects without writing anything. Throws `ClusterError` if the cluster cannot be checked. */
  static async connect(options: ExternalClusterOptions): Promise<ExternalCluster> {
    const { endpoints, api, prefix = '', ...access } = options;
    const info = resolveCluster(await inspectEndpoints(endpoints, access), api);
    const cluster = new ExternalCluster(info, access, prefix.replace(/\/+$/, ''));
    try {
      await cluster.#checkLeader();
      await cluster.#checkWritePermission();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  workload(options: WorkloadOptions): Workload {
    const { members, api } = this.info;
    return new Workload(
      { ...options, directory: this.keyPrefix },
      {
        stores: () => Promise.resolve(members),
        api,
        access: this.#access,
        marks: () => this.#monitor.events,
      },
    );
  }

  fetchStatus(): Promise<ClusterView> {
    return this.#monitor.fetchStatus();
  }

  addEvent(event: TimelineEvent): void {
    this.#monitor.add(event);
  }

  /**
   * Deletes all keys that the check wrote. Throws `ClusterError` E_TIMEOUT if no member confirms the
   * deletion.
   */
  async deleteKeys(): Promise<void> {
    const client = this.#connect();
    let cause: unknown;
    const remove = (): Promise<boolean> =>
      client.remove(this.keyPrefix).then(
        () => true,
        (error: unknown) => {
          cause = error;
          return false;
        },
      );
    if (await eventually(remove, removalTimeoutMs, undefined).finally(() => client.close())) return;
    const message = `could not delete the keys under ${this.keyPrefix}: ${errorMessage(cause)}`;
    throw new ClusterError('E_TIMEOUT', message, { cause });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#monitor.stop();
  }

  #connect(urls = this.info.members.map(({ url }) => url)): StoreClient {
    return this.#api.connect({ ...this.#access, endpoints: urls, timeoutMs: requestTimeoutMs });
  }

  async #checkLeader(): Promise<void> {
    await this.#monitor.fetchStatus();
    const { loadBalancedMember: loadBalanced } = this.#monitor;
    if (loadBalanced !== undefined) {
      const message = `several members respond at ${loadBalanced.url}: list each member in --endpoints instead of a load balancer`;
      throw new ClusterError('E_CONFIG', message);
    }
    await this.waitFor.healthy({ within: leaderTimeoutMs }).catch(async (error: unknown) => {
      const { state } = await this.#monitor.fetchStatus();
      const code = state === 'no-quorum' ? 'E_NO_QUORUM' : 'E_FAILED';
      const problem = state === 'no-quorum' ? 'has no leader' : 'is not healthy';
      throw new ClusterError(
        code,
        `cannot start the check because the cluster ${problem}: ${errorMessage(error)}`,
        { cause: error },
      );
    });
  }

  /**
   * Verifies that the check may write, by updating a key that does not exist. This needs the same permission
   * and quorum as a real write, but changes nothing.
   */
  async #checkWritePermission(): Promise<void> {
    const client = this.#connect();
    const { outcome, failure = '' } = await client.perform(`${this.keyPrefix}/try`, {
      kind: 'update',
      value: '',
    });
    client.close();
    if (outcome.kind === 'refused') return;
    const isPermissionError = /user|permission|auth|credential/i.test(failure);
    if (outcome.kind === 'unknown' || !isPermissionError) {
      throw new ClusterError('E_NO_QUORUM', `the cluster does not accept writes: ${failure}`);
    }
    throw new ClusterError(
      'E_CONFIG',
      `not permitted to write under ${this.keyPrefix}: ${failure}`,
      {
        remedies: [
          'set ETCDCTL_USER and ETCDCTL_PASSWORD, or pass --user, which prompts for the password',
          'choose a key prefix that the user can write to: --prefix /PREFIX',
        ],
      },
    );
  }

  /**
   * Waits until all members hold the same data. Compares only the keys under `keyPrefix`, because other
   * clients may keep changing the rest.
   */
  async #waitForConvergence(
    waiter: ClusterWaiter<ClusterView>,
    options: WaitOptions = {},
  ): Promise<ClusterView> {
    const reader = this.#connect();
    const memberClients = new Map(this.info.members.map(({ url }) => [url, this.#connect([url])]));
    let difference: ClusterError | undefined;
    const compare = async (view: ClusterView): Promise<ClusterView | undefined> => {
      const { index } = await reader.list(this.keyPrefix, requestTimeoutMs);
      const content = async (url: string): Promise<ContentDigest | undefined> => {
        const memberContent = await memberClients
          .get(url)
          ?.content(this.keyPrefix)
          .catch(() => undefined);
        // Cap the index at that of the read above. Later changes come from other clients, and must
        // not make members look out of sync.
        return memberContent && { ...memberContent, index: Math.min(memberContent.index, index) };
      };
      const comparison = await compareMembers(view, { content });
      difference = typeof comparison === 'string' ? undefined : comparison;
      return comparison === undefined ? view : undefined;
    };
    const tryCompare = (view: ClusterView): Promise<ClusterView | undefined> =>
      compare(view).catch(() => undefined);
    try {
      return await waiter.until('all members to converge', tryCompare, options);
    } catch (error) {
      throw difference ?? error;
    } finally {
      for (const client of [reader, ...memberClients.values()]) client.close();
    }
  }
}
