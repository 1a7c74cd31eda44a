// Turns the events of a Python plug-in into the result of a test.
import { sep } from 'node:path';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import type { PluginEvent } from './session.js';

/** The exit codes after SIGTERM and SIGKILL, with which the search ends a test that hangs. */
const killedExitCodes = new Set([143, 137]);

export function toTestResult(events: readonly PluginEvent[], exit: Exit, cwd: string): TestResult {
  const starts = events.filter((entry) => entry.event === 'start');
  const lastStart = starts.at(-1);
  if (lastStart === undefined) return { status: 'not-run' };
  const lastAttempt = events.slice(events.indexOf(lastStart));
  const phases = listPhases(lastStart.at, lastAttempt);
  const details = { ...(starts.length > 1 && { isRetried: true }), ...(phases && { phases }) };

  const end = lastAttempt.find((entry) => entry.event === 'end');
  if (end !== undefined && end.status !== 'failed') return { status: end.status, ...details };
  let failure = events.find((entry) => entry.event === 'failure')?.failure;
  if (failure === undefined && end === undefined) {
    if (exit.code === 0) return { status: 'not-run' };
    failure = describeEarlyExit(events, exit);
  }
  return { status: 'failed', ...details, ...(failure && { failure: relativize(failure, cwd) }) };
}

/**
 * Returns the start times of the test's phases. Returns undefined if the plug-in was unable to delay the test's
 * cleanup (see `Hold`). The search relies on this: if a result has phases, it assumes that the cleanup can be
 * delayed.
 */
function listPhases(startedAt: number, attempt: readonly PluginEvent[]): TestResult['phases'] {
  const changes = attempt.filter((entry) => entry.event === 'phase');
  const cleanUp = changes.find(({ isAfterHold }) => isAfterHold);
  if (cleanUp === undefined) return undefined;
  const body = changes.find(({ phase }) => phase === 'body');
  return [
    { phase: 'set-up', at: startedAt },
    ...(body === undefined ? [] : [{ phase: 'body' as const, at: body.at }]),
    { phase: 'clean-up', at: cleanUp.at },
  ];
}

/** Explains why the process ended in the middle of the test. */
function describeEarlyExit(events: readonly PluginEvent[], { code, lines }: Exit): TestFailure {
  const change = events.findLast((entry) => entry.event === 'start' || entry.event === 'phase');
  const phase = change?.event === 'phase' ? change.phase : 'set-up';
  const phaseField: Pick<TestFailure, 'phase'> =
    phase === 'body' || phase === 'unknown' ? {} : { phase };
  // Detect a timeout from the output. In its `thread` mode, pytest-timeout prints this line and exits.
  if (lines.some((line) => /\++ Timeout \++$/.test(line))) {
    return { kind: 'timeout', message: 'Timeout from pytest-timeout', ...phaseField };
  }
  const threadError = events.find((entry) => entry.event === 'thread-error');
  if (threadError !== undefined && killedExitCodes.has(code)) {
    return { ...threadError.failure, ...phaseField };
  }
  const fatalError = lines.map((line) => /Fatal Python error: .*/.exec(line)?.[0]).find(Boolean);
  const message = fatalError ?? `Python exited with ${code} during the test`;
  return { kind: 'crash', message, ...phaseField };
}

function relativize(failure: TestFailure, cwd: string): TestFailure {
  const prefix = cwd.endsWith(sep) ? cwd : `${cwd}${sep}`;
  if (failure.file?.startsWith(prefix) !== true) return failure;
  return { ...failure, file: failure.file.slice(prefix.length) };
}
