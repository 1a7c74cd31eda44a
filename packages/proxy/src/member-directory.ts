// Keeps the proxy's list of members up to date. Their peer URLs are saved in DATA/proxy/cluster,
// and each refresh fetches their advertised client URLs from a peer port (etcd 2.3, etcdmain
// proxy).
import type { Clock, DialOptions, Logger, Timer } from '@corral/kit';
import { HttpTransport, isUnknownPath, explainMissingV2 } from '@corral/etcd-client';
import type { RemoteCluster } from '@corral/etcd-client';
import { errorFields } from '@corral/kit';
import type { EndpointBalancer } from './endpoints.js';
import { fetchMembers, fetchTimeoutMs } from './fetch-members.js';
import {
  loadClusterId,
  loadPeerUrls,
  peersFile,
  saveClusterId,
  savePeerUrls,
} from './saved-cluster.js';

/** The refresh interval while no endpoint is known, or a member has not published its client URLs yet. */
const fastRefreshMs = 100;
/** The first of these refreshes come sooner, because a cluster that boots with the proxy is about to be ready. */
const bootRefreshes = { count: 10, intervalMs: 20 };
/** After this many of them in a row, they slow down gradually, because the members may be overloaded. */
const fastRefreshesMax = 30;
const fastRefreshGrowth = 1.1;
/**
 * How soon the member list is refreshed after an endpoint fails, since the membership may have
 * changed. Failures cause at most one refresh in this interval.
 */
const refreshAfterFailureMs = 500;
/**
 * The refresh interval while no peer responds, or only one member is known. If a sole member were
 * replaced between two refreshes, no peer would be left to name its successor.
 */
const cautiousRefreshMs = 1_000;

export type MemberDirectoryOptions = {
  readonly dataDir: string;
  /** The peer URLs from flags or discovery. Those saved in the data directory take precedence. */
  readonly peerUrls: readonly string[];
  /** Looks up the configured peers again, for when no known peer responds. */
  readonly findConfiguredPeers?: ((signal: AbortSignal) => Promise<readonly string[]>) | undefined;
  readonly refreshIntervalMs: number;
  readonly endpoints: EndpointBalancer;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dialling: DialOptions;
  /** Whether a client URL points back to this proxy. */
  readonly isSelf: (url: string) => boolean;
  /** Called after each successful refresh. */
  readonly onRefresh?: () => void;
};

export class MemberDirectory {
  readonly #options: MemberDirectoryOptions;
  #peerUrls: readonly string[];
  #configuredPeerUrls: readonly string[];
  /** When the configured peers may be looked up again. Infinity during a lookup. */
  #nextLookupAt = 0;
  #clusterId: string | undefined;
  /** Whether this process has fetched a member list. From then on, the cluster ID is fixed. */
  #hasJoined = false;
  #hasSaveFailed = false;
  #reportedClusterId: string | undefined;
  #needsCaution = false;
  #timer: Timer | undefined;
  #scheduleCount = 0;
  /** The number of refreshes in a row after which endpoints were missing. */
  #incompleteCount = 0;
  #isRefreshing = false;
  #hasUnpublishedMember = false;
  #isRefreshRequested = false;
  readonly #diagnosedUrls = new Set<string>();
  readonly #closing = new AbortController();

