// Makes one pass through a wrapper such as `make test`: runs it from start to end, and searches each test
// command that it starts. In the first pass, a test command writes no reports. If the wrapper's steps turn out
// to need them, a second pass provides them.
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { ClusterError, systemClock } from '@corral/kit';
import { getVerdict } from '../findings/verdict.js';
import type { ShimCall } from '../wrapper/shim-server.js';
import { formatCall, teardownTimeoutMs } from '../wrapper/wrapper.js';
import type { Steps } from '../wrapper/wrapper.js';
import { findReportFiles, findSnapshotFlag, removeReportFlags } from './command-outputs.js';
import type { TestList } from './list-tests.js';
import type { SearchOptions, Suite } from './options.js';
import { summarizeSearch } from './results.js';
import type { PoolResult } from './worker-pool.js';
import { advance, runWithoutFaults, usesStore } from './wrapper-steps.js';
import type { StepDependencies } from './wrapper-steps.js';

export type CommandSearchResult = PoolResult & Pick<TestList, 'runner'>;

export type PassDependencies = StepDependencies & {
  /** Searches the tests of `suite`. `whole` is used if they cannot run individually. */
  readonly search: (suite: Suite | undefined, whole: TestList) => Promise<CommandSearchResult>;
};

export type Pass = {
  /**
   * What the wrapper did last. `steps.call` is set if the pass stopped at a test command, before the wrapper had
   * exited.
   */
  readonly steps: Steps;
  /** The time that the wrapper spent on its own steps, not counting its test commands. */
  readonly stepsMs: number;
  /**
   * The test commands that have been searched. In a second pass, `calls` and `results` also include the entries
   * of the first pass.
   */
  readonly calls: readonly ShimCall[];
  readonly results: readonly CommandSearchResult[];
  /** The error from the first test command that does not contain the test named by `--test`. */
  readonly selectionError: ClusterError | undefined;
  /** The first test command in which no test passed. Corral has reported exit code 1 to the wrapper for it. */
  readonly failedCall: ShimCall | undefined;
  /** The test commands for which the wrapper received no output and no report files. */
  readonly callsWithoutOutput: readonly ShimCall[];
  /** The name of a report file that was not written, but appears in the output of a later step of the wrapper. */
  readonly missingReportName: string | undefined;
};

type MissingReport = { readonly name: string; readonly since: number };

/**
 * Runs the wrapper once, and searches its test commands. For a second pass, `first` is the result of the first.
 * Each test command then also runs without faults to produce its output, and is only searched if the first pass
 * did not reach it.
 */
export async function runPass(
  options: SearchOptions,
  dependencies: PassDependencies,
  first?: Pass,
): Promise<Pass> {
  const { suite, signal } = options;
  const { deadline } = dependencies;
  const [calls, results] = [[...(first?.calls ?? [])], [...(first?.results ?? [])]];
  const alreadySearched = calls.map(identifyCall);
  const callsWithoutOutput: ShimCall[] = [];
  const missingReports: MissingReport[] = [];
  let selectionError = first?.selectionError;
  let failedCall: ShimCall | undefined;
  const graceMs = teardownTimeoutMs + (first?.stepsMs ?? 0);
  let steps = await advance(options, dependencies, { graceMs: first ? graceMs : 0, code: 0 });
  let stepsMs = 0;
  while (steps.call !== undefined && !steps.isTerminated && !usesStore(steps.run)) {
    const { call, run } = steps;
    stepsMs += run.lengthMs;
    const index = alreadySearched.indexOf(identifyCall(call));
    if (index === -1 && deadline.hasPassed) break;
    let result: CommandSearchResult | undefined;
    if (index === -1) {
      calls.push(call);
      const outcome = await searchCall(call, options, dependencies);
      if (outcome instanceof ClusterError) selectionError ??= outcome;
      else results.push((result = outcome));
    } else alreadySearched.splice(index, 1);
    if (signal.aborted || results.some(({ problems }) => problems.length > 0)) break;
    const hasFailed = result !== undefined && !hasPassingRun(result);
    if (hasFailed) failedCall ??= call;
    const wantsOutput =
      first === undefined
        ? call.output.isCaptured &&
          suite?.test === undefined &&
          isExtraRunCheap(call, result, dependencies)
        : !isExitCodeDecided(results, options, dependencies);
    if (wantsOutput && !hasFailed) await runWithoutFaults(call, options, dependencies);
    else {
      callsWithoutOutput.push(call);
      missingReports.push(...listMissingReports(call));
    }
    if (options.signal.aborted) break;
    steps = await advance(options, dependencies, { graceMs, code: Number(hasFailed) });
  }
  const missingReportName = missingReports.find(({ name, since }) =>
    steps.run.output.some(({ at, text }) => at >= since && text.includes(name)),
  )?.name;
  return {
    steps,
    stepsMs,
    calls,
    results,
    selectionError,
    failedCall,
    callsWithoutOutput,
    missingReportName,
  };
}

