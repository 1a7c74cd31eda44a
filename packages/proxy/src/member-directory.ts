// Keeps the proxy's list of members up to date. Their peer URLs are saved in DATA/proxy/cluster,
// and each refresh fetches their advertised client URLs from a peer port (etcd 2.3, etcdmain
// proxy).
import { errorMessage } from '@corral/kit';
import type { Clock, DialOptions, Logger, Timer } from '@corral/kit';
import { HttpTransport, fetchCluster, isUnknownPath, explainMissingV2 } from '@corral/etcd-client';
import type { EndpointBalancer } from './endpoints.js';
import { loadPeerUrls, savePeerUrls } from './saved-cluster.js';

const fetchTimeoutMs = 10_000;
/** The refresh interval while no endpoint is known, or a member has not published its client URLs yet. */
const fastRefreshMs = 100;
/**
 * How soon the member list is refreshed after an endpoint fails, since the membership may have
 * changed. Failures cause at most one refresh in this interval.
 */
const refreshAfterFailureMs = 500;

export type MemberDirectoryOptions = {
  readonly dataDir: string;
  /** The peer URLs from flags or discovery. Those saved in the data directory take precedence. */
  readonly peerUrls: readonly string[];
  readonly refreshIntervalMs: number;
  readonly endpoints: EndpointBalancer;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dialling: DialOptions;
  /** Whether a client URL points back to this proxy. */
  readonly isSelf: (url: string) => boolean;
};

export class MemberDirectory {
  readonly #options: MemberDirectoryOptions;
  #peerUrls: readonly string[];
  #clusterId: string | undefined;
  #timer: Timer | undefined;
  #hasUnpublishedMember = false;
  #isRefreshRequested = false;
  readonly #diagnosedUrls = new Set<string>();
  readonly #closing = new AbortController();

  /** Throws ProxyError when the data directory cannot be used. */
  constructor(options: MemberDirectoryOptions) {
    this.#options = options;
    this.#peerUrls = loadPeerUrls(options.dataDir) ?? options.peerUrls;
    savePeerUrls(options.dataDir, this.#peerUrls);
  }

  /** Refreshes now, and then periodically. */
  async start(): Promise<void> {
    await this.refresh();
    this.#schedule();
  }

  /** Fetches the member list from the peers. Keeps the current list if no peer responds. Never rejects. */
  async refresh(): Promise<void> {
    const { dialling: dialOptions, endpoints, logger } = this.#options;
    const { signal } = this.#closing;
    const fetchOptions = { timeoutMs: fetchTimeoutMs, ...dialOptions, signal };
    const cluster = await fetchCluster(this.#peerUrls, fetchOptions);
    if (signal.aborted) return;
    if (cluster === undefined) {
      if (endpoints.size === 0) {
        logger.warn('proxy: could not fetch the member list from any member', {
          peers: this.#peerUrls,
        });
      }
      return;
    }
    this.#clusterId ??= cluster.clusterId;
    if (this.#clusterId !== cluster.clusterId) {
      logger.error(
        'proxy: the peers now belong to another cluster; keeping the last known members',
        {
          was: this.#clusterId,
          is: cluster.clusterId,
        },
      );
      return;
    }
    this.#hasUnpublishedMember = cluster.members.some((member) => member.clientUrls.length === 0);
    const urls = cluster.members.flatMap((member) => member.clientUrls);
    const sizeBefore = endpoints.size;
    const sizeAfter = endpoints.refresh(urls.filter((url) => this.#isUsable(url)));
    if (sizeBefore === 0 && sizeAfter > 0) logger.info('proxy: endpoints found', { urls });
    const peerUrls = [...new Set(cluster.members.flatMap((member) => member.peerUrls))].sort();
    if (peerUrls.length === 0 || peerUrls.join() === this.#peerUrls.join()) return;
    logger.info('proxy: updated peer urls', { from: this.#peerUrls, to: peerUrls });
    this.#peerUrls = peerUrls;
    try {
      savePeerUrls(this.#options.dataDir, peerUrls);
    } catch (error) {
      // The proxy still has the members in memory, and tries to save again at the next change.
      logger.error('proxy: cannot save the peer list', { error: errorMessage(error) });
    }
  }

  #isUsable(url: string): boolean {
    const { isSelf, logger } = this.#options;
    if (!/^https?:\/\/[^/]/.test(url)) {
      logger.warn('proxy: a member advertises a URL that this proxy cannot dial', { url });
      return false;
    }
    if (!isSelf(url)) return true;
    logger.warn('proxy: a member advertises an address that points back to this proxy', { url });
    return false;
  }

  /**
   * Called when a member responds with "404 page not found". Checks once per URL whether the member
   * lacks the v2 API, and logs the reason.
   */
  async diagnoseMissingV2(url: string): Promise<void> {
    if (this.#diagnosedUrls.has(url)) return;
    this.#diagnosedUrls.add(url);
    const { dialling: dialOptions, logger } = this.#options;
    const connections = new HttpTransport(dialOptions);
    const { signal } = this.#closing;
    const request = { method: 'GET', path: '/v2/members', timeoutMs: fetchTimeoutMs } as const;
    const result = await connections.exchange(url, { ...request, signal });
    const lacksV2 = result.ok && isUnknownPath(result.answer);
    const reason = lacksV2 ? await explainMissingV2(connections, url, signal) : undefined;
    connections.close();
    if (reason !== undefined)
      logger.error('proxy: a member cannot serve clients', { url, why: reason });
  }

  refreshSoon(): void {
    if (this.#closing.signal.aborted || this.#isRefreshRequested) return;
    this.#isRefreshRequested = true;
    this.#schedule();
  }

  close(): void {
    this.#closing.abort();
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#closing.signal.aborted) return;
    const { endpoints, refreshIntervalMs, clock } = this.#options;
    const needsFastRefresh = endpoints.size === 0 || this.#hasUnpublishedMember;
    const delayMs = needsFastRefresh
      ? fastRefreshMs
      : this.#isRefreshRequested
        ? refreshAfterFailureMs
        : refreshIntervalMs;
    this.#timer?.cancel();
    this.#timer = clock.setTimer(Math.min(delayMs, refreshIntervalMs), () => {
      this.#isRefreshRequested = false;
      void this.refresh().finally(() => this.#schedule());
    });
  }
}
