// Implements `corral try`, which reruns a project's tests with one fault at a time, to find the
// faults that the project does not survive.
import { resolve } from 'node:path';
import { chooseTempDir } from '@corral/cluster';
import { exitCodes, withUserPath } from '@corral/kit';
import type { RunProcesses } from '@corral/kit';
import { runSearch, templateRunner } from '@corral/fault-search';
import { ForeignServerGuard, loadProtocol, requireProgram } from '@corral/test-environment';
import type { TestEnvironment } from '@corral/test-environment';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { createHarnessContext } from '../../options/harness-context.js';
import { errorExitCode } from '../../render/error.js';
import { reportFindings } from './report.js';
import { readTryOptions } from './options.js';
import type { TryFlags } from './options.js';

/** Returns the exit code, which is 9 if there is a finding that has not been accepted. */
export async function runTry(
  command: readonly string[],
  flags: TryFlags,
  context: Context,
): Promise<number> {
  const tryOptions = readTryOptions(flags, context);
  requireProgram(command, context);
  const { kill } = flags;
  const tempDir = chooseTempDir(context.home);
  const setupSteps: RunProcesses[] = [];
  const onSetupStep = (processes: RunProcesses): void => void setupSteps.push(processes);
  const commandProtocol = await loadProtocol(flags);
  const harnessContext = createHarnessContext(flags, context);
  const foreignServers = await commandProtocol.listForeignServers(harnessContext);
  const isQuiet = flags.quiet === true;
  const guard = new ForeignServerGuard(foreignServers, {
    command,
    mayRepeat: true,
    isQuiet,
    context: harnessContext,
  });
  const options = {
    kill,
    command,
    context: harnessContext,
    guard,
    onSetupStep,
    only: tryOptions.only,
  };
  const setup = await commandProtocol.prepareSearch(flags, options);
  const { protocol, openTestEnvironment, jobsMax = Infinity } = setup;
  const jobs = Math.min(tryOptions.jobs, jobsMax);
  const testEnvironments: TestEnvironment[] = [];
  const open = async (): Promise<TestEnvironment> => {
    const testEnvironment = await openTestEnvironment();
    testEnvironments.push(testEnvironment);
    return testEnvironment;
  };
  const log = (text: string): void => {
    if (!isQuiet) printErr(context, text);
  };
  try {
    const { signal } = context;
    const suite = {
      command,
      cwd: context.folder,
      env: withUserPath(context.environment),
      runner: flags.list === undefined ? undefined : templateRunner(flags.list),
      test: flags.test,
    };
    const result = await runSearch({
      ...tryOptions,
      suite,
      tempDir,
      displacedDir: resolve(context.home, 'displaced'),
      jobs,
      protocol,
      open,
      kill,
      signal,
      say: log,
      warn: (text) => printErr(context, text),
    }).finally(() => guard.close());
    // Add the guard's error explicitly. It may be missing from `result.problems`, because the search ignores
    // the error of a run that ends after the deadline.
    const problems = [...new Set([guard.error ?? [], result.problems].flat())];
    const findings = { ...result, problems };
    const verdict = await reportFindings(findings, tryOptions, { command, flags, context });
    if (verdict === 'broken') return 9;
    if (context.signal.aborted) return 130;
    const [problem] = findings.problems;
    // With structured output, return the exit code instead of throwing. The printed document already
    // includes the problem, and throwing would print a second document.
    if (problem !== undefined && tryOptions.format !== 'table') return errorExitCode(problem);
    if (problem !== undefined) throw problem;
    return verdict === 'untested' ? exitCodes.E_TIMEOUT : 0;
  } finally {
    await Promise.all(setupSteps.map((processes) => processes.stop()));
    await Promise.all(testEnvironments.map((testEnvironment) => testEnvironment.close()));
  }
}
