// What became of one run of Surefire, from its reports or, where its JVM died, from Maven's output.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { toSourceLocation } from '../toolchain.js';
import type { SourceLocation } from '../toolchain.js';
import type { Classes } from './class-file.js';
import type { Case, Problem } from './report.js';

export type Source = {
  readonly className: string;
  readonly classes: Classes;
  readonly testSourceDirectory: string;
  readonly cwd: string;
};

type Frame = {
  readonly className: string;
  readonly method: string;
  readonly file: string;
  readonly line: number;
};

const frame = /^\s+at (?:\S*\/)?(\S+)\.([^.(]+)\(([^:)]+):(\d+)\)/;
const frameworkClass =
  /^(?:javax?|jdk|sun|kotlin|junit|org\.(?:junit|opentest4j|testng|assertj|hamcrest|awaitility|apache\.maven))\./;
const noMessage = /^\s+(?:at \S.*\(.*\)|\.\.\. \d+ (?:more|trimmed))|^\s*$/;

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
  const phase = phaseIn(lines, source);
  const origin = isAssertion || isTimeout ? undefined : findOrigin(lines, source);
  return {
    kind: isTimeout ? 'timeout' : kind,
    message,
    ...(origin && { origin }),
    ...placeIn(lines, source),
    ...(phase && { phase }),
  };
}

/** Judges by the root cause, because `Future.get()` in the test wraps the application's exception. */
function findOrigin(lines: readonly string[], { classes }: Source): TestFailure['origin'] {
  const rootCause = lines.findLastIndex((line) => line.startsWith('Caused by: '));
  const className = [...lines.slice(Math.max(0, rootCause)), ...lines]
    .map((line) => frame.exec(line)?.[1])
    .find((name) => name !== undefined && !frameworkClass.test(name));
  if (className === undefined) return undefined;
  return classes.has(className) ? 'test' : 'application';
}

/** By the method that JUnit called. The frames of JUnit itself do not tell: newer versions remove them. */
function phaseIn(lines: readonly string[], source: Source): TestFailure['phase'] {
  const end = lines.findIndex((line) => /^\s*(?:Caused by|Suppressed): /.test(line));
  const called = framesIn(lines.slice(0, end === -1 ? undefined : end), source).at(-1);
  const annotations = (source.classes.get(called?.className ?? '')?.methods ?? [])
    .filter(({ name }) => name === called?.method)
    .flatMap((method) => method.annotations);
  if (annotations.some((name) => /\.Before(?:Each|All|Class)?$/.test(name))) return 'set-up';
  return annotations.some((name) => /\.After(?:Each|All|Class)?$/.test(name))
    ? 'clean-up'
    : undefined;
}

/** The innermost frame in the test's own file, or else in another class of the tests, such as its parent. */
function placeIn(lines: readonly string[], source: Source): SourceLocation {
  const frames = framesIn(lines, source);
  const outermost = (name: string): string => name.replace(/\$.*/, '');
  const found =
    frames.find(({ className }) => outermost(className) === outermost(source.className)) ??
    frames[0];
  if (found === undefined) return {};
  const inPackage = join(...found.className.split('.').slice(0, -1), found.file);
  const file = join(source.testSourceDirectory, inPackage);
  return toSourceLocation(existsSync(file) ? file : inPackage, found.line, source.cwd);
}

/** Those in the classes of the tests. */
function framesIn(lines: readonly string[], { classes }: Source): Frame[] {
  return lines.flatMap((text) => {
    const [, className = '', method = '', file = '', line] = frame.exec(text) ?? [];
    return classes.has(className) ? [{ className, method, file, line: Number(line) }] : [];
  });
}
