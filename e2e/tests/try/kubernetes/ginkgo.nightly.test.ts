// Runs `corral try --kubernetes` on a Ginkgo test suite, with real Ginkgo and a real API server.
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findGinkgo } from '@corral/kit/testing';
import { findFreePort } from '@corral/fault-proxy';
import { expect, it, vi } from 'vitest';
import { runCorral, createTempDir, repoRoot } from '../../../support/kubernetes/run-corral.js';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';

const ginkgo = findKubernetesOrReport({ hasControllers: false }) && findGinkgo();

type Fault = { readonly id: string };
type ClassifiedFault = Fault & { readonly evidence: string; readonly alike: readonly Fault[] };
type Report = Record<'findings' | 'toReview', readonly ClassifiedFault[]> & {
  readonly survived: readonly Fault[];
};

it.runIf(ginkgo !== undefined)(
  '`corral try` finds a bug that no assertion in a Ginkgo suite detects',
  async () => {
    const dir = createTempDir();
    cpSync(join(repoRoot, 'e2e/corpus/kubernetes/ginkgo'), dir, { recursive: true });
    await ginkgo?.build(dir);
    const port = await findFreePort();
    vi.stubEnv('METRICS_PORT', String(port));

    const { code, stdout, stderr } = await runCorral(dir, [
      'try',
      '--kubernetes',
      '--jobs',
      '2',
      '-o',
      'json',
      '--',
      './suite.test',
    ]);

    const report = JSON.parse(stdout) as Report;
    expect(report, stderr).toMatchObject({
      findings: [
        {
          test: 'an order gets done',
          name: 'patch configmap tea',
          evidence: 'changed-state',
          differences: [{ object: 'ConfigMap tea', what: 'data.lastError', expected: '(not set)' }],
        },
      ],
      ofTest: [],
      unattributed: [],
    });
    expect(report.toReview).toContainEqual(
      expect.objectContaining({
        evidence: 'short-wait',
        assertion: expect.objectContaining({ file: 'operator_test.go', line: 61 }) as unknown,
      }),
    );
    const classified = [...report.findings, ...report.toReview];
    const injected = [
      ...classified,
      ...classified.flatMap(({ alike }) => alike),
      ...report.survived,
    ];
    expect(injected.filter(({ id }) => /^(create|get|delete) /.test(id))).toEqual([]);
    expect(stderr).toContain(`one job at a time: the tests listen on port ${port}`);
    const pids = readFileSync(join(dir, 'pids'), 'utf8').split('\n');
    expect(pids.length - new Set(pids).size).toBeGreaterThan(3);
    const [firstPid, secondPid] = readFileSync(join(dir, 'ordered-pids'), 'utf8').split('\n');
    expect(secondPid).toMatch(/^\d+$/);
    expect(secondPid).toBe(firstPid);
    expect(code).toBe(9);
  },
  330_000,
);
