// The metrics that matter to clients: the duration of the last failover, the write rate and the
// write latency.
import type { WriteRates } from '@corral/cluster';
import { computed } from '@preact/signals';
import { events, now, rates } from '../common/state.js';
import type { Election } from '../format/election.js';
import { formatDuration, formatTimestamp } from '../format/time.js';
import { Chart } from './chart.js';
import { sampleAgeMaxMs } from './series.js';

const lastFailover = computed(() =>
  events.value.findLast(
    (event): event is Election =>
      event.kind === 'election' && event.before !== null && event.waitedMs !== null,
  ),
);

export function Metrics() {
  const failover = lastFailover.value;
  const latestSample = rates.value.at(-1);
  const current =
    latestSample !== undefined && now.value - latestSample.at < sampleAgeMaxMs
      ? latestSample
      : undefined;
  const latency = current?.writeMs ?? null;
  return (
    <section class="card figures" aria-label="Metrics">
      <Metric
        title="Last failover"
        value={failover === undefined ? undefined : formatDuration(failover.waitedMs ?? 0)}
        detail={
          failover === undefined
            ? 'No failover so far.'
            : `Writes waited until ${failover.leader} became the leader (${formatTimestamp(failover.at, now.value)}).`
        }
      />
      <Metric
        title="Writes per second"
        value={current === undefined ? undefined : formatNumber(current.writesPerSecond)}
        detail={
          current === undefined ? 'No member has reported its write count in the last 10 s.' : ''
        }
      />
      <Chart color="accent" getValue={getWriteRate} />
      <Metric
        title="Median write latency"
        value={latency === null ? undefined : `${formatNumber(latency.p50)} ms`}
        detail={
          latency === null
            ? 'No writes at the moment.'
            : `99th percentile (charted below): ${formatNumber(latency.p99)} ms`
        }
      />
      {hasLatencyData.value && <Chart color="warning" getValue={getLatencyP99} />}
    </section>
  );
}

/** Whether the latency chart has a line to draw, which takes two consecutive samples with writes. */
const hasLatencyData = computed(() =>
  rates.value.some(
    ({ writeMs }, index, samples) =>
      writeMs !== null && (samples[index - 1]?.writeMs ?? null) !== null,
  ),
);

const getWriteRate = ({ writesPerSecond }: WriteRates): number => writesPerSecond;
const getLatencyP99 = ({ writeMs }: WriteRates): number | null => writeMs?.p99 ?? null;

type MetricProps = {
  readonly title: string;
  readonly value: string | undefined;
  readonly detail: string;
};

function Metric({ title, value, detail }: MetricProps) {
  return (
    <div class="figure-box">
      <h3>{title}</h3>
      {value !== undefined && <p class="large">{value}</p>}
      {detail !== '' && <p class="aside">{detail}</p>}
    </div>
  );
}

function formatNumber(value: number): string {
  return value >= 100
    ? Math.round(value).toLocaleString('en')
    : String(Number(value.toPrecision(2)));
}
