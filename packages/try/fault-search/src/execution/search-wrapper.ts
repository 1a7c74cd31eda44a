// Runs a search on a wrapper, which is a command that no runner recognizes, such as `make test`. Each test
// command that the wrapper starts is searched as if the user had typed it. The whole wrapper counts as one test
// if it starts no test command, or if its other steps use the store.
import { ClusterError, systemClock } from '@corral/kit';
import type { RunResult } from '../runs/test-environment.js';
import { getOutputLines } from '../runs/test-run.js';
import { formatCall, Wrapper } from '../wrapper/wrapper.js';
import { detectRunner } from './detect-runner.js';
import { wholeCommand } from './list-tests.js';
import type { SearchOptions, Suite } from './options.js';
import { saveReports } from './output-guard.js';
import { tryStat } from './file-stats.js';
import { describeChangedOutputs, listChangedOutputs } from './project-outputs.js';
import type { FileStorage } from './saved-files.js';
import { hasPassingRun, isExitCodeDecided, runPass } from './wrapper-pass.js';
import type { CommandSearchResult, Pass, PassDependencies } from './wrapper-pass.js';
import { isBuildTool, usesStore } from './wrapper-steps.js';

type Options = SearchOptions & { readonly suite: Suite };
type Dependencies = PassDependencies & FileStorage;

/**
 * Matches the flags with which a test runner runs no tests. Such a call is not intercepted, because the wrapper
 * may need its output.
 */
const queryFlag = /^(-h|--(help|version|collect-only|co|listTests|showConfig|clearCache))$/;
const outputLinesMax = 10;
const interruptedExitCode = 130;

/**
 * Creates the `Wrapper` that intercepts the test commands which the user's command starts. Returns undefined if
 * the command is a test runner itself, or must run as a whole.
 */
export function createWrapper(
  { suite, only }: SearchOptions,
  scratchDir: string,
): Wrapper | undefined {
  if (suite === undefined || (suite.test === undefined && only.length > 0)) return undefined;
  if ((suite.runner ?? detectRunner(suite.command, suite)) !== undefined) return undefined;
  return new Wrapper({
    env: suite.env,
    scratch: scratchDir,
    isTestCommand: (call) =>
      !call.words.some((word) => queryFlag.test(word)) &&
      detectRunner(call.words, call) !== undefined,
  });
}

/**
 * Searches each test command that the wrapper starts, and resolves after the wrapper has exited. Throws
 * ClusterError E_USAGE if none of these commands has the test that `--test` names.
 */
export async function searchWrapper(
  options: Options,
  dependencies: Dependencies,
): Promise<CommandSearchResult> {
  const { suite, signal, say: print, warn = print } = options;
  const startedAt = systemClock.wallTime();
  // Save the reports before the wrapper starts. For `go test >report.txt`, the shell empties the file before
  // Corral can intercept the test command.
  const reports = saveReports({ ...suite, words: suite.command }, dependencies);
  let code = 1;
  let pass: Pass | undefined;
  const progress = { hasRunAsWhole: false };
  const search: Dependencies['search'] = (testSuite, whole) => {
    progress.hasRunAsWhole ||= testSuite === undefined;
    return dependencies.search(testSuite, whole);
  };
  try {
    pass = await runPasses(options, dependencies);
    const result = await finishSearch(pass, options, { ...dependencies, search });
    if (result.problems.length === 0) code = 0;
    return result;
  } finally {
    await dependencies.wrapper.close(signal.aborted ? interruptedExitCode : code);
    const { calls } = dependencies.wrapper;
    if (progress.hasRunAsWhole || calls.length === 0) reports.restoreAll();
    else reports.restoreAround(calls);
    const paths = pass === undefined ? [] : listIncompleteFiles(pass, suite, startedAt);
    const warning = describeChangedOutputs(paths, suite.cwd);
    if (warning !== undefined) warn(warning);
  }
}

/**
 * Runs the wrapper once or twice. In the first pass, its test commands normally produce no output, because most
 * wrappers need none and a suite may be slow. A second pass with output only follows if the wrapper seems to
 * have needed it.
 */
async function runPasses(options: Options, dependencies: Dependencies): Promise<Pass> {
  const { suite, signal, say: print } = options;
  const [name] = suite.command;
  if (isBuildTool(options))
    print(`running ${name} up to its tests (does not count against --time)\n`);
  const first = await runPass(options, dependencies);
  const { steps, failedCall, missingReportName, results } = first;
  const hasExited = steps.call === undefined && !steps.isTerminated && !usesStore(steps.run);
  if (!hasExited || !mayLackOutput(first) || failedCall !== undefined || signal.aborted)
    return first;
  if (isExitCodeDecided(results, options, dependencies)) return first;
  const reason =
    steps.run.code === 0
      ? `a step of ${name} uses ${missingReportName}, which a search does not write`
      : `${name} exited with ${steps.run.code}, perhaps because a search writes no reports`;
  print(`${reason}. Running ${name} again, with the output and reports of its tests\n`);
  dependencies.wrapper.reset();
  return runPass(options, dependencies, first);
}

function mayLackOutput({ steps, callsWithoutOutput, missingReportName }: Pass): boolean {
  return callsWithoutOutput.length > 0 && (steps.run.code !== 0 || missingReportName !== undefined);
}