export function hasPassingRun({ state }: CommandSearchResult): boolean {
  return state.log.some(({ run }) => run.code === 0);
}

/** Whether the wrapper's remaining test commands cannot change the exit code of the search. */
export function isExitCodeDecided(
  results: readonly CommandSearchResult[],
  { suite }: SearchOptions,
  { deadline }: StepDependencies,
): boolean {
  if (suite?.test !== undefined) return results.length > 0;
  const searchInfo = { runner: undefined, isShard: false, isInterrupted: false, spentMs: 0 };
  const hasFinding = (result: CommandSearchResult): boolean =>
    getVerdict(summarizeSearch(result, searchInfo)) === 'broken';
  return deadline.hasPassed && results.some(hasFinding);
}

/**
 * Searches one test command of the wrapper. If the command lacks the test that `--test` names, the error is
 * returned instead of thrown, because another test command may have that test.
 */
async function searchCall(
  call: ShimCall,
  { suite, say: print }: SearchOptions,
  { search }: PassDependencies,
): Promise<CommandSearchResult | ClusterError> {
  const { words: command, cwd, env } = call;
  print(`${suite?.command[0]} runs: ${formatCall(call)}\n`);
  try {
    return await search({ command, cwd, env, test: suite?.test }, asOneTest(call));
  } catch (error) {
    const isMissing = error instanceof ClusterError && error.code === 'E_USAGE';
    if (!isMissing || suite?.test === undefined) throw error;
    return error;
  }
}

/**
 * Whether it is cheap enough to run the test command once more, just in case the wrapper needs its output. A
 * search that has finished in time has already run every test repeatedly, so one more run adds little.
 */
function isExtraRunCheap(
  call: ShimCall,
  result: CommandSearchResult | undefined,
  { deadline }: StepDependencies,
): boolean {
  const hasHung = result?.state.log.some(({ run }) => run.isHung && run.failure === undefined);
  return !deadline.hasPassed && hasHung === false && findSnapshotFlag(call) === undefined;
}

/**
 * Returns a key that identifies a test command across two runs of the wrapper. It leaves out the parts that may
 * differ: the paths of reports, and the names that `mktemp` generates.
 */
function identifyCall(call: ShimCall): string {
  const words = removeReportFlags(call.words);
  return JSON.stringify([call.cwd, ...words]).replace(/\btmp\.\w{10}\b/g, '');
}

function listMissingReports(call: ShimCall): readonly MissingReport[] {
  const paths = findReportFiles(call).filter((path) => !existsSync(path));
  return paths.map((path) => ({ name: basename(path), since: systemClock.wallTime() }));
}

function asOneTest(call: ShimCall): TestList {
  const id = formatCall(call);
  const start = () => ({
    invocation: { words: call.words },
    read: ({ code }: { readonly code: number }) =>
      ({ status: code === 0 ? 'passed' : 'failed' }) as const,
  });
  return { runner: undefined, tests: [{ id, group: id, start }] };
}
