// Generates a test from recorded actions, and runs it with vitest on a real cluster.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { linksBetween } from '@corral/check';
import { expect, it, onTestFinished } from 'vitest';
import type { StepContext, Step } from '../../src/page/actions/steps.js';
import { testFileName, generateTestFile } from '../../src/page/recorder/test-file.js';
import { createStatus } from './support/status.js';

it('generates a test that passes on a real cluster', { timeout: 120_000 }, () => {
  const healthy: StepContext = { leader: 'n1', state: 'healthy' };
  const degraded: StepContext = { leader: 'n1', state: 'degraded' };
  const n2Leads: StepContext = { leader: 'n2', state: 'degraded' };
  const cut = { kind: 'cut', links: linksBetween(['n2'], ['n3']) } as const;
  const recorded: readonly Omit<Step, 'at'>[] = [
    { order: { kind: 'fault', spec: cut }, before: healthy, fault: 1 },
    { order: { kind: 'heal', target: { id: 1 } }, before: degraded, fault: null },
    { order: { kind: 'fault', spec: { kind: 'kill', node: 'n1' } }, before: healthy, fault: 2 },
    { order: { kind: 'act', node: 'n3', action: 'stop' }, before: n2Leads, fault: null },
    {
      order: { kind: 'heal', target: {} },
      before: { leader: null, state: 'no-quorum' },
      fault: null,
    },
  ];
  const steps = recorded.map((step) => ({ ...step, at: 0 }));
  const dir = mkdtempSync(join(tmpdir(), 'corral-by-hand-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  writeFileSync(
    join(dir, testFileName),
    generateTestFile(createStatus({ central: 3 }), steps, n2Leads),
  );
  const { resolve } = createRequire(import.meta.url);
  const alias = { 'corral/vitest': resolve('@corral/cluster/vitest') };
  // Let Node load the built packages, as it does from node_modules. Vite would transform each module.
  const config = `export default {
    resolve: ${JSON.stringify({ alias })},
    test: { server: { deps: { external: [/\\/dist\\//] } } },
  };`;
  writeFileSync(join(dir, 'vitest.config.mjs'), config);

  const vitest = join(resolve('vitest/package.json'), '../vitest.mjs');
  const { status, stdout, stderr } = spawnSync(process.execPath, [vitest, 'run'], {
    cwd: dir,
    encoding: 'utf8',
  });

  expect({ status, stderr }, stdout).toEqual({ status: 0, stderr: '' });
  expect(stdout).toContain('1 passed');
});
