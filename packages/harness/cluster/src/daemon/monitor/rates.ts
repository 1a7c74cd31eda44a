// Computes the clients' write rate and latency from two samples of the members' metrics. Does no I/O.
import type { WriteRates } from '../../model/events/events.js';

/** One member's counters since it started. */
export type Counters = {
  readonly isLeader: boolean;
  readonly writes: number;
  /** A cumulative histogram of proposal durations, keyed by each bucket's upper bound in seconds. */
  readonly proposals: ReadonlyMap<number, number>;
};

const writeMetrics = [
  'etcd_debugging_store_writes_total',
  'etcd_debugging_mvcc_put_total',
  'etcd_debugging_mvcc_delete_total',
];
const proposalMetric = 'etcd_server_proposal_durations_seconds_bucket';

/** Extracts the write counters from `text`, which is the body of a member's /metrics. */
export function parseCounters(text: string): Counters {
  const totals = new Map<string, number>();
  const proposals = new Map<number, number>();
  for (const line of text.split('\n')) {
    const [, name = '', labels = '', value] = /^(\w+)(\{.*\})? (\S+)$/.exec(line) ?? [];
    if (name === proposalMetric) {
      const bound = /le="([^"]+)"/.exec(labels)?.[1];
      proposals.set(bound === '+Inf' ? Infinity : Number(bound), Number(value));
    } else if (name !== '') totals.set(name, (totals.get(name) ?? 0) + Number(value));
  }
  const writes = writeMetrics.reduce((total, name) => total + (totals.get(name) ?? 0), 0);
  return { isLeader: totals.get('etcd_server_is_leader') === 1, writes, proposals };
}

/**
 * The counters of all members at the monotonic time `at`. A wall time would let clock adjustments
 * distort the rates.
 */
type Sample = { readonly at: number; readonly members: ReadonlyMap<string, Counters> };

/**
 * Computes the write rate and latency. Ignores members that restarted between the two samples, or that are
 * missing from either.
 */
export function computeRates(before: Sample, after: Sample): Omit<WriteRates, 'at'> {
  const seconds = Math.max(0.001, (after.at - before.at) / 1_000);
  const pairs = [...after.members].flatMap(([name, next]) => {
    const last = before.members.get(name);
    return last === undefined || next.writes < last.writes ? [] : [{ last, next }];
  });
  // Every member applies every write, so one member's counter is enough. Prefer the leader, which
  // applies writes first. Mixing members would compare values from different moments.
  const { last, next } = pairs.find((pair) => pair.next.isLeader) ?? pairs[0] ?? {};
  const writes = (next?.writes ?? 0) - (last?.writes ?? 0);
  const proposals = new Map<number, number>();
  for (const { last, next } of pairs) {
    for (const [bound, count] of next.proposals) {
      const increase = count - (last.proposals.get(bound) ?? 0);
      proposals.set(bound, (proposals.get(bound) ?? 0) + increase);
    }
  }
  return {
    writesPerSecond: writes / seconds,
    writeMs: computeLatency([...proposals].sort(([a], [b]) => a - b)),
  };
}

function computeLatency(buckets: readonly (readonly [number, number])[]): WriteRates['writeMs'] {
  const total = buckets.at(-1)?.[1] ?? 0;
  if (total <= 0) return null;
  return { p50: quantile(buckets, total * 0.5), p99: quantile(buckets, total * 0.99) };
}

/**
 * Returns the latency in milliseconds at `rank`. Interpolates linearly within the bucket, like
 * Prometheus's histogram_quantile.
 */
function quantile(buckets: readonly (readonly [number, number])[], rank: number): number {
  const index = buckets.findIndex(([, count]) => count >= rank);
  const [bound = 0, count = 0] = buckets[index] ?? [];
  const [lowerBound, countBelow] = buckets[index - 1] ?? [0, 0];
  if (bound === Infinity) return lowerBound * 1_000;
  return (lowerBound + ((bound - lowerBound) * (rank - countBelow)) / (count - countBelow)) * 1_000;
}
