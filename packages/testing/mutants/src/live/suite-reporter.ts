// A vitest reporter that writes a `SuiteReport` to the temporary directory. Unlike vitest's JSON
// report, it knows which of several concurrent tests failed first.
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Reporter, SerializedError, TestCase, TestModule } from 'vitest/node';

export type SuiteReport = {
  readonly firstFailure?: { readonly test: string; readonly message: string } | undefined;
  readonly passed: number;
  readonly skipped: number;
  /** Errors outside of any test, such as a test file that does not load. */
  readonly errors: readonly string[];
};

export const suiteReportName = 'suite-report.json';

export default class SuiteReporter implements Reporter {
  #firstFailure: SuiteReport['firstFailure'];

  onTestCaseResult(test: TestCase): void {
    const result = test.result();
    if (result.state !== 'failed') return;
    this.#firstFailure ??= {
      test: `${test.module.relativeModuleId} > ${test.fullName}`,
      message: result.errors[0]?.message ?? '',
    };
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly SerializedError[]): void {
    const listTests = (state: 'passed' | 'failed' | 'skipped'): readonly TestCase[] =>
      modules.flatMap((module) => [...module.children.allTests(state)]);
    // When `--bail` cancels concurrent tests, vitest may not report the result of the one that failed.
    for (const test of listTests('failed')) this.onTestCaseResult(test);
    const suiteErrors = modules
      .flatMap((module) => [module, ...module.children.allSuites()])
      .flatMap((suite) => suite.errors());
    const report: SuiteReport = {
      firstFailure: this.#firstFailure,
      passed: listTests('passed').length,
      skipped: listTests('skipped').length,
      errors: [...suiteErrors, ...unhandledErrors].map(({ message }) => message),
    };
    writeFileSync(join(tmpdir(), suiteReportName), JSON.stringify(report));
  }
}
