// Turns what a Python runner reported into ids and results.
import { sep } from 'node:path';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import type { Event, Listed } from './session.js';

/** Parameters may contain the project's path, and a suite may have several tests of one name. */
export function withStableIds(tests: readonly Listed[], cwd: string): readonly Listed[] {
  const taken = new Set<string>();
  return tests.map((test) => {
    const name = cwd === sep ? test.id : test.id.replace(pathPattern(cwd), '.');
    let id = name;
    for (let number = 2; taken.has(id); number++) id = `${name} #${number}`;
    taken.add(id);
    return { ...test, id };
  });
}

/** Only as the start of a path: `/app` is not in `tests/app/test_a.py` or `/apple`. */
function pathPattern(path: string): RegExp {
  return new RegExp(`(?<![\\w./])${path.replace(/[^\w/]/g, '\\$&')}(?!\\w)`, 'g');
}

export function resultOf(events: readonly Event[], exit: Exit, cwd: string): TestResult {
  const attempts = events.filter(({ event }) => event === 'start').length;
  if (attempts === 0) return { status: 'not-run' };
  const retried = attempts > 1 ? { isRetried: true } : {};
  const last = events.slice(events.findLastIndex(({ event }) => event === 'start'));
  const end = last.find((one) => one.event === 'end');
  if (end !== undefined && end.status !== 'failed') return { status: end.status, ...retried };
  const first = events.find((one) => one.event === 'failure');
  if (first !== undefined) {
    return { status: 'failed', ...retried, failure: withRelativeFile(first.failure, cwd) };
  }
  if (end !== undefined) return { status: 'failed', ...retried };
  if (exit.code === 0) return { status: 'not-run' };
  return { status: 'failed', ...retried, failure: suddenEnd(last, exit) };
}

function withRelativeFile(failure: TestFailure, cwd: string): TestFailure {
  const prefix = cwd.endsWith(sep) ? cwd : `${cwd}${sep}`;
  if (failure.file?.startsWith(prefix) !== true) return failure;
  return { ...failure, file: failure.file.slice(prefix.length) };
}

/** The process ended in the middle of the test. */
function suddenEnd(events: readonly Event[], { code, lines }: Exit): TestFailure {
  const phase = events.findLast((one) => one.event === 'phase')?.phase ?? 'set-up';
  const where: Pick<TestFailure, 'phase'> = phase === 'body' ? {} : { phase };
  // The thread method of pytest-timeout prints this line and exits.
  if (lines.some((line) => /\++ Timeout \++$/.test(line))) {
    return { kind: 'timeout', message: 'Timeout from pytest-timeout', ...where };
  }
  const fatal = lines.map((line) => /Fatal Python error: .*/.exec(line)?.[0]).find(Boolean);
  const message = fatal ?? `Python exited with ${code} during the test`;
  return { kind: 'crash', message, ...where };
}
