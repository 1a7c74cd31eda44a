// Prints progress messages. After each run, it prints what has changed in the state of the search.
import { pluralize } from '@corral/kit';
import { isReportable } from '../classifier/classify.js';
import type { Category, ClassifiedOutcome, Outcome } from '../classifier/outcome.js';
import { collectFindings, listOutcomes } from '../findings/findings.js';
import { categoryMarks, describeExclusion, describeFault } from '../report/wording.js';
import type { Test } from '../runners/runner.js';
import type { TestRun } from '../runs/test-run.js';
import { selectRequiredFaults } from '../state/backlog.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';
import type { Trial } from '../state/trials.js';
import { isKillableWrite, listKillableProcesses } from './kill-targets.js';
import type { SearchOptions } from './options.js';

export class ProgressPrinter {
  readonly #options: SearchOptions;
  readonly #printedNotes = new Set<string>();
  /** The last result that was printed for each fault that was tried. The key is the first run with that fault. */
  readonly #printedResults = new Map<TestRun, string>();

  constructor(options: SearchOptions) {
    this.#options = options;
  }

  /**
   * Prints the changes since the last call. Throws ClusterError E_USAGE if there is only one test and `--kill`
   * matches none of its processes.
   */
  update(search: SearchState): void {
    const latest = search.log.at(-1);
    const [port] = latest?.run.fixedPorts ?? [];
    if (port !== undefined && this.#options.jobs > 1) {
      const advice = search.settings.protocol.adviceOnPort?.(port);
      const note = `running one job at a time: the tests listen on port ${port}`;
      this.#printOnce(advice === undefined ? note : `${note}; ${advice}`, 'port');
    }
    if (latest?.run.result?.subtests?.length && search.tests.length > search.settings.tests.length)
      this.#printOnce(
        'some tests have subtests, which run individually and add to the number of tests',
      );
    const state = search.tests.find(({ test }) => test?.id === latest?.spec.test?.id);
    if (state === undefined || state.needsBaseline) return;
    this.#printNotes(search, state);
    const groups = groupOutcomes(search);
    // Do not print a result yet if its rule is waiting for another run, which may change it.
    for (const trial of state.trials)
      if (!trial.next?.isUrgent) this.#printTrial(search, state, trial, groups);
    if (state.exclusion !== undefined) {
      this.#printOnce(
        `  - excluded: ${describeExclusion(state.exclusion)}`,
        `excluded ${getTestName(state)}`,
      );
    }
  }

  /**
   * Prints the results that were not printed yet or have changed since, so that the progress output agrees with the
   * final report.
   */
  finish(search: SearchState): void {
    const groups = groupOutcomes(search);
    for (const state of search.tests) {
      for (const trial of state.trials) this.#printTrial(search, state, trial, groups);
    }
  }

  #printNotes({ tests, log, isSerial }: SearchState, state: TestState): void {
    const { plan, baselines, pending, exclusion } = state;
    if (plan === undefined) return;
    const name = getTestName(state);
    if (
      state.needsNewServer &&
      log.some(({ run }) => run.test === state.test?.id && run.hasReusedServer)
    ) {
      this.#printOnce(`${name} fails on a reused server, so each of its runs starts a new one`);
    }
    if (state.needsExclusiveRuns && !isSerial) {
      this.#printOnce(
        `${name} fails when other tests run in parallel, so it runs serially from now on`,
      );
    }
    for (const note of plan.selection.said ?? []) this.#printOnce(note);
    const requests = plan.trace.map(({ request }) => request);
    const isOnlyTest = tests.length === 1 && requests.length > 0;
    const { kill } = this.#options;
    if (kill !== undefined && (isOnlyTest || requests.some(isKillableWrite))) {
      const processes = listKillableProcesses(requests, kill);
      this.#printOnce(`processes that may be killed: ${processes.join(', ')}`, 'kill');
    }
    const failedCount = baselines.filter(({ code }) => code !== 0).length;
    if (exclusion !== undefined || (failedCount === 0 && !isOnlyTest)) return;
    const faultCount = pending.filter(({ priority }) => priority === 'primary').length;
    const summary =
      failedCount === 0
        ? `passed ${pluralize(baselines.length, 'baseline run')}`
        : `is flaky (failed ${failedCount} of ${baselines.length} runs without a fault), so Corral only reorders its requests`;
    this.#printOnce(`${name} ${summary}; ${pluralize(faultCount, 'fault')} to try`, `plan ${name}`);
  }

  #printTrial(
    { tests, candidates }: SearchState,
    state: TestState,
    { run, outcome }: Trial,
    groups: OutcomeGroups,
  ): void {
    const { mark, note } = describeResult(outcome, groups);
    const name = tests.length === 1 ? '' : `${getTestName(state)}: `;
    const result = `${mark} ${name}${describeFault(outcome.failure)}${note}`;
    if (this.#printedResults.get(run) === result) return;
    this.#printedResults.set(run, result);
    const waitingCount = tests.filter(({ needsBaseline }) => needsBaseline).length;
    const testCounts =
      tests.length === 1
        ? ''
        : `tests: ${tests.length - waitingCount} started, ${waitingCount} left; `;
    const faultCounts = `faults: ${this.#printedResults.size} tried, ${selectRequiredFaults(tests, candidates).length} left`;
    this.#options.say(`  ${result}   (${testCounts}${faultCounts})\n`);
  }

  #printOnce(note: string, key = note): void {
    if (!this.#printedNotes.has(key)) this.#options.say(`${note}\n`);
    this.#printedNotes.add(key);
  }
}

