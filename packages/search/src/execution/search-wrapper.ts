// Searches a command that no runner recognizes, such as `make test`. Each test command that it starts is searched
// as if the user had typed it. If it starts none, or if its other steps use the store, it counts as one test.
import { basename, join } from 'node:path';
import { ClusterError, systemClock } from '@corral/kit';
import type { RunOptions, RunResult } from '../runs/test-environment.js';
import { getOutputLines } from '../runs/test-run.js';
import type { ShimCall } from '../wrapper/shim-server.js';
import { formatCall, teardownTimeoutMs, Wrapper } from '../wrapper/wrapper.js';
import type { Steps } from '../wrapper/wrapper.js';
import type { ConnectionMonitor } from './connection-monitor.js';
import type { Deadline } from './deadline.js';
import { detectRunner } from './detect-runner.js';
import { wholeCommand } from './list-tests.js';
import type { TestList } from './list-tests.js';
import type { SearchOptions, Suite } from './options.js';
import type { PoolResult } from './worker-pool.js';

export type CommandSearch = PoolResult & Pick<TestList, 'runner'>;

type Dependencies = {
  readonly wrapper: Wrapper;
  readonly monitor: ConnectionMonitor;
  readonly deadline: Deadline;
  /** Searches the tests of `suite`. `whole` is used if they cannot run individually. */
  readonly search: (suite: Suite | undefined, whole: TestList) => Promise<CommandSearch>;
};

/** With one of these flags, a runner runs no tests, and the wrapper may need its output. */
const queryFlag = /^(-h|--(help|version|collect-only|co|listTests|showConfig|clearCache))$/;
const buildTool = /^(g?make|just|task|go-task)$/;
/** After this time, a build tool's steps count against `--time` again, so that a hanging test ends. */
const buildTimeMaxMs = 15 * 60_000;
const pollIntervalMs = 100;
const outputLinesMax = 10;
const interruptedExitCode = 130;

/** Returns undefined if the command is a test runner itself, or must run as a whole. */
export function createWrapper(
  { suite, only }: SearchOptions,
  scratchDir: string,
): Wrapper | undefined {
  if (suite === undefined || (suite.test === undefined && only.length > 0)) return undefined;
  if ((suite.runner ?? detectRunner(suite.command, suite)) !== undefined) return undefined;
  return new Wrapper({
    env: suite.env,
    scratch: join(scratchDir, 'shims'),
    isTestCommand: (call) =>
      !call.words.some((word) => queryFlag.test(word)) &&
      detectRunner(call.words, call) !== undefined,
  });
}

/** Resolves after the wrapper has exited. Throws ClusterError E_USAGE if no test command has the `--test`. */
export async function searchWrapper(
  options: SearchOptions,
  dependencies: Dependencies,
): Promise<CommandSearch> {
  let code = 1;
  try {
    const result = await searchCalls(options, dependencies);
    if (result.problems.length === 0) code = 0;
    return result;
  } finally {
    await dependencies.wrapper.close(options.signal.aborted ? interruptedExitCode : code);
  }
}

async function searchCalls(
  options: SearchOptions,
  dependencies: Dependencies,
): Promise<CommandSearch> {
  const { suite, signal, say: print, warn = print } = options;
  const { wrapper, deadline, search } = dependencies;
  const name = suite?.command[0] ?? '';
  const results: CommandSearch[] = [];
  const problems: Error[] = [];
  let selectionError: ClusterError | undefined;
  if (buildTool.test(basename(name)))
    print(`running ${name} up to its tests (does not count against --time)\n`);
  let steps = await advance(options, dependencies, { graceMs: 0, code: 0 });
  let callCount = 0;
  while (steps.call !== undefined && !usesStore(steps.run)) {
    const { call } = steps;
    callCount += 1;
    if (deadline.hasPassed) {
      problems.push(createUnsearchedError(`"${formatCall(call)}"`));
      break;
    }
    print(`${name} runs: ${formatCall(call)}\n`);
    let code = 0;
    try {
      const result = await search(
        { ...call, command: call.words, test: suite?.test },
        asOneTest(call),
      );
      results.push(result);
      if (!result.state.log.some(({ run }) => run.code === 0)) code = 1;
    } catch (error) {
      // Another test command may have the selected test.
      const isMissing = error instanceof ClusterError && error.code === 'E_USAGE';
      if (!isMissing || suite?.test === undefined) throw error;
      selectionError ??= error;
    }
    if (signal.aborted || results.some((result) => result.problems.length > 0)) break;
    steps = await advance(options, dependencies, { graceMs: teardownTimeoutMs, code });
  }
  const needsWholeCommand = callCount === 0 || usesStore(steps.run);
  if (results.length === 0 && suite?.test !== undefined && !deadline.hasPassed) {
    if (selectionError !== undefined && !needsWholeCommand) throw selectionError;
    const reason = explainWholeCommand(name, steps, callCount);
    throw new ClusterError(
      'E_USAGE',
      `cannot list the tests: ${reason}${formatFailure(steps.run)}`,
    );
  }
  if (results.length === 0 || (needsWholeCommand && suite?.test === undefined)) {
    await wrapper.close(signal.aborted ? interruptedExitCode : Number(deadline.hasPassed));
    const reason = explainWholeCommand(name, steps, callCount);
    if (!deadline.hasPassed) print(`each run executes the whole command (see --list): ${reason}\n`);
    else if (results.length > 0) problems.push(createUnsearchedError(`the rest of ${name}`));
    results.push(await search(undefined, wholeCommand));
  } else if (steps.run.code !== 0 && !signal.aborted) {
    warn(
      `${name} exited with ${steps.run.code} after the search, so any later test command was not searched. The step that failed may need a file or output of the tests, which a search does not produce${formatFailure(steps.run)}\n`,
    );
  }
  return mergeResults(results, signal.aborted ? [] : problems);
}

