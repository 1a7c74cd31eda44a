// Tests the statistics and the output formats of benchmark results.
import { expect, it } from 'vitest';
import { quantile, formatNumber } from '../src/harness/statistics.js';
import {
  isGoalMet,
  medianRatio,
  renderJson,
  renderMarkdown,
  renderChart,
  renderTable,
} from '../src/report.js';
import type { BenchmarkResult } from '../src/report.js';

const results: readonly BenchmarkResult[] = [
  {
    id: 'put',
    what: 'PUT',
    figures: [
      {
        what: 'requests',
        unit: '/s',
        // The second round was slow for both Corral and etcd.
        values: [
          [20_000, 6_000, 21_000],
          [10_000, 2_000, 10_000],
        ],
        goal: { ratioLeast: 2 },
      },
      { what: 'p99', unit: 'ms', values: [[12.34], [10]], goal: { ratioMost: 1 } },
      { what: 'CPU', unit: 'µs/request', values: [[50], [90]] },
    ],
  },
  {
    id: 'start',
    what: 'start',
    figures: [{ what: 'time', unit: 'ms', values: [[149], []], goal: { most: 150 } }],
  },
];

it('computes the ratio as the quotient of the two medians', () => {
  const [requests] = results[0]!.figures;

  expect(medianRatio(requests!)).toBe(2);
});

it('renders a table with medians, ratios and whether each goal was met', () => {
  const lines = renderTable(results, ['corral', 'etcd']).split('\n');

  expect(lines.map((line) => line.trim().replaceAll(/ {2,}/g, ' | '))).toEqual([
    'corral | etcd | ratio | goal',
    'PUT | requests | 20,000 /s | 10,000 | 2.00 | >= 2x | met',
    'p99 | 12.3 ms | 10.0 | 1.23 | <= 1x | missed',
    'CPU | 50.0 µs/request | 90.0 | 0.56',
    'start | time | 149 ms | <= 150 ms | met',
    '',
  ]);
});

it('shows the etcd version in the heading only if all results share it', () => {
  const [put, start] = results;
  const singleVersion = [{ ...put!, etcd: '3.5.30' }];
  const mixedVersions = [...singleVersion, { ...start!, etcd: '3.6.14' }];

  expect(renderTable(singleVersion, ['corral', 'etcd'])).toContain('corral  etcd 3.5.30  ratio');
  expect(renderTable(mixedVersions, ['corral', 'etcd'])).toMatch(/corral +etcd +ratio/);
  expect(renderMarkdown(mixedVersions, runInfo, 'results.svg')).toContain(
    '- compared with etcd 3.5.30: put\n- compared with etcd 3.6.14: start\n',
  );
  expect(renderMarkdown(singleVersion, runInfo, 'results.svg')).toContain(
    '| corral | etcd 3.5.30 | ratio |',
  );
  expect(renderChart(singleVersion, runInfo.sides)).toContain('times better than etcd 3.5.30');
});

it('`isGoalMet` returns undefined for a metric without a goal', () => {
  expect(results[0]!.figures.map(isGoalMet)).toEqual([true, false, undefined]);
});

const runInfo = {
  sides: ['corral', 'etcd'] as const,
  commit: 'abc1234',
  date: '2026-01-02',
  host: 'Node v20, 2 cores',
  load: 0.25,
  rounds: 3,
  seconds: 1,
};

it('includes the commit, the host and the round counts in the Markdown', () => {
  const text = renderMarkdown(results, runInfo, 'results.svg');

  expect(text).toContain('2026-01-02, commit abc1234. Node v20, 2 cores, load average 0.3');
  expect(text).toContain('- 1 round: start\n- 3 rounds: put\n');
  expect(text).toContain('| PUT | requests | 20,000 /s | 10,000 | 2.00 |\n');
});

it('publishes no goals in the Markdown or the chart', () => {
  const text = renderMarkdown(results, runInfo, 'results.svg');

  expect(text + renderChart(results, runInfo.sides)).not.toMatch(/\b(goal|met|missed)\b/);
});

it('draws a bar for each ratio that has a goal', () => {
  const chart = renderChart(results, ['corral', 'etcd']);

  expect(chart.match(/<rect x=/g)).toHaveLength(2);
  expect(chart).toContain('>2.00x<');
  expect(chart).toContain('>0.810x<');
});

it('formats numbers with three significant digits', () => {
  expect([0.1234, 1.234, 12.34, 123.4, 12_345, 0].map(formatNumber)).toEqual([
    '0.123',
    '1.23',
    '12.3',
    '123',
    '12,345',
    '0.00',
  ]);
});

it('`quantile` returns one of the samples instead of interpolating', () => {
  expect([0.5, 0.99].map((q) => quantile([3, 1, 2], q))).toEqual([2, 3]);
});

it('writes every value of every round to the JSON', () => {
  const { rows } = JSON.parse(renderJson(results, runInfo)) as { rows: { figures: unknown[] }[] };

  expect(rows[0]?.figures[0]).toMatchObject({
    ours: [20_000, 6_000, 21_000],
    theirs: [10_000, 2_000, 10_000],
    ratio: 2,
  });
});
