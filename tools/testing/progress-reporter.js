// A vitest reporter whose output fits on one screen if all tests pass. It prints a line for each
// fifth of the test files, and prints failures and their console output as the default reporter does.
import { DefaultReporter } from 'vitest/node';

/** @import { TestModule, TestSpecification } from 'vitest/node' */

const progressLineCount = 5;

export default class ProgressReporter extends DefaultReporter {
  #fileCount = 0;
  #finishedCount = 0;

  constructor() {
    super({ silent: 'passed-only' });
  }

  /** @override @param {readonly TestSpecification[]} specifications */
  onTestRunStart(specifications) {
    super.onTestRunStart(specifications);
    this.#fileCount = specifications.length;
    this.#finishedCount = 0;
  }

  /** @override @param {TestModule} testModule */
  printTestModule(testModule) {
    if (testModule.state() === 'failed') super.printTestModule(testModule);
  }

  /** @override @param {TestModule} testModule */
  onTestModuleEnd(testModule) {
    super.onTestModuleEnd(testModule);
    this.#finishedCount += 1;
    // On a terminal, the default reporter shows live counts.
    if (this.isTTY) return;
    if ((this.#finishedCount - 1) % Math.ceil(this.#fileCount / progressLineCount) === 0)
      this.log(` ${this.#finishedCount} of ${this.#fileCount} test files have finished`);
  }
}