/**
 * Lets the wrapper run until its next test command. It is terminated if that takes until `graceMs` after the
 * deadline. The time counts against `--time` only if no test command follows, because the steps may then be the test.
 * A build tool's first steps are presumed to compile, until a request reaches the cluster.
 */
async function advance(
  { suite, signal }: SearchOptions,
  { wrapper, monitor, deadline }: Dependencies,
  { graceMs, code }: { readonly graceMs: number; readonly code: number },
): Promise<Steps> {
  const isBuild = buildTool.test(basename(suite?.command[0] ?? ''));
  const startedAt = systemClock.now();
  let refundedAt = startedAt;
  const refund = (): void => {
    const now = systemClock.now();
    if (!deadline.hasPassed) deadline.refund(now - refundedAt);
    refundedAt = now;
  };
  let overdueAt: number | undefined;
  const timer = systemClock.every(pollIntervalMs, () => {
    if (isBuild && !monitor.isConnected && systemClock.now() - startedAt < buildTimeMaxMs) refund();
    if (deadline.hasPassed) overdueAt ??= systemClock.now() + graceMs;
    if (signal.aborted || systemClock.now() >= (overdueAt ?? Infinity)) wrapper.terminate();
  });
  const execute = async (options: RunOptions): Promise<RunResult> => {
    const run = await monitor.observe(options, { isBuild });
    // The steps may have failed only because the default port was opened too late for them.
    return { ...run, isToRepeat: monitor.hasDefaultPort && run.code !== 0 };
  };
  const steps = await wrapper.advance(execute, code).finally(() => timer.cancel());
  if (steps.call !== undefined) refund();
  return steps;
}

/**
 * Whether steps of a wrapper did more than check or empty the store. They may then prepare data or start a service
 * for the tests, or be tests themselves.
 */
function usesStore({ hasOwnServer, store, seen: requests, usesDirect }: RunResult): boolean {
  if (hasOwnServer === true || (store === undefined ? usesDirect === true : store.length > 0))
    return true;
  return requests.some(({ sort: type, text }) => type !== 'read' && !/^delete /i.test(text));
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

function explainWholeCommand(name: string, { run, call }: Steps, callCount: number): string {
  if (call !== undefined)
    return `${name} uses the store before it runs "${formatCall(call)}", but each test would start with an empty store`;
  if (callCount > 0) return `${name} also uses the store after its last supported test runner`;
  return run.code === 0
    ? `${name} is not a supported test runner, and did not start one from PATH`
    : `${name} exited with ${run.code} before it started a supported test runner from PATH`;
}

function formatFailure(run: RunResult): string {
  const lines = run.code === 0 ? [] : getOutputLines(run).slice(-outputLinesMax);
  return lines.length === 0 ? '' : `:${lines.map((line) => `\n  ${line}`).join('')}`;
}

function createUnsearchedError(subject: string): ClusterError {
  return new ClusterError('E_TIMEOUT', `--time ran out before ${subject} was searched`, {
    remedies: ['use a longer --time, or pass each test command to corral try separately'],
  });
}

function mergeResults(
  results: readonly CommandSearch[],
  problems: readonly Error[],
): CommandSearch {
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
