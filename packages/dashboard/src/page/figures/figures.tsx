// The metrics that matter to clients: the duration of the last failover, the write rate and the
// write latency.
import type { Rates } from '@corral/cluster';
import { computed } from '@preact/signals';
import { events, now, rates } from '../common/state.js';
import type { Election } from '../words/story.js';
import { duration, momentText } from '../words/time.js';
import { Chart } from './chart.js';
import { freshMs } from './series.js';

const lastFailover = computed(() =>
  events.value.findLast(
    (event): event is Election =>
      event.kind === 'election' && event.before !== null && event.waitedMs !== null,
  ),
);

export function Figures() {
  const failover = lastFailover.value;
  const last = rates.value.at(-1);
  const current = last !== undefined && now.value - last.at < freshMs ? last : undefined;
  const delay = current?.writeMs ?? null;
  return (
    <section class="card figures" aria-label="Metrics">
      <Figure
        title="Last failover"
        value={failover === undefined ? undefined : duration(failover.waitedMs ?? 0)}
        more={
          failover === undefined
            ? 'No failover so far.'
            : `Writes waited until ${failover.leader} became the leader (${momentText(failover.at, now.value)}).`
        }
      />
      <Figure
        title="Writes per second"
        value={current === undefined ? undefined : rounded(current.writesPerSecond)}
        more={
          current === undefined ? 'No member has reported its write count in the last 10 s.' : ''
        }
      />
      <Chart colour="accent" valueOf={writesOf} />
      <Figure
        title="Median write latency"
        value={delay === null ? undefined : `${rounded(delay.p50)} ms`}
        more={
          delay === null
            ? 'No writes at the moment.'
            : `99th percentile (charted below): ${rounded(delay.p99)} ms`
        }
      />
      {hasDelays.value && <Chart colour="warning" valueOf={delayOf} />}
    </section>
  );
}

/** Whether the latency chart has a line to draw, which takes two consecutive samples with writes. */
const hasDelays = computed(() =>
  rates.value.some(
    ({ writeMs }, index, all) => writeMs !== null && (all[index - 1]?.writeMs ?? null) !== null,
  ),
);

const writesOf = ({ writesPerSecond }: Rates): number => writesPerSecond;
const delayOf = ({ writeMs }: Rates): number | null => writeMs?.p99 ?? null;

type FigureProps = {
  readonly title: string;
  readonly value: string | undefined;
  readonly more: string;
};

function Figure({ title, value, more }: FigureProps) {
  return (
    <div class="figure-box">
      <h3>{title}</h3>
      {value !== undefined && <p class="large">{value}</p>}
      {more !== '' && <p class="aside">{more}</p>}
    </div>
  );
}

function rounded(value: number): string {
  return value >= 100
    ? Math.round(value).toLocaleString('en')
    : String(Number(value.toPrecision(2)));
}
