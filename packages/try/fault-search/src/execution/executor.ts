// Executes one run in a test environment.
import { systemClock } from '@corral/kit';
import type { ProtocolName } from '@corral/fault-proxy';
import type { Exit, PreparedRun, TestResult } from '../runners/runner.js';
import type { RunResult, TestEnvironment } from '../runs/test-environment.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { RunSpec } from '../state/run-log.js';

/** How long a process may live on after its runner has finished. A failed test often leaks a thread. */
const exitGraceMs = 500;
const pollIntervalMs = 100;
/** A process that a signal has killed gets this exit code plus the signal's number. */
const signalExitCodeBase = 128;

export type ExecutionContext = { readonly protocol: ProtocolName; readonly signal: AbortSignal };

/**
 * Runs the test that `spec` describes, and returns the recorded run. Returns undefined if `execution.signal` was
 * aborted, because a run that was cut short proves nothing.
 */
export async function executeRun(
  environment: TestEnvironment,
  spec: RunSpec,
  execution: ExecutionContext,
): Promise<TestRun | undefined> {
  const { signal } = execution;
  const { test, fault, pause, hold } = spec;
  const context = spec.planned?.context;
  const prepared = test?.start();
  using lingering = watchForLingering(prepared);
  const rawRun = await environment.run({
    invocation: prepared?.invocation,
    testId: test?.id,
    inspector: prepared?.inspector,
    findCaller: prepared?.findCaller,
    failure: fault,
    vocabulary: context?.vocabulary,
    spares: context?.isTestRequest,
    pause,
    hold,
    needsNewServer: spec.needsNewServer,
    limitMs: spec.timeoutMs,
    signal: AbortSignal.any([signal, lingering.signal]),
  });
  if (signal.aborted) return undefined;
  if (rawRun.isToRepeat === true) return await executeRun(environment, spec, execution);
  // If Corral had to kill a process that outlived its tests, ignore its exit code and use the test runner's
  // result.
  const wasLingering = lingering.signal.aborted && rawRun.code > signalExitCodeBase;
  const run = toTestRun(rawRun, spec, execution, (exit) => prepared?.read(exit));
  if (!wasLingering) return run;
  return { ...run, code: normalizeExitCode({ code: 0, isHung: false }, run.result), isHung: false };
}

/** Builds a `TestRun` from the test environment's recording and the result that the test runner has reported. */
export function toTestRun(
  rawRun: RunResult,
  { test, pause, hold, planned }: RunSpec,
  { protocol }: ExecutionContext,
  readResult: (exit: Exit) => TestResult | undefined,
): TestRun {
  const reported = readResult({ code: rawRun.code, lines: getOutputLines(rawRun) });
  // If Corral killed a hung run, the runner may report the signal as a crash. Discard that false failure.
  const wasKilled = rawRun.isHung && reported?.failure?.kind === 'crash';
  const result = wasKilled ? { status: reported.status } : reported;
  return {
    ...rawRun,
    code: normalizeExitCode(rawRun, result),
    protocol,
    test: test?.id,
    result,
    pause,
    isHeld: hold !== undefined,
    baseline: planned?.context.baseline,
  };
}

/**
 * Returns a signal that is aborted if the process is still alive `exitGraceMs` after its test runner has
 * finished.
 */
function watchForLingering(
  prepared: PreparedRun | undefined,
): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  let finishedAt: number | undefined;
  const timer = systemClock.every(pollIntervalMs, () => {
    finishedAt ??= prepared?.hasFinished?.() === true ? systemClock.now() : undefined;
    if (finishedAt !== undefined && systemClock.now() - finishedAt >= exitGraceMs)
      controller.abort();
  });
  return { signal: controller.signal, [Symbol.dispose]: () => timer.cancel() };
}

/**
 * Returns an exit code that agrees with the test's result. Some runners are configured to exit with 0 after a
 * failed test, and some exit with an error if all tests are skipped.
 */
function normalizeExitCode(
  { code, isHung }: Pick<RunResult, 'code' | 'isHung'>,
  result: TestResult | undefined,
): number {
  if (result?.status === 'skipped' && !isHung) return 0;
  return code === 0 && result?.status === 'failed' ? 1 : code;
}
