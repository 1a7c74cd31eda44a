// Tests the Prometheus endpoint, and the Grafana dashboard that queries it.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startDashboard } from '../../src/index.js';
import { mergeMetrics } from '../../src/server/metrics.js';
import { rawFetch } from '@corral/kit/testing';
import { FakeSource } from '../support/fake-source.js';
import { addStore } from '../support/fake-store.js';

const root = join(import.meta.dirname, '../../../../..');

it('groups the samples of all nodes under one header per metric', () => {
  const first = [
    '# HELP a_total Things, with "quotes".',
    '# TYPE a_total counter',
    'a_total 1',
    '# TYPE b_seconds histogram',
    'b_seconds_bucket{path="/{x},y",le="+Inf"} 2',
    'b_seconds_sum{path="/{x},y"} 0.5',
    'b_seconds_count{path="/{x},y"} 2',
    '# a comment',
    'untyped 3',
  ];
  const second = ['# TYPE a_total counter', 'a_total{} 5', 'no metric!', ''];

  expect(
    mergeMetrics([
      { node: 'n1', text: first.join('\n') },
      { node: 'n2', text: second.join('\n') },
    ]),
  ).toEqual([
    '# HELP a_total Things, with "quotes".',
    '# TYPE a_total counter',
    'a_total{node="n1"} 1',
    'a_total{node="n2"} 5',
    '# TYPE b_seconds histogram',
    'b_seconds_bucket{node="n1",path="/{x},y",le="+Inf"} 2',
    'b_seconds_sum{node="n1",path="/{x},y"} 0.5',
    'b_seconds_count{node="n1",path="/{x},y"} 2',
    'untyped{node="n1"} 3',
  ]);
});

it('reports node states, failovers and the metrics of running members', async () => {
  const source = new FakeSource({ workers: 0 });
  const store = await addStore(source);
  const server = await startDashboard({ source, token: 'secret' });
  onTestFinished(async () => {
    await server.close();
    await store.close();
  });
  await source.inject({ kind: 'kill', node: 'n1' });
  await rawFetch(`${server.url}metrics`);
  const { headers, body } = await rawFetch(`${server.url}metrics`);
  const lines = body.split('\n');

  expect(headers['content-type']).toBe('text/plain; version=0.0.4; charset=utf-8');
  expect(lines).toContain('corral_node_up{node="n1",role="central"} 0');
  expect(lines).toContain('corral_node_up{node="n2",role="central"} 1');
  expect(lines).toContain('corral_failover_seconds_bucket{le="0.02"} 0');
  expect(lines).toContain('corral_failover_seconds_sum 0.021');
  expect(lines).toContain('corral_failover_seconds_count 1');
  expect(body).toMatch(/^etcd_server_has_leader\{node="n3"\} 1$/m);
  expect(body).not.toMatch(/^etcd_.*node="n1"/m);
  const typeLines = lines.filter((line) => line.startsWith('# TYPE'));
  expect(new Set(typeLines).size).toBe(typeLines.length);
});

it('counts a failover even if its cause was recorded after the election', async () => {
  const source = new FakeSource({ workers: 0 });
  const server = await startDashboard({ source, token: 'secret' });
  onTestFinished(() => server.close());
  await source.inject({ kind: 'kill', node: 'n1' });
  const election = source.history.find(({ kind }) => kind === 'election')!;
  const cause = { ...source.history[0]!, id: election.id + 1 };
  source.history.splice(0, Infinity, cause, election);

  const { body } = await rawFetch(`${server.url}metrics`);

  expect(body.split('\n')).toContain('corral_failover_seconds_count 1');
});

describe('Grafana dashboard', () => {
  type Panel = {
    readonly title: string;
    readonly datasource?: unknown;
    readonly targets?: readonly { readonly expr: string }[];
  };
  const text = readFileSync(join(root, 'docs/grafana-corral.json'), 'utf8');
  const { panels } = JSON.parse(text) as { readonly panels: readonly Panel[] };
  const names = readFileSync(join(root, 'packages/kv-raft/test/metric-names.txt'), 'utf8')
    .split('\n')
    .filter((name) => /^\w/.test(name));
  const exportedNames = [...names, 'corral_node_up', 'corral_failover_seconds'];

  it.each(panels.map((panel) => [panel.title, panel] as const))(
    'queries only existing metrics in the panel "%s"',
    (_title, { datasource, targets = [] }) => {
      const queriedNames = targets.flatMap(
        ({ expr }) => expr.match(/\b(corral|etcd|process|os)_\w+/g) ?? [],
      );

      expect(datasource).toEqual({ type: 'prometheus', uid: '${source}' });
      expect(queriedNames.length).toBeGreaterThanOrEqual(targets.length);
      expect(targets).not.toEqual([]);
      for (const name of queriedNames)
        expect(exportedNames).toContain(name.replace(/_(bucket|sum|count)$/, ''));
    },
  );
});
