// Tests the migration of plans, on every plan that a release has stored in the corpus.
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { migratePlan } from '../../../src/model/state/migrate-plan.js';
import type { StoredPlan } from '../../../src/model/state/migrate-plan.js';
import { parsePlan } from '../../../src/model/state/state-files.js';
import { keptAddressWarnings } from '../../../src/model/store-settings/outside-etcd.js';
import { planFromLabels } from '../../../src/nodes/docker/engine/labels.js';

const corpusDir = join(import.meta.dirname, '../../../../../../e2e/corpus/released');
const archives = readdirSync(corpusDir).filter((name) => name.endsWith('.tar.gz'));

function readPlans(archive: string): readonly StoredPlan[] {
  const tar = (flags: string, ...paths: readonly string[]): string =>
    execFileSync('tar', [flags, join(corpusDir, archive), ...paths], { encoding: 'utf8' });
  const paths = tar('-tzf')
    .split('\n')
    .filter((path) => path.endsWith('/plan.json'));
  return paths.map((path) => JSON.parse(tar('-xzOf', path)) as StoredPlan);
}

function withoutMeeting({ meeting: _meeting, ...plan }: StoredPlan): StoredPlan {
  return plan;
}

function withCloudConfig(plan: StoredPlan, name: string, text: string): StoredPlan {
  const cloudConfig = { file: 'own.yaml', text };
  const nodes = plan.nodes.map((node) => (node.name === name ? { ...node, cloudConfig } : node));
  return { ...plan, nodes };
}

function readFromLabels(plan: StoredPlan): ClusterPlan {
  return planFromLabels(
    { 'io.corral.plan': JSON.stringify({ ...plan, nodes: [] }) },
    plan.nodes.map((node) => ({ 'io.corral.node-plan': JSON.stringify(node) })),
  );
}

it.each(archives)(
  'keeps every value of the plans in %s, and derives their bootstrap',
  (archive) => {
    const plans = readPlans(archive);

    expect(plans).not.toEqual([]);
    for (const stored of plans) {
      const plan = parsePlan(JSON.stringify(stored));

      expect(plan).toMatchObject(stored);
      expect(plan.meeting).toEqual({
        by: 'discovery',
        url: expect.stringContaining(`/${stored.token}`) as string,
      });
      expect(migratePlan(withoutMeeting(stored))).toEqual(plan);
      expect(migratePlan(plan)).toEqual(plan);
      expect(readFromLabels(stored)).toEqual(plan);
      expect(keptAddressWarnings(plan)).toEqual([]);
    }
  },
);

it('keeps the separate mounts of a Compose cluster of 1746ee59', () => {
  const plans = readPlans('1746ee59.tar.gz').map(migratePlan);

  expect(plans).toMatchObject([{ compose: { layout: 1 } }]);
});

describe('a plan of the first release', () => {
  const [stored] = readPlans('697853d.tar.gz') as [StoredPlan];

  it('opens even if a cloud-config cannot be parsed', () => {
    const plan = withCloudConfig(stored, 'n1', '#cloud-config\ncoreos: [');

    expect(parsePlan(JSON.stringify(plan))).toMatchObject(plan);
  });

  it('still reports a worker that finds its peers outside the cluster', () => {
    const text = '#cloud-config\ncoreos:\n  etcd2:\n    discovery-srv: example.com\n';

    expect(keptAddressWarnings(migratePlan(withCloudConfig(stored, 'w1', text)))).toEqual([
      expect.stringContaining('finds its peers through example.com'),
    ]);
  });
});
