// Tests the report that tells `corral-mutants --against suite` whether a test failed.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { TestModule } from 'vitest/node';
import SuiteReporter, { suiteReportName } from '../src/live/suite-reporter.js';

it('reports a failed test whose result vitest did not announce', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-suite-report-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  vi.stubEnv('TMPDIR', dir);
  const failedTest = {
    module: { relativeModuleId: 'logs.test.ts' },
    fullName: 'keeps a write',
    result: () => ({ state: 'failed', errors: [{ message: 'lost' }] }),
  };
  const allTests = (state: string): readonly object[] => (state === 'failed' ? [failedTest] : []);
  const module = { errors: () => [], children: { allSuites: () => [], allTests } };

  new SuiteReporter().onTestRunEnd([module as unknown as TestModule], []);

  expect(JSON.parse(readFileSync(join(dir, suiteReportName), 'utf8'))).toMatchObject({
    firstFailure: { test: 'logs.test.ts > keeps a write', message: 'lost' },
  });
});
