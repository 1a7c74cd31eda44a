// What became of one run of Surefire, from its reports or, where its JVM died, from Maven's output.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { placeAt } from '../toolchain.js';
import type { Place } from '../toolchain.js';
import type { Case, Problem } from './report.js';

export type Source = {
  readonly className: string;
  readonly testClassesDirectory: string;
  readonly testSourceDirectory: string;
  readonly cwd: string;
};

const frame = /^\s+at (?:\S*\/)?(\S+)\.[^.(]+\(([^:)]+):(\d+)\)/;
const noMessage = /^\s+(?:at \S.*\(.*\)|\.\.\. \d+ (?:more|trimmed))|^\s*$/;
const setUp = /RunBefores\.invokeMethod|interceptBefore(?:Each|All)Method/;
const cleanUp = /RunAfters\.invokeMethod|interceptAfter(?:Each|All)Method/;

export function resultOf(cases: readonly Case[], exit: Exit, source: Source): TestResult {
  const retried = cases.some(({ isRetried }) => isRetried) ? { isRetried: true } : {};
  const problem = cases.find((one) => one.problem !== undefined)?.problem;
  const failure = problem === undefined ? deathIn(exit) : failureOf(problem, source);
  if (failure !== undefined) return { status: 'failed', failure, ...retried };
  if (cases.length === 0) return { status: 'not-run' };
  return cases.every(({ isSkipped }) => isSkipped)
    ? { status: 'skipped' }
    : { status: 'passed', ...retried };
}

function deathIn({ lines }: Exit): TestFailure | undefined {
  const find = (pattern: RegExp): string | undefined => pattern.exec(lines.join('\n'))?.[0];
  // A JVM that could not start has run no test.
  if (find(/^(?:\[INFO\] )?Running \S+/m) === undefined) return undefined;
  const timeout = find(/There was a timeout (?:or other error )?in the fork/);
  if (timeout !== undefined) return { kind: 'timeout', message: timeout };
  const death = find(/The forked VM terminated without properly saying goodbye/);
  if (death === undefined) return undefined;
  return {
    kind: 'crash',
    message: [death, find(/Process Exit Code: \d+/) ?? []].flat().join('\n'),
  };
}

function failureOf({ isAssertion, type, trace }: Problem, source: Source): TestFailure {
  // Surefire 2 loses the line breaks of a trace that has `]]>`.
  const lines = trace.split(/\r?\n|(?=\tat )/);
  const message = lines.filter((line) => !noMessage.test(line)).join('\n');
  const isTimeout =
    type === 'org.junit.runners.model.TestTimedOutException' ||
    /^java\.util\.concurrent\.TimeoutException: \S+\(.*\) timed out after \d/.test(message);
  const kind = isAssertion ? 'assertion' : 'error';
  // A failure of the clean-up may follow that of the test, as a suppressed exception.
  const [own = ''] = trace.split(/^\s+Suppressed: /m);
  const phase = (setUp.test(own) && 'set-up') || (cleanUp.test(own) && 'clean-up');
  return {
    kind: isTimeout ? 'timeout' : kind,
    message,
    ...placeIn(lines, source),
    ...(phase && { phase }),
  };
}

/** The innermost frame in the test's own file, or else in another class of the tests, such as its parent. */
function placeIn(lines: readonly string[], source: Source): Place {
  const frames = lines.flatMap((text) => {
    const [, className, file = '', line] = frame.exec(text) ?? [];
    return className === undefined
      ? []
      : [{ path: className.replaceAll('.', '/'), file, line: Number(line) }];
  });
  const outermost = (name: string): string => name.replaceAll('.', '/').replace(/\$.*/, '');
  const found =
    frames.find(({ path }) => outermost(path) === outermost(source.className)) ??
    frames.find(({ path }) => existsSync(join(source.testClassesDirectory, `${path}.class`)));
  if (found === undefined) return {};
  const inPackage = join(found.path, '..', found.file);
  const file = join(source.testSourceDirectory, inPackage);
  return placeAt(existsSync(file) ? file : inPackage, found.line, source.cwd);
}
