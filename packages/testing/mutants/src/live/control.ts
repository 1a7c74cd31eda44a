// Counts a failed test as a catch only if its file passes without the bug. A program that cannot
// start in the copy of the tree would otherwise "catch" every bug in it.
import type { RunResult } from './outcomes.js';

/** Returns the result of one run of a test file on the unmodified code, or nothing if it was interrupted. */
type RunUnmodified = (file: string) => Promise<RunResult | undefined>;

export class SuiteControl {
  readonly #runUnmodified: RunUnmodified;
  readonly #resultsByFile = new Map<string, ReturnType<RunUnmodified>>();

  constructor(runUnmodified: RunUnmodified) {
    this.#runUnmodified = runUnmodified;
  }

  /** Each file runs once, however many bugs it catches. */
  async confirm<Run extends RunResult>(run: Run): Promise<Run> {
    if (run.outcome !== 'caught') return run;
    const [file = ''] = run.found.split(' > ');
    const pending = this.#resultsByFile.get(file) ?? this.#runUnmodified(file);
    this.#resultsByFile.set(file, pending);
    const control = await pending;
    if (control?.outcome === 'survived') return run;
    const found = `${file} does not pass without the bug: ${control?.found ?? 'interrupted'}`;
    return { ...run, outcome: 'error', found, message: control?.message ?? '' };
  }
}
