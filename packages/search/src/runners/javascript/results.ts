// Derives the result of a test from the events of its run.
import { pathToFileURL } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import type { FailedEvent, PluginEvent } from './events.js';
import { toDisplayPath } from './paths.js';

/** `cwd` is the directory of the user's command. */
type Paths = { readonly testFile: string; readonly cwd: string };

export function toTestResult(events: readonly PluginEvent[], exit: Exit, paths: Paths): TestResult {
  const has = (type: PluginEvent['type']): boolean => events.some((event) => event.type === type);
  const details = has('retried') ? { isRetried: true } : {};
  const failure = events.find((event) => event.type === 'failed') ?? detectEarlyExit(events, exit);
  if (failure !== undefined) {
    return { status: 'failed', ...details, failure: toTestFailure(failure, paths) };
  }
  if (has('skipped')) return { status: 'skipped' };
  return { status: has('passed') ? 'passed' : 'not-run', ...details };
}

function detectEarlyExit(events: readonly PluginEvent[], exit: Exit): FailedEvent | undefined {
  const running = events.findLast((event) => event.type === 'running');
  if (running === undefined || events.some((event) => event.type === 'ended')) return undefined;
  const message = `the process exited with ${exit.code} before the test finished`;
  return { type: 'failed', kind: 'crash', message, stack: '', phase: running.phase };
}

function toTestFailure(event: FailedEvent, { testFile, cwd }: Paths): TestFailure {
  const { kind, message, stack, phase } = event;
  const line = findInnermostLine(stack, testFile);
  return {
    kind,
    message: stripVTControlCharacters(message)
      .replace(/\n\s+at .*(:\d+|\))$/gm, '')
      .trim(),
    file: toDisplayPath(testFile, cwd),
    ...(line === undefined ? {} : { line }),
    ...(phase === undefined ? {} : { phase }),
  };
}

/** Some runners remove the directory from the paths in a stack. */
function findInnermostLine(stack: string, file: string): number | undefined {
  const url = pathToFileURL(file).href;
  const frames = stack.matchAll(/^\s+at (?:async )?(?:.*? \()?(.+?)(?:\?[^/:]*)?:(\d+):\d+\)?$/gm);
  for (const [, path = '', line] of frames) {
    const isFullPath = path === file || path === url || path === `file://${file}`;
    if (isFullPath || file.endsWith(`/${path.replace(/^file:\/+/, '')}`)) return Number(line);
  }
  return undefined;
}
