// Serves /metrics: the HTTP metrics, plus those of the member and its process. Metrics appear under
// both their etcd 2.3 and their 3.4 names. See metrics.md in the etcd 2.3 documentation.
import {
  Counter,
  DurationHistogram,
  exponentialBuckets,
  collectProcessMetrics,
  renderMetricFamily,
} from '@corral/kit';
import type { StoreStats } from '@corral/v2-store';
import type { Backend } from '../../../member/common/backend.js';
import type { MemberMetrics } from '../../../member/common/member-metrics.js';

/** Metrics that are gauges, even though their names end in `_total` like a counter's. */
const gaugesNamedTotal: ReadonlySet<string> = new Set([
  'etcd_server_pending_proposal_total',
  'etcd_server_file_descriptors_used_total',
  'etcd_server_snapshot_apply_in_progress_total',
]);

/** etcd's additional names for standard process metrics. */
const aliases: ReadonlyMap<string, readonly string[]> = new Map([
  ['process_open_fds', ['etcd_server_file_descriptors_used_total', 'os_fd_used']],
  ['process_max_fds', ['os_fd_limit']],
]);

/**
 * Collects HTTP metrics: requests by method, failures by method and status, and the latency of
 * successful requests.
 */
export class HttpMetrics {
  readonly #memberMetrics: MemberMetrics | undefined;
  readonly #received = new Counter('etcd_http_received_total');
  readonly #failed = new Counter('etcd_http_failed_total');
  readonly #durations = new DurationHistogram(
    // Half a millisecond, doubled twelve times. (etcd 2.3, etcdhttp/metrics.go)
    exponentialBuckets(0.0005, 13),
    'etcd_http_successful_duration_second',
    'etcd_http_successful_duration_seconds',
  );
  readonly #healthy = new Counter('etcd_server_health_success').fromZero();
  readonly #unhealthy = new Counter('etcd_server_health_failures').fromZero();
  #watchCount = 0;

  constructor(member?: MemberMetrics) {
    this.#memberMetrics = member;
  }

  recordRequest(method: string): void {
    this.#received.add(`method="${method}"`);
  }

  recordWatch(): void {
    this.#watchCount += 1;
  }

  recordHealthCheck(isHealthy: boolean): void {
    (isHealthy ? this.#healthy : this.#unhealthy).add();
  }

  /** `durationMs` is measured from the arrival of the headers to the last byte sent. */
  recordResponse(method: string, status: number, durationMs: number): void {
    if (status >= 400) this.#failed.add(`method="${method}",code="${status}"`);
    else this.#durations.add(durationMs, `method="${method}"`);
  }

  /** Renders all metrics in the Prometheus text format, followed by `extraLines`. */
  async render(backend: Backend, extraLines: readonly string[] = []): Promise<string> {
    const { server, cluster } = backend.versions;
    const infoMetrics = [
      ['etcd_server_version', `server_version="${server}"`],
      ['etcd_cluster_version', `cluster_version="${cluster ?? 'not_decided'}"`],
      ['etcd_server_id', `server_id="${backend.memberId}"`],
    ] as const;
    const processSamples = [...(await collectProcessMetrics())].flatMap(([name, value]) =>
      [name, ...(aliases.get(name) ?? [])].map((metricName) => [metricName, value] as const),
    );
    const stats = backend.store.stats();
    const members = backend.members().map(({ id }) => {
      const labels = `Local="${backend.memberId}",Remote="${id}"`;
      return { id, labels, isConnected: typeof backend.linkTo(id) === 'number' };
    });
    const knownPeers = members.map(({ labels }) => [labels, 1] as const);
    const activePeers = members
      .filter(({ id }) => id !== backend.memberId)
      .map(({ labels, isConnected }) => [labels, isConnected ? 1 : 0] as const);
    const lines = [
      ...infoMetrics.flatMap(([name, labels]) => renderMetricFamily(name, 'gauge', [[labels, 1]])),
      ...[...backend.counters(), ...processSamples].flatMap(([name, value]) => {
        const isCounter = name.endsWith('_total') && !gaugesNamedTotal.has(name);
        return renderMetricFamily(name, isCounter ? 'counter' : 'gauge', [['', value]]);
      }),
      ...renderMetricFamily('etcd_network_known_peers', 'gauge', knownPeers),
      ...renderMetricFamily('etcd_network_active_peers', 'gauge', activePeers),
      ...(this.#memberMetrics?.render() ?? []),
      ...this.#healthy.render(),
      ...this.#unhealthy.render(),
      ...this.#received.render(),
      ...this.#failed.render(),
      ...this.#durations.render(),
      ...renderStore(stats, this.#watchCount, 'etcd_store'),
      ...renderStore(stats, this.#watchCount, 'etcd_debugging_store'),
      ...extraLines,
    ];
    return `${lines.join('\n')}\n`;
  }
}

function renderStore(stats: StoreStats, watchCount: number, prefix: string): string[] {
  const action = (name: string, count: number) => [`action="${name}"`, count] as const;
  return [
    ...renderMetricFamily(`${prefix}_reads_total`, 'counter', [action('get', stats.getsSuccess)]),
    ...renderMetricFamily(`${prefix}_reads_failed_total`, 'counter', [
      action('get', stats.getsFail),
    ]),
    ...renderMetricFamily(`${prefix}_writes_total`, 'counter', [
      action('set', stats.setsSuccess),
      action('create', stats.createSuccess),
      action('update', stats.updateSuccess),
      action('delete', stats.deleteSuccess),
      action('compareAndSwap', stats.compareAndSwapSuccess),
      action('compareAndDelete', stats.compareAndDeleteSuccess),
    ]),
    ...renderMetricFamily(`${prefix}_writes_failed_total`, 'counter', [
      action('set', stats.setsFail),
      action('create', stats.createFail),
      action('update', stats.updateFail),
      action('delete', stats.deleteFail),
      action('compareAndSwap', stats.compareAndSwapFail),
      action('compareAndDelete', stats.compareAndDeleteFail),
    ]),
    ...renderMetricFamily(`${prefix}_expires_total`, 'counter', [['', stats.expireCount]]),
    ...renderMetricFamily(`${prefix}_watch_requests_total`, 'counter', [['', watchCount]]),
    ...renderMetricFamily(`${prefix}_watchers`, 'gauge', [['', stats.watchers]]),
  ];
}
