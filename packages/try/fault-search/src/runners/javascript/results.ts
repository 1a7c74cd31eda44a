// Derives the result of a test from the events that the runner's plug-in emitted.
import { stripVTControlCharacters } from 'node:util';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import type { FailedEvent, PluginEvent } from './events.js';
import { toDisplayPath } from './paths.js';
import { findInnermostLine, findOrigin } from './stack-traces.js';

/** The absolute path of the test file, and the working directory of the user's command. */
type Paths = { readonly testFile: string; readonly cwd: string };

export function toTestResult(events: readonly PluginEvent[], exit: Exit, paths: Paths): TestResult {
  const has = (type: PluginEvent['type']): boolean => events.some((event) => event.type === type);
  const cleanup = events.findLast((event) => event.type === 'cleanup');
  const details: Omit<TestResult, 'status'> = {
    ...(has('retried') && { isRetried: true }),
    ...(cleanup && { phases: [{ phase: 'clean-up', at: cleanup.at }] }),
  };
  const failure = events.find((event) => event.type === 'failed') ?? detectEarlyExit(events, exit);
  if (failure !== undefined) {
    return { status: 'failed', ...details, failure: toTestFailure(failure, paths) };
  }
  if (has('skipped')) return { status: 'skipped', ...details };
  return { status: has('passed') ? 'passed' : 'not-run', ...details };
}

function detectEarlyExit(events: readonly PluginEvent[], exit: Exit): FailedEvent | undefined {
  const running = events.findLast((event) => event.type === 'running');
  if (running === undefined || events.some((event) => event.type === 'ended')) return undefined;
  const message = `the process exited with ${exit.code} before the test finished`;
  return { type: 'failed', kind: 'crash', message, stacks: [], phase: running.phase };
}

function toTestFailure(event: FailedEvent, { testFile, cwd }: Paths): TestFailure {
  const { kind, message, stacks, checkStack = '', phase, at } = event;
  const line = findInnermostLine([checkStack, ...stacks], testFile);
  // An error without a stack trace, such as a rejection with a string, is assumed to come from the
  // application.
  const defaultOrigin = kind === 'error' ? 'application' : undefined;
  const hasOrigin = kind === 'error' || kind === 'crash';
  const origin = hasOrigin ? (findOrigin(stacks, testFile, cwd) ?? defaultOrigin) : undefined;
  return {
    kind,
    message: stripVTControlCharacters(message)
      .replace(/\n\s+at .*(:\d+|\))$/gm, '')
      .trim(),
    file: toDisplayPath(testFile, cwd),
    ...(line === undefined ? {} : { line }),
    ...(phase === undefined ? {} : { phase }),
    ...(origin === undefined ? {} : { origin }),
    ...(at === undefined ? {} : { at }),
  };
}
