// Tests the choice of fleet's `agent_ttl` for a new cluster.
import { expect, it } from 'vitest';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';

const spec: ClusterSpec = {
  name: 'x',
  preset: 'production',
  central: 3,
  workers: 21,
  cloudConfigs: {},
  ignoreUnknown: false,
};
const allocation = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const withWorkerFile = (line: string): Partial<ClusterSpec> => ({
  cloudConfigs: {
    worker: {
      file: 'w.yaml',
      text: `#cloud-config\ncoreos:\n  fleet:\n    metadata: a=b\n    ${line}\n`,
    },
  },
});

it.each<[string, Partial<ClusterSpec>, string | undefined, boolean]>([
  ['20 workers', { workers: 20 }, undefined, false],
  ['21 workers', {}, '21s', true],
  ['50 workers of another preset', { preset: 'easy', central: 1, workers: 50 }, '50s', true],
  ['a preset without fleet', { preset: 'plain' }, undefined, false],
  ["the user's option", { set: { 'fleet.agent_ttl': '5s' } }, '5s', false],
  ["a TTL in the user's file", withWorkerFile('agent-ttl: 5s'), undefined, true],
  ['a TTL in a comment', withWorkerFile('# agent_ttl: 5s'), '21s', true],
])(
  'gives present and added nodes the same TTL option with %s',
  (_title, changes, ttl, isPrinted) => {
    const { plan, warnings } = makePlan({ ...spec, ...changes }, allocation);
    const nodes = [...plan.nodes, planAddedNode(plan, 'worker')];

    expect(new Set(nodes.map(({ options }) => options?.['fleet.agent-ttl']))).toEqual(
      new Set([ttl]),
    );
    expect(warnings.some(({ text }) => text.includes('--set fleet.agent-ttl='))).toBe(isPrinted);
  },
);

it('finds no difference when the same `up` is repeated', () => {
  expect(listDifferences(spec, makePlan(spec, allocation).plan)).toEqual([]);
});
