// What became of a test, from the events of its run.
import { pathToFileURL } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import type { Event, Failed } from './events.js';
import { shownPath } from './paths.js';

/** `file` is the test's own, and `cwd` the user's directory. */
export type Place = { readonly file: string; readonly cwd: string };

export function resultOf(events: readonly Event[], exit: Exit, place: Place): TestResult {
  const has = (type: Event['type']): boolean => events.some((event) => event.type === type);
  const retried = has('retried') ? { isRetried: true } : {};
  const failed = events.find((event) => event.type === 'failed') ?? death(events, exit);
  if (failed !== undefined) {
    return { status: 'failed', ...retried, failure: failureOf(failed, place) };
  }
  if (has('skipped')) return { status: 'skipped' };
  return { status: has('passed') ? 'passed' : 'not-run', ...retried };
}

function death(events: readonly Event[], exit: Exit): Failed | undefined {
  const last = events.findLast((event) => event.type === 'running');
  if (last === undefined || events.some((event) => event.type === 'ended')) return undefined;
  const message = `the process exited with ${exit.code} before the test finished`;
  return { type: 'failed', kind: 'crash', message, stack: '', phase: last.phase };
}

function failureOf({ kind, message, stack, phase }: Failed, { file, cwd }: Place): TestFailure {
  const line = lineIn(stack, file);
  return {
    kind,
    message: stripVTControlCharacters(message)
      .replace(/\n\s+at .*(:\d+|\))$/gm, '')
      .trim(),
    file: shownPath(file, cwd),
    ...(line === undefined ? {} : { line }),
    ...(phase === undefined ? {} : { phase }),
  };
}

/** The innermost frame in the file. Some runners cut the directory off the frames. */
function lineIn(stack: string, file: string): number | undefined {
  const url = pathToFileURL(file).href;
  const frames = stack.matchAll(/^\s+at (?:async )?(?:.*? \()?(.+?)(?:\?[^/:]*)?:(\d+):\d+\)?$/gm);
  for (const [, path = '', line] of frames) {
    const isOwn = path === file || path === url || path === `file://${file}`;
    if (isOwn || file.endsWith(`/${path.replace(/^file:\/+/, '')}`)) return Number(line);
  }
  return undefined;
}
