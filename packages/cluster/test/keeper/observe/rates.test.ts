// Tests the write rate and latency computed from the members' metrics.
import { expect, it } from 'vitest';
import { ratesOf, readCounters } from '../../../src/keeper/observe/rates.js';

function member(
  writes: number,
  fast: number,
  slow: number,
  isLeader = false,
): ReturnType<typeof readCounters> {
  return readCounters(
    [
      `etcd_server_is_leader ${isLeader ? 1 : 0}`,
      '# TYPE etcd_debugging_store_writes_total counter',
      `etcd_debugging_store_writes_total{action="set"} ${writes}`,
      'etcd_debugging_store_writes_total{action="delete"} 1',
      `etcd_server_proposal_durations_seconds_bucket{le="0.001"} ${fast}`,
      `etcd_server_proposal_durations_seconds_bucket{le="0.002"} ${fast + slow}`,
      `etcd_server_proposal_durations_seconds_bucket{le="+Inf"} ${fast + slow}`,
    ].join('\n'),
  );
}

it('takes the write rate from the leader and the latency from all members', () => {
  const before = {
    at: 1_000,
    members: new Map([
      ['n1', member(100, 50, 0)],
      ['n2', member(80, 0, 0, true)],
    ]),
  };
  const now = {
    at: 3_000,
    members: new Map([
      ['n1', member(310, 150, 0)],
      ['n2', member(280, 0, 100, true)],
    ]),
  };

  expect(ratesOf(before, now)).toEqual({
    writesPerSecond: 100,
    writeMs: { p50: 1, p99: 1.98 },
  });
});

it('ignores the counters of restarted and new members', () => {
  const before = { at: 0, members: new Map([['n1', member(100, 50, 0)]]) };
  const now = {
    at: 1_000,
    members: new Map([
      ['n1', member(7, 7, 0)],
      ['n2', member(300, 0, 0)],
    ]),
  };

  expect(ratesOf(before, now)).toEqual({ writesPerSecond: 0, writeMs: null });
});