export function getTestName({ test }: { readonly test: Test | undefined }): string {
  return test?.id ?? 'the command';
}

type OutcomeGroups = {
  /** The outcomes that the report lists under a confirmed finding. */
  readonly duplicates: ReadonlySet<Outcome>;
  /** The outcomes that the report counts as accepted in corral-try.json. */
  readonly accepted: ReadonlySet<Outcome>;
};

function groupOutcomes({ tests, settings }: SearchState): OutcomeGroups {
  const outcomes = tests
    .flatMap(({ trials }) => trials.map(({ outcome }) => outcome))
    .filter(({ classification }) => isReportable(classification.rank));
  const { findings, toReview } = collectFindings(outcomes, settings.accepted);
  const acceptedEntries = [...findings, ...toReview].filter(({ isAccepted }) => isAccepted);
  return {
    duplicates: new Set(findings.flatMap(({ alike }) => alike)),
    accepted: new Set(acceptedEntries.flatMap(listOutcomes)),
  };
}

function describeResult(
  outcome: ClassifiedOutcome,
  { duplicates, accepted }: OutcomeGroups,
): { readonly mark: string; readonly note: string } {
  const { classification, verdict, shown: run } = outcome;
  const { rank: category, evidence: rule } = classification;
  const mark = categoryMarks[category];
  if (accepted.has(outcome)) return { mark: '-', note: `, ${rule}, accepted` };
  if (category === 'finding' && verdict === 'broken') return { mark, note: `, ${rule}` };
  if (duplicates.has(outcome))
    return { mark: categoryMarks.finding, note: `, ${rule}, same cause as an earlier finding` };
  if (category === 'finding')
    return { mark: categoryMarks['to-review'], note: `, ${rule}, not confirmed yet` };
  if (category === 'to-review') return { mark, note: `, ${rule}, to review` };
  if (category === 'missed')
    return { mark, note: run.code === 0 ? ', not injected' : ', the test failed before the fault' };
  return { mark, note: resultNotes[category] ?? '' };
}

const resultNotes: Readonly<Partial<Record<Category, string>>> = {
  'passed-up': ', error propagated',
  expected: ', expected failure',
  undecided: ', undecided',
  skipped: ', the test skipped itself',
  unattributed: ', sender unknown',
  'test-request': ', sent by the test code',
};
