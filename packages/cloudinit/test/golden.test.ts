// Golden tests of the plans and the resulting file trees for the three cloud-configs in
// examples/article. Run with UPDATE_GOLDENS=1 to regenerate the golden files, then review the diff.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { applyPlan } from '../src/apply/apply.js';
import { parseUserData } from '../src/check/parse.js';
import { planCloudConfig } from '../src/apply/plan.js';
import type { Step } from '../src/apply/plan.js';
import { rootTarget } from '../src/apply/root-target.js';
import { substituteAddresses } from '../src/read/substitute.js';
import { writeFileIn, temporaryDir, dumpTree } from './support/temporary-dir.js';

const examplesDir = join(import.meta.dirname, '../../../examples/article');
const goldenDir = join(import.meta.dirname, 'golden');
const addresses = { privateIpv4: '10.9.8.7', publicIpv4: '203.0.113.5' };

function planExample(name: string): Step[] {
  const text = readFileSync(join(examplesDir, `${name}.yaml`), 'utf8');
  const data = parseUserData(substituteAddresses(text, addresses));
  expect(data.findings).toEqual([]);
  if (data.kind !== 'cloud-config') throw new Error(`${name} is ${data.kind}`);
  return planCloudConfig(data.config, addresses);
}

function formatStep(step: Step): string {
  const { kind, ...rest } = step;
  const fields = Object.entries(rest).map(([key, value]: [string, unknown]) =>
    Buffer.isBuffer(value) ? `${key}=${value.length} bytes` : `${key}=${JSON.stringify(value)}`,
  );
  return [kind, ...fields].join(' ');
}

function expectGolden(file: string, text: string): void {
  const path = join(goldenDir, file);
  if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(path, text);
  expect(text).toBe(readFileSync(path, 'utf8'));
}

describe.each(['central', 'worker', 'core-01'])('examples/article/%s.yaml', (name) => {
  it('produces the expected plan', () => {
    const steps = planExample(name);

    expectGolden(`${name}.plan.txt`, `${steps.map(formatStep).join('\n')}\n`);
  });

  it('writes the expected files, and changes nothing when applied again', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'usr/share/coreos/update.conf', 'GROUP=stable\n');

    await applyPlan(planExample(name), rootTarget({ root: dir.path }));
    const firstTree = dumpTree(dir.path);
    await applyPlan(planExample(name), rootTarget({ root: dir.path }));

    expectGolden(`${name}.tree.txt`, firstTree);
    expect(dumpTree(dir.path)).toBe(firstTree);
  });
});
