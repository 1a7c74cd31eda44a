// Asks the command's test runner for its tests.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, pluralize } from '@corral/kit';
import { detectRunner } from './detect-runner.js';
import { TestListingError } from '../runners/runner.js';
import type { Runner, RunnerContext, Test } from '../runners/runner.js';
import { selectTest } from '../runs/select-test.js';
import type { RunResult, TestEnvironment } from '../runs/test-environment.js';
import { getOutputLines } from '../runs/test-run.js';
import type { ConnectionMonitor } from './connection-monitor.js';
import type { Deadline } from './deadline.js';
import type { SearchOptions, Suite } from './options.js';

export type TestList = {
  /** The runner's name. Undefined if the whole command counts as one test. */
  readonly runner: string | undefined;
  readonly tests: readonly (Test | undefined)[];
};

export type ListDependencies = {
  readonly environment: TestEnvironment;
  readonly monitor: ConnectionMonitor;
  readonly deadline: Deadline;
  readonly scratchDir: string;
  /**
   * The fallback for a command whose tests cannot run individually: a list in which the whole command is the
   * only test.
   */
  readonly whole: TestList;
};

export const wholeCommand: TestList = { runner: undefined, tests: [undefined] };

/**
 * Returns the tests of the user's command. Throws ClusterError E_USAGE if they cannot be listed and `--test` or
 * `--list` was given.
 */
export async function listTests(
  options: SearchOptions,
  dependencies: ListDependencies,
): Promise<TestList> {
  const { suite, only, say: print } = options;
  const { whole } = dependencies;
  if (suite === undefined || (suite.test !== undefined && suite.test === whole.tests[0]?.id))
    return whole;
  const isListRequired = suite.test !== undefined || suite.runner !== undefined;
  if (!isListRequired && only.length > 0) return whole;
  const runner = suite.runner ?? detectRunner(suite.command, suite);
  try {
    if (runner === undefined)
      throw new TestListingError('the command is not a supported test runner');
    const tests = await queryRunner(runner, suite, options, dependencies);
    if (tests.length === 0) throw new TestListingError(`${runner.name} found no tests`);
    if (suite.test !== undefined)
      return { runner: runner.name, tests: [selectTest(suite.test, tests)] };
    print(`${runner.name}: ${pluralize(tests.length, 'test')} found, running one at a time\n`);
    return { runner: runner.name, tests };
  } catch (error) {
    if (dependencies.deadline.hasPassed) return whole;
    if (!(error instanceof TestListingError)) throw error;
    if (isListRequired)
      throw new ClusterError('E_USAGE', `cannot list the tests: ${error.message}`);
    print(`each run executes the whole command (see --list): ${error.message}\n`);
    return whole;
  }
}

/**
 * Whether tests should share a process (see `TestBatch`). They never do with `--test` or `--only`, because those
 * flags are used to reproduce a result.
 */
function wantsBatches({ protocol, suite, only }: SearchOptions): boolean {
  return protocol.hasSlowRuns === true && suite?.test === undefined && only.length === 0;
}

async function queryRunner(
  runner: Runner,
  { command, cwd, env }: Suite,
  options: SearchOptions,
  { environment, monitor, deadline, scratchDir }: ListDependencies,
): Promise<readonly Test[]> {
  const { protocol, signal, say: print } = options;
  const toExit = (run: RunResult) => ({ code: run.code, lines: getOutputLines(run) });
  const progress = { hasCompiled: false, hasFailed: false };
  const exec: RunnerContext['exec'] = async (invocation) => {
    const run = await monitor.observe({ invocation, limitMs: Infinity, signal: deadline.signal });
    progress.hasFailed ||= run.code !== 0;
    return toExit(run);
  };
  const compile: RunnerContext['compile'] = async (
    invocation,
    { mayWaitForServer = false, isOptional = false } = {},
  ) => {
    if (!progress.hasCompiled) print('compiling (does not count against --time)\n');
    progress.hasCompiled = true;
    const runOptions = { invocation, isSetupStep: true, limitMs: Infinity, signal };
    const run = await deadline.suspendDuring(() =>
      mayWaitForServer ? monitor.observe(runOptions) : environment.run(runOptions),
    );
    // Do not record a failed build if the step may need a server. Such a step may have failed only because it could
    // not reach one.
    if (run.code !== 0 && !mayWaitForServer && !isOptional)
      monitor.recordFailedBuild(getOutputLines(run));
    return toExit(run);
  };
  const list = (): Promise<readonly Test[]> =>
    runner.list(command, {
      cwd,
      env,
      scratch: mkdtempSync(join(scratchDir, 'tests-')),
      isOperatorSuite: protocol.name === 'kubernetes',
      warn: (message) => print(`${message}\n`),
      wantsBatches: wantsBatches(options),
      exec,
      compile,
    });
  try {
    return await list();
  } catch (error) {
    // Listing may have failed because the suite connects to etcd while it loads. Retry with the default port open.
    const mayNeedPort = progress.hasFailed && !monitor.isConnected && !deadline.hasPassed;
    if (mayNeedPort && (await monitor.listenOnDefaultPort())) return list();
    throw error;
  }
}
