// Tests the choice of fleet's `agent_ttl` for a new cluster.
import { expect, it } from 'vitest';
import type {
  CloudConfigFile,
  ClusterSpec,
  NodePlan,
} from '../../../src/model/plan/cluster-plan.js';
import { prepareAddedNode } from '../../../src/model/planner/added-node.js';
import { clusterExistsError, listDifferences } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { listOptionDropIns } from '../../../src/model/store-settings/component-options.js';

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
const fileWithDropIn: CloudConfigFile = {
  file: 'w.yaml',
  text: `#cloud-config
write_files:
  - path: /etc/systemd/system/fleet.service.d/30-ttl.conf
    content: |
      [Service]
      Environment=FLEET_AGENT_TTL=5s
`,
};

/** Returns the TTL in Corral's drop-in, which overrides the node's cloud-config. */
function readTtlOverride(node: NodePlan): string | undefined {
  const dropIn = listOptionDropIns(node).find(({ path }) => path.includes('fleet.service'));
  return /FLEET_AGENT_TTL=(\w+)/.exec(dropIn?.text ?? '')?.[1];
}

it.each<[string, Partial<ClusterSpec>, string | undefined, boolean]>([
  ['20 workers', { workers: 20 }, undefined, false],
  ['21 workers', {}, '21s', true],
  ['50 workers of another preset', { preset: 'easy', central: 1, workers: 50 }, '50s', true],
  ['a preset without fleet', { preset: 'plain' }, undefined, false],
  ["the user's option", { set: { 'fleet.agent_ttl': '5s' } }, '5s', false],
  ["a TTL in the user's file", withWorkerFile('agent-ttl: 5s'), undefined, true],
  ["a TTL in the user's drop-in", { cloudConfigs: { worker: fileWithDropIn } }, undefined, true],
  ['a TTL in a comment', withWorkerFile('# agent_ttl: 5s'), '21s', true],
])(
  'gives present and added nodes the same TTL override with %s',
  (_title, changes, ttl, isPrinted) => {
    const { plan, warnings } = makePlan({ ...spec, ...changes }, allocation);
    const nodes = [...plan.nodes, planAddedNode(plan, 'worker')];

    expect(new Set(nodes.map(readTtlOverride))).toEqual(new Set([ttl]));
    expect(warnings.some(({ text }) => text.includes('--set fleet.agent-ttl='))).toBe(isPrinted);
  },
);

it('finds no difference when the same `up` is repeated', () => {
  expect(listDifferences(spec, makePlan(spec, allocation).plan)).toEqual([]);
});

it.each<[string, Partial<ClusterSpec>, string | undefined, boolean]>([
  ['a file with a TTL', withWorkerFile('agent_ttl: 5s'), undefined, true],
  ['a file without a TTL', withWorkerFile(''), '21s', false],
  ['an option', { set: { 'fleet.agent-ttl': '7s' } }, '7s', false],
  ['both', { ...withWorkerFile('agent_ttl: 5s'), set: { 'fleet.agent-ttl': '7s' } }, '7s', false],
])("prefers the user's TTL when a later `up` has %s", (_title, changes, ttl, isWarned) => {
  const { plan, warnings } = withCloudConfigs(makePlan(spec, allocation).plan, {
    ...spec,
    ...changes,
  });
  const worker = plan.nodes.at(-1)!;

  expect([worker, planAddedNode(plan, 'worker')].map(readTtlOverride)).toEqual([ttl, ttl]);
  // The drop-in of the earlier boot must be overwritten.
  expect(listOptionDropIns(worker)).not.toEqual([]);
  expect(warnings.join().includes('w.yaml sets agent_ttl only for its nodes')).toBe(isWarned);
});

it("prefers the TTL in an added node's file, with a warning", () => {
  const request = { cloudConfig: fileWithDropIn, ignoreUnknown: false };

  const { node, warnings } = prepareAddedNode(makePlan(spec, allocation).plan, 'worker', request);

  expect(readTtlOverride(node)).toBeUndefined();
  expect(warnings.join()).toContain('w.yaml sets agent_ttl only for its nodes');
});

it.each([
  [{}, ''],
  [{ 'fleet.agent-ttl': '21s' }, ' --set fleet.agent-ttl=21s'],
])("suggests recreating the cluster with only the user's settings: %j", (set, option) => {
  const { plan } = makePlan({ ...spec, set }, allocation);

  expect(clusterExistsError({ ...spec, workers: 2 }, plan, true).remedies).toContain(
    `corral up x --recreate --preset production${option}  # deletes its data`,
  );
});
