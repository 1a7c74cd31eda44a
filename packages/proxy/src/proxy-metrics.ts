// The proxy's request metrics, under etcd's names (etcd 2.3 documentation, metrics.md, proxy).
import {
  Counter,
  DurationHistogram,
  exponentialBuckets,
  collectProcessMetrics,
  renderMetricFamily,
} from '@corral/kit';

type DropReason = 'zero_endpoints' | 'failed_sending_request' | 'failed_getting_response';

/** The method and URL of a request, which is all that metrics and timeouts need. */
export type RequestLine = {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
};

export class ProxyMetrics {
  readonly #received = new Counter('etcd_proxy_requests_total');
  readonly #handled = new Counter('etcd_proxy_handled_total');
  readonly #dropped = new Counter('etcd_proxy_dropped_total');
  readonly #durations = new DurationHistogram(
    exponentialBuckets(0.0005, 13),
    'etcd_proxy_handling_duration_seconds',
  );

  recordReceived({ method = '' }: RequestLine): void {
    this.#received.add(`method="${method}"`);
  }

  /** Records a member's response. `durationMs` is the time until its headers arrived. */
  recordHandled({ method = '' }: RequestLine, status: number, durationMs: number): void {
    this.#handled.add(`method="${method}",code="${status}"`);
    this.#durations.add(durationMs, `method="${method}"`);
  }

  /** Records that one endpoint, or all of them, failed. */
  recordDropped({ method = '' }: RequestLine, reason: DropReason): void {
    this.#dropped.add(`method="${method}",proxying_error="${reason}"`);
  }

  async render(): Promise<string> {
    const processLines = [...(await collectProcessMetrics())].flatMap(([name, value]) => {
      return renderMetricFamily(name, name.endsWith('_total') ? 'counter' : 'gauge', [['', value]]);
    });
    const metrics = [this.#received, this.#handled, this.#dropped, this.#durations];
    return `${[...processLines, ...metrics.flatMap((metric) => metric.render())].join('\n')}\n`;
  }
}
