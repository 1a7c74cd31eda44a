// Tests the write rate and latency computed from the members' metrics.
import { expect, it } from 'vitest';
import { computeRates, parseCounters } from '../../../src/daemon/monitor/rates.js';

function memberCounters(
  writes: number,
  fastCount: number,
  slowCount: number,
  isLeader = false,
): ReturnType<typeof parseCounters> {
  return parseCounters(
    [
      `etcd_server_is_leader ${isLeader ? 1 : 0}`,
      '# TYPE etcd_debugging_store_writes_total counter',
      `etcd_debugging_store_writes_total{action="set"} ${writes}`,
      'etcd_debugging_store_writes_total{action="delete"} 1',
      `etcd_server_proposal_durations_seconds_bucket{le="0.001"} ${fastCount}`,
      `etcd_server_proposal_durations_seconds_bucket{le="0.002"} ${fastCount + slowCount}`,
      `etcd_server_proposal_durations_seconds_bucket{le="+Inf"} ${fastCount + slowCount}`,
    ].join('\n'),
  );
}

it('takes the write rate from the leader and the latency from all members', () => {
  const previous = {
    at: 1_000,
    members: new Map([
      ['n1', memberCounters(100, 50, 0)],
      ['n2', memberCounters(80, 0, 0, true)],
    ]),
  };
  const current = {
    at: 3_000,
    members: new Map([
      ['n1', memberCounters(310, 150, 0)],
      ['n2', memberCounters(280, 0, 100, true)],
    ]),
  };

  expect(computeRates(previous, current)).toEqual({
    writesPerSecond: 100,
    writeMs: { p50: 1, p99: 1.98 },
  });
});

it('ignores the counters of restarted and new members', () => {
  const previous = { at: 0, members: new Map([['n1', memberCounters(100, 50, 0)]]) };
  const current = {
    at: 1_000,
    members: new Map([
      ['n1', memberCounters(7, 7, 0)],
      ['n2', memberCounters(300, 0, 0)],
    ]),
  };

  expect(computeRates(previous, current)).toEqual({ writesPerSecond: 0, writeMs: null });
});