/** Searches the wrapper as a whole if that is necessary, and merges the results. */
async function finishSearch(
  pass: Pass,
  { suite, signal, say: print }: Options,
  { wrapper, deadline, search }: Dependencies,
): Promise<CommandSearchResult> {
  const { steps, calls, selectionError } = pass;
  const [name = ''] = suite.command;
  const results = [...pass.results];
  const needsWholeCommand = calls.length === 0 || usesStore(steps.run);
  if (results.length === 0 && suite.test !== undefined && !deadline.hasPassed) {
    if (selectionError !== undefined && !needsWholeCommand)
      throw findIncompleteSearchError(pass, name, false) ?? selectionError;
    const reason = explainWholeCommand(name, pass);
    throw new ClusterError(
      'E_USAGE',
      `cannot list the tests: ${reason}${formatFailure(steps.run)}`,
    );
  }
  let incompleteError: Error | undefined;
  if (results.length === 0 || (needsWholeCommand && suite.test === undefined)) {
    await wrapper.close(signal.aborted ? interruptedExitCode : Number(deadline.hasPassed));
    const reason = explainWholeCommand(name, pass);
    if (!deadline.hasPassed) print(`each run executes the whole command (see --list): ${reason}\n`);
    const whole = await search(undefined, wholeCommand);
    // If the whole wrapper has never passed, report the search as incomplete. Otherwise, the results of its
    // first test commands would hide that the rest was not searched.
    if (results.length > 0 && !hasPassingRun(whole)) {
      incompleteError = deadline.hasPassed
        ? createTimeoutError(`the rest of ${name}`)
        : createIncompleteError(`${name} fails as a whole`, whole.state.log.at(-1)?.run);
    }
    results.push(whole);
  } else if (suite.test === undefined && results.every(({ problems }) => problems.length === 0)) {
    incompleteError = findIncompleteSearchError(pass, name, deadline.hasPassed);
  }
  return mergeResults(
    results,
    signal.aborted || incompleteError === undefined ? [] : [incompleteError],
  );
}

/** Returns an error if the wrapper has, or may have, a test command that was not searched. */
function findIncompleteSearchError(
  pass: Pass,
  name: string,
  isTimeUp: boolean,
): ClusterError | undefined {
  const { steps, failedCall } = pass;
  if (steps.call !== undefined) return createTimeoutError(`"${formatCall(steps.call)}"`);
  if (steps.isTerminated || (failedCall !== undefined && isTimeUp))
    return createTimeoutError(`the rest of ${name}`);
  if (failedCall === undefined && steps.run.code === 0) return undefined;
  const cause =
    failedCall === undefined
      ? `${name} exited with ${steps.run.code}`
      : `no test of "${formatCall(failedCall)}" passed without a fault`;
  return createIncompleteError(cause, steps.run);
}

function createIncompleteError(cause: string, run: RunResult | undefined): ClusterError {
  return new ClusterError('E_INCOMPLETE', `${cause}, so a later test command may not have run`, {
    details: { log: run === undefined ? [] : getOutputLines(run).slice(-outputLinesMax) },
    remedies: ['fix the step that failed, or pass each test command to corral try separately'],
  });
}

/**
 * Lists the files that may be incomplete, because the wrapper built them from test output that Corral has
 * suppressed.
 */
function listIncompleteFiles(pass: Pass, suite: Suite, sinceMs: number): readonly string[] {
  const outputs = pass.callsWithoutOutput.map(({ output }) => output);
  const emptied = outputs.flatMap(({ files }) => files).filter((path) => tryStat(path)?.size === 0);
  const isPiped = outputs.some(({ isCaptured, files }) => isCaptured && files.length === 0);
  return isPiped || mayLackOutput(pass)
    ? [...emptied, ...listChangedOutputs(suite, sinceMs)]
    : emptied;
}

function explainWholeCommand(name: string, { steps: { run, call }, calls }: Pass): string {
  if (call !== undefined)
    return `${name} uses the store before it runs "${formatCall(call)}", but each test would start with an empty store`;
  if (calls.length > 0) return `${name} also uses the store after its last supported test runner`;
  return run.code === 0
    ? `${name} is not a supported test runner, and did not start one from PATH`
    : `${name} exited with ${run.code} before it started a supported test runner from PATH`;
}

function formatFailure(run: RunResult): string {
  const lines = run.code === 0 ? [] : getOutputLines(run).slice(-outputLinesMax);
  return lines.length === 0 ? '' : `:${lines.map((line) => `\n  ${line}`).join('')}`;
}

function createTimeoutError(subject: string): ClusterError {
  return new ClusterError('E_TIMEOUT', `--time ran out before ${subject} was searched`, {
    remedies: ['use a longer --time, or pass each test command to corral try separately'],
  });
}

function mergeResults(
  results: readonly CommandSearchResult[],
  problems: readonly Error[],
): CommandSearchResult {
  const merged = results.reduce((a, b) => ({
    runner: a.runner ?? b.runner,
    problems: [...a.problems, ...b.problems],
    workerCount: Math.max(a.workerCount, b.workerCount),
    state: {
      ...b.state,
      log: [...a.state.log, ...b.state.log],
      tests: [...a.state.tests, ...b.state.tests],
      candidates: [...a.state.candidates, ...b.state.candidates],
      redundant: [...a.state.redundant, ...b.state.redundant],
    },
  }));
  return { ...merged, problems: [...merged.problems, ...problems] };
}
