// Tests a cluster's state directory, including how a corrupt plan file is reported.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ProcessProvider } from '../../../src/nodes/process/provider.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';

const plan = testPlan({ name: 'demo' }, { token: 'tok', createdAt: '2026-01-01T00:00:00Z' });

function createState(): { readonly home: string; readonly state: ClusterState } {
  const home = createTempDir();
  const state = new ClusterState(home, 'demo');
  state.writePlan(plan);
  return { home, state };
}

describe('the cluster state directory', () => {
  it('stores the plan and leaves no temporary files', () => {
    const { state } = createState();

    expect(state.readPlan()).toEqual(plan);
    expect(readdirSync(state.dir)).toEqual(['plan.json']);
  });

  it.each(['', '{', '{}', '[]', '{"schema":2,"nodes":[]}'])(
    'reports the plan file %j as corrupt',
    (text) => {
      const { state } = createState();
      writeFileSync(join(state.dir, 'plan.json'), text);

      expect(() => state.readPlan()).toThrow(
        expect.objectContaining({
          code: 'E_CONFIG',
          message: expect.stringMatching(
            /the plan of cluster "demo" cannot be read: .*plan\.json/,
          ) as string,
          remedies: ['corral down demo  # removes the cluster, with its data'],
        }),
      );
      expect(() => state.matchesPlan(plan)).toThrow('cannot be read');
    },
  );

  it("allocates addresses for a new cluster even if another cluster's plan is corrupt", async () => {
    const { home, state } = createState();
    writeFileSync(join(state.dir, 'plan.json'), '');

    const allocation = await new ProcessProvider().choose(home, {
      name: 'other',
      central: 1,
      workers: 0,
      cloudConfigs: {},
      ignoreUnknown: false,
    });

    expect(allocation.plan.name).toBe('other');
  });

  it('distinguishes its plan from that of a recreated cluster', () => {
    const { state } = createState();
    const recreatedPlan = { ...plan, createdAt: '2026-01-02T00:00:00Z' };

    const [matchesOriginal, matchesRecreated] = [
      state.matchesPlan(plan),
      state.matchesPlan(recreatedPlan),
    ];
    state.remove();

    expect([matchesOriginal, matchesRecreated, state.matchesPlan(plan)]).toEqual([
      true,
      false,
      false,
    ]);
  });
});
