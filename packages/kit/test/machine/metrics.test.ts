import { describe, expect, it } from 'vitest';
import {
  Counter,
  DurationHistogram,
  exponentialBuckets,
  collectProcessMetrics,
} from '../../src/machine/metrics.js';

describe('Counter', () => {
  it('renders each label set under each of its names', () => {
    const counter = new Counter('old_total', 'new_total');

    counter.add('to="a"');
    counter.add('to="a"', 2);
    counter.add('to="b"');

    expect(counter.render()).toEqual([
      '# TYPE old_total counter',
      'old_total{to="a"} 3',
      'old_total{to="b"} 1',
      '# TYPE new_total counter',
      'new_total{to="a"} 3',
      'new_total{to="b"} 1',
    ]);
  });

  it('renders 0 before the first increment with fromZero()', () => {
    expect(new Counter('failures_total').fromZero().render()).toContain('failures_total 0');
  });
});

describe('DurationHistogram', () => {
  it('renders cumulative buckets in seconds', () => {
    const histogram = new DurationHistogram(exponentialBuckets(0.5, 2), 'sync_seconds');

    for (const ms of [250, 500, 750, 4_000]) histogram.add(ms);

    expect(histogram.render()).toEqual([
      '# TYPE sync_seconds histogram',
      'sync_seconds_bucket{le="0.5"} 2',
      'sync_seconds_bucket{le="1"} 3',
      'sync_seconds_bucket{le="+Inf"} 4',
      'sync_seconds_sum 5.5',
      'sync_seconds_count 4',
    ]);
  });

  it('renders zeros before the first observation with fromZero()', () => {
    const lines = new DurationHistogram([1], 'sync_seconds').fromZero().render();

    expect(lines).toContain('sync_seconds_bucket{le="1"} 0');
    expect(lines).toContain('sync_seconds_count 0');
  });

  it('keeps a separate series for each label set', () => {
    const histogram = new DurationHistogram([1], 'handling_seconds');

    histogram.add(100, 'method="GET"');
    histogram.add(2_000, 'method="PUT"');

    expect(histogram.render()).toContain('handling_seconds_bucket{method="GET",le="1"} 1');
    expect(histogram.render()).toContain('handling_seconds_sum{method="PUT"} 2');
  });
});

it('collects the memory, CPU time and file descriptors of the process', async () => {
  const metrics = await collectProcessMetrics();

  expect(metrics.get('process_resident_memory_bytes')).toBeGreaterThan(1e6);
  expect(metrics.get('process_cpu_seconds_total')).toBeGreaterThan(0);
  expect(metrics.get('process_start_time_seconds')).toBeGreaterThan(1e9);
  if (process.platform !== 'linux') return;
  expect(metrics.get('process_open_fds')).toBeGreaterThan(2);
  const memory = metrics.get('process_virtual_memory_bytes') ?? 0;
  expect(metrics.get('process_virtual_memory_max_bytes')).toBeGreaterThan(memory);
  expect(metrics.get('process_max_fds')).toBeGreaterThan(metrics.get('process_open_fds') ?? 0);
});
