// Tests the cluster architectures from CoreOS's guide, both as presets and as the example files for
// real machines. Set UPDATE_GOLDENS=1 to regenerate the files.
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseUserData } from '@corral/cloudinit';
import { describe, expect, it } from 'vitest';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { checkSpec } from '../../../src/model/planner/check-spec.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { defaultCloudConfigs, presets } from '../../../src/model/plan/presets.js';
import type { Preset } from '../../../src/model/plan/presets.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import { planToSpec, formatUpCommand } from '../../../src/model/planner/up-command.js';
import { catchClusterError } from '../../support/cluster-error.js';

const examplesDir = join(import.meta.dirname, '../../../../../../examples/architectures');
const discoveryUrl = 'https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37';
const planInputs = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const defaults = { central: 3, workers: 2, cloudConfigs: {}, ignoreUnknown: false };
const specs: Readonly<Record<Exclude<Preset, 'plain'>, ClusterSpec>> = {
  laptop: { ...defaults, name: 'x', preset: 'laptop', runtime: 'docker', central: 1, workers: 0 },
  dev: { ...defaults, name: 'x', preset: 'dev', workers: 0 },
  easy: { ...defaults, name: 'x', preset: 'easy', central: 1 },
  production: { ...defaults, name: 'x', preset: 'production' },
};
const architectures = Object.entries(specs) as readonly [keyof typeof specs, ClusterSpec][];

it('covers every preset and every example directory', () => {
  expect(['plain', ...Object.keys(specs)]).toEqual(presets);
  expect(readdirSync(examplesDir).sort()).toEqual(Object.keys(specs).sort());
});

describe.each(architectures)('the `%s` preset', (preset, spec) => {
  it('matches its example files, which validate cleanly', () => {
    const { central, worker } = defaultCloudConfigs[preset];
    const expectedFiles: Readonly<Record<string, string>> =
      central === worker
        ? { 'machine.yaml': central }
        : { 'central.yaml': central, 'worker.yaml': worker };
    const presetDir = join(examplesDir, preset);
    if (process.env['UPDATE_GOLDENS'] === '1') {
      mkdirSync(presetDir, { recursive: true });
      for (const [name, text] of Object.entries(expectedFiles)) {
        writeFileSync(join(presetDir, name), text.replace('DISCOVERY_URL', discoveryUrl));
      }
    }

    expect(readdirSync(presetDir).sort()).toEqual(Object.keys(expectedFiles));
    for (const [name, text] of Object.entries(expectedFiles)) {
      const file = readFileSync(join(presetDir, name), 'utf8');
      expect(file).toBe(text.replace('DISCOVERY_URL', discoveryUrl));
      expect(parseUserData(file)).toMatchObject({ findings: [], advice: [] });
    }
  });

  it('plans without warnings, and can be turned back into its `corral up` command', () => {
    const { plan, warnings } = makePlan(spec, planInputs);

    expect(warnings).toEqual([]);
    expect(listDifferences(spec, plan)).toEqual([]);
    const runtimeFlag = ` --runtime ${plan.runtime}`;
    expect(formatUpCommand(planToSpec(plan))).toBe(`corral up x --preset ${preset}${runtimeFlag}`);
  });

  it('reports no differences when a newer Corral has changed the built-in cloud-configs', () => {
    const { plan } = makePlan(spec, planInputs);
    const nodes = plan.nodes.map((node) => ({
      ...node,
      cloudConfig: { ...node.cloudConfig, text: '#cloud-config\n' },
    }));

    expect(listDifferences(spec, { ...plan, nodes })).toEqual([]);
    // Restarting the cluster also keeps the cloud-configs that were stored in the plan.
    expect(withCloudConfigs({ ...plan, nodes }, spec).plan.nodes).toEqual(nodes);
  });
});

describe('presets', () => {
  it.each([
    [
      { ...specs.easy, central: 3 },
      '--central 3: the preset "easy" has one, because a single machine stores etcd\'s data',
      ['corral up x --preset easy', 'corral up x --preset production'],
    ],
    [
      { ...specs.easy, central: 3, workers: 0 },
      '--central 3: the preset "easy" has one, because a single machine stores etcd\'s data',
      ['corral up x --preset easy --workers 0', 'corral up x --preset dev'],
    ],
    [
      { ...specs.laptop, workers: 4 },
      '--workers 4: the preset "laptop" has none, because it is a single machine',
      [
        'corral up x --preset laptop --runtime docker',
        'corral up x --preset easy --runtime docker --workers 4',
      ],
    ],
    [
      { ...specs.laptop, runtime: 'process' },
      '--preset laptop needs container nodes: process nodes have no Docker daemon',
      ['corral up x --preset laptop --runtime docker'],
    ],
  ] as const)(
    'rejects a conflicting spec and suggests alternatives (case %#)',
    (spec, message, remedies) => {
      expect(catchClusterError(() => checkSpec(spec))).toMatchObject({
        code: 'E_CONFIG',
        message,
        remedies,
      });
    },
  );

  it("rejects an added node that exceeds the preset's node count", () => {
    const { plan } = makePlan(specs.easy, planInputs);

    expect(planAddedNode(plan, 'worker').name).toBe('w3');
    expect(catchClusterError(() => planAddedNode(plan, 'central'))).toMatchObject({
      message:
        'cannot add a central node to "x": the preset "easy" has one, because a single machine ' +
        "stores etcd's data",
      remedies: [
        'corral up OTHER-NAME --preset production --runtime process  # boots a second cluster',
      ],
    });
  });

  it('gives the first added worker the worker cloud-config of the preset', () => {
    const { plan } = makePlan(specs.dev, planInputs);

    expect(planAddedNode(plan, 'worker').cloudConfig.file).toBe('built-in dev worker.yaml');
  });

  it('keeps the preset when the user replaces the cloud-config of one role', () => {
    const central = { file: 'c.yaml', path: '/c.yaml', text: '#cloud-config\n' };
    const { plan } = makePlan({ ...specs.production, cloudConfigs: { central } }, planInputs);

    expect(formatUpCommand(planToSpec(plan))).toBe(
      'corral up x --preset production --runtime process --cloud-config central=/c.yaml',
    );
  });
});
