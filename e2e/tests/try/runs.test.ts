// Tests which runs `corral try` makes for the suites in e2e/corpus/suites, and how those runs end.
import { describe, it, vi } from 'vitest';
import { isInstalled, python, testTimeoutMs, trySuite } from './try-suite.js';

vi.setConfig({ testTimeout: testTimeoutMs });

describe.runIf(isInstalled(python)).concurrent('`corral try`', () => {
  // With `--only`, a run has no timeout, so the search would otherwise never end.
  it('ends a run whose process outlives its failed test', async ({ expect }) => {
    const { findings } = await trySuite({
      suite: 'slow-exit',
      test: 'test_thread.ThreadTest.test_put',
      only: 'Put note#1=refused',
    });

    expect(findings).toMatchObject([{ evidence: 'test-failed' }]);
  });

  it("does not fault a setup write in every test, if its key contains the test's name", async ({
    expect,
  }) => {
    const { exitCode, passedUp } = await trySuite({ suite: 'per-test-prefix' });

    expect(exitCode).toBe(0);
    // On a slow machine, faults start before three baselines have shown that the write is shared.
    const setupFaults = passedUp.filter(({ id }) => id.endsWith('/schema#1=answer-lost'));
    expect(setupFaults.length).toBeOneOf([1, 2]);
  });

  it('reports that a test skipped itself after the fault', async ({ expect }) => {
    const only = 'Put note#1=answer-lost';

    const result = await trySuite({
      suite: 'skips-itself',
      test: 'test_skip.SkipTest.test_put',
      only,
    });

    expect(result).toMatchObject({
      exitCode: 6,
      skipped: [{ id: only }],
      missed: [],
      survived: [],
    });
  });
});