  /** Throws ProxyError when the data directory cannot be used. */
  constructor(options: MemberDirectoryOptions) {
    this.#options = options;
    const savedPeerUrls = loadPeerUrls(options.dataDir);
    this.#peerUrls = savedPeerUrls ?? options.peerUrls;
    this.#configuredPeerUrls = options.peerUrls;
    if (savedPeerUrls !== undefined) this.#clusterId = loadClusterId(options.dataDir);
    savePeerUrls(options.dataDir, this.#peerUrls);
  }

  /** Refreshes now, and then periodically. */
  async start(): Promise<void> {
    this.#isRefreshRequested = false;
    this.#isRefreshing = true;
    await this.refresh();
    this.#isRefreshing = false;
    const isIncomplete = this.#options.endpoints.size === 0 || this.#hasUnpublishedMember;
    this.#incompleteCount = isIncomplete ? this.#incompleteCount + 1 : 0;
    this.#schedule();
  }

  /** Fetches the member list from the peers. Keeps the current list if no peer responds. Never rejects. */
  async refresh(): Promise<void> {
    const { endpoints, logger, onRefresh } = this.#options;
    const cluster = await this.#fetchCluster();
    if (this.#closing.signal.aborted) return;
    this.#needsCaution = cluster === undefined || cluster.members.length === 1;
    if (cluster === undefined) {
      if (endpoints.size === 0) {
        logger.warn('proxy: could not fetch the member list from any member', {
          peers: this.#peerUrls,
        });
      }
      void this.#lookUpConfiguredPeers();
      return;
    }
    this.#hasJoined = true;
    this.#hasUnpublishedMember = cluster.members.some((member) => member.clientUrls.length === 0);
    const urls = cluster.members.flatMap((member) => member.clientUrls);
    const sizeBefore = endpoints.size;
    const sizeAfter = endpoints.refresh(urls.filter((url) => this.#isUsable(url)));
    if (sizeBefore === 0 && sizeAfter > 0) logger.info('proxy: endpoints found', { urls });
    this.#remember(cluster);
    onRefresh?.();
  }

  /**
   * Queries the known peers first, and then other places where the cluster may be now: the same
   * addresses with TLS, and the configured peers. These must prove the cluster's ID.
   */
  async #fetchCluster(): Promise<RemoteCluster | undefined> {
    const knownUrls = this.#peerUrls;
    // If all known peers use TLS, query the configured peers only over TLS too. The cluster ID is not a secret,
    // so it cannot authenticate a peer.
    const configuredUrls = knownUrls.every((url) => url.startsWith('https:'))
      ? this.#configuredPeerUrls.map(toHttps)
      : this.#configuredPeerUrls;
    const fallbackUrls =
      this.#clusterId === undefined ? [] : [...knownUrls.map(toHttps), ...configuredUrls];
    let other: { readonly cluster: RemoteCluster; readonly peerUrl: string } | undefined;
    const cluster = await fetchMembers([...knownUrls, ...fallbackUrls], {
      ...this.#options,
      signal: this.#closing.signal,
      accept: (candidate, peerUrl) => {
        if (candidate.clusterId === (this.#clusterId ?? candidate.clusterId)) return true;
        if (knownUrls.includes(peerUrl) && !this.#hasJoined)
          other ??= { cluster: candidate, peerUrl };
        else this.#reportOtherCluster(peerUrl, candidate.clusterId);
        return false;
      },
    });
    // If the proxy has not found its cluster since it started, accept a cluster with another ID at the saved
    // addresses. Restoring a backup changes the ID, and etcd's proxy also follows the restored cluster after a
    // restart.
    if (cluster === undefined && !this.#hasJoined) return other?.cluster;
    if (other !== undefined) this.#reportOtherCluster(other.peerUrl, other.cluster.clusterId);
    return cluster;
  }

  #reportOtherCluster(peerUrl: string, clusterId: string): void {
    if (this.#reportedClusterId === clusterId) return;
    this.#reportedClusterId = clusterId;
    this.#options.logger.error(
      'proxy: a peer belongs to another cluster and is ignored. To use that cluster, delete ' +
        `${peersFile(this.#options.dataDir)} and restart the proxy`,
      { peer: peerUrl, was: this.#clusterId, is: clusterId },
    );
  }

  /** Runs beside the refreshes, because a discovery service that is down is retried indefinitely. */
  async #lookUpConfiguredPeers(): Promise<void> {
    const { findConfiguredPeers, clock, logger, refreshIntervalMs } = this.#options;
    if (findConfiguredPeers === undefined || this.#clusterId === undefined) return;
    if (clock.now() < this.#nextLookupAt) return;
    this.#nextLookupAt = Infinity;
    const { signal } = this.#closing;
    try {
      this.#configuredPeerUrls = await findConfiguredPeers(signal);
    } catch (error) {
      if (!signal.aborted)
        logger.warn('proxy: cannot look up the configured peers', errorFields(error));
    }
    this.#nextLookupAt = clock.now() + refreshIntervalMs;
  }

  /** Adopts the cluster's ID and peer URLs, and saves them if they have changed or the last save failed. */
  #remember({ clusterId, members }: RemoteCluster): void {
    const { dataDir, logger } = this.#options;
    const peerUrls = [...new Set(members.flatMap((member) => member.peerUrls))].sort();
    const hasNewPeers = peerUrls.length > 0 && peerUrls.join() !== this.#peerUrls.toSorted().join();
    const hasNewId = clusterId !== this.#clusterId;
    this.#clusterId = clusterId;
    if (hasNewPeers) {
      logger.info('proxy: updated peer urls', { from: this.#peerUrls, to: peerUrls });
      this.#peerUrls = peerUrls;
    }
    if (!hasNewPeers && !hasNewId && !this.#hasSaveFailed) return;
    try {
      if (hasNewPeers || this.#hasSaveFailed) savePeerUrls(dataDir, this.#peerUrls);
      saveClusterId(dataDir, clusterId);
      this.#hasSaveFailed = false;
    } catch (error) {
      // The proxy still has the members in memory, and retries the save at the next refresh.
      if (!this.#hasSaveFailed)
        logger.error('proxy: cannot save the peer list', errorFields(error));
      this.#hasSaveFailed = true;
    }
  }

  #isUsable(url: string): boolean {
    const { isSelf, logger } = this.#options;
    if (!/^https?:\/\/[^/]/.test(url) || !URL.canParse(url)) {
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
    // If a refresh is running, let it schedule the next one, because concurrent refreshes would pile up on slow
    // members.
    if (!this.#isRefreshing) this.#schedule();
  }

  close(): void {
    this.#closing.abort();
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#closing.signal.aborted) return;
    const { refreshIntervalMs, clock } = this.#options;
    this.#scheduleCount += 1;
    const delayMs = Math.min(
      this.#incompleteCount > 0 ? this.#fastDelayMs() : Infinity,
      this.#isRefreshRequested ? refreshAfterFailureMs : Infinity,
      this.#needsCaution ? cautiousRefreshMs : Infinity,
      refreshIntervalMs,
    );
    this.#timer?.cancel();
    this.#timer = clock.setTimer(delayMs, () => void this.start());
  }

  #fastDelayMs(): number {
    if (this.#scheduleCount <= bootRefreshes.count) return bootRefreshes.intervalMs;
    const growth = fastRefreshGrowth ** Math.max(0, this.#incompleteCount - fastRefreshesMax);
    return Math.min(fastRefreshMs * growth, cautiousRefreshMs);
  }
}

function toHttps(url: string): string {
  return url.replace(/^http:/, 'https:');
}
