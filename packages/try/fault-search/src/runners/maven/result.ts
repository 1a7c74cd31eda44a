// Derives the result of a Surefire run from its reports, or from Maven's output if the JVM died.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { toSourceLocation } from '../toolchain.js';
import type { SourceLocation } from '../toolchain.js';
import type { Classes } from './class-file.js';
import type { TestCase, Problem } from './report.js';

type TestSource = {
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

const framePattern = /^\s+at (?:\S*\/)?(\S+)\.([^.(]+)\(([^:)]+):(\d+)\)/;
const frameworkClass =
  /^(?:javax?|jdk|sun|kotlin|junit|org\.(?:junit|opentest4j|testng|assertj|hamcrest|awaitility|apache\.maven))\./;
const stackOrBlankLine = /^\s+(?:at \S.*\(.*\)|\.\.\. \d+ (?:more|trimmed))|^\s*$/;

export function toMavenResult(
  cases: readonly TestCase[],
  exit: Exit,
  source: TestSource,
): TestResult {
  const retried = cases.some(({ isRetried }) => isRetried) ? { isRetried: true } : {};
  const problem = cases.find((testCase) => testCase.problem !== undefined)?.problem;
  const failure = problem === undefined ? findForkFailure(exit) : toFailure(problem, source);
  if (failure !== undefined) return { status: 'failed', failure, ...retried };
  if (cases.length === 0) return { status: 'not-run' };
  return cases.every(({ isSkipped }) => isSkipped)
    ? { status: 'skipped' }
    : { status: 'passed', ...retried };
}

function findForkFailure({ lines }: Exit): TestFailure | undefined {
  const find = (pattern: RegExp): string | undefined => pattern.exec(lines.join('\n'))?.[0];
  // If no test class started, the JVM failed to start. That is not a failure of the test.
  if (find(/^(?:\[INFO\] )?Running \S+/m) === undefined) return undefined;
  const timeout = find(/There was a timeout (?:or other error )?in the fork/);
  if (timeout !== undefined) return { kind: 'timeout', message: timeout };
  const crash = find(/The forked VM terminated without properly saying goodbye/);
  if (crash === undefined) return undefined;
  return {
    kind: 'crash',
    message: [crash, find(/Process Exit Code: \d+/) ?? []].flat().join('\n'),
  };
}

function toFailure({ isAssertion, type, trace }: Problem, source: TestSource): TestFailure {
  // Also split before each frame, because Surefire 2 drops the line breaks of a trace that contains `]]>`.
  const lines = trace.split(/\r?\n|(?=\tat )/);
  const message = lines.filter((line) => !stackOrBlankLine.test(line)).join('\n');
  const isTimeout =
    type === 'org.junit.runners.model.TestTimedOutException' ||
    /^java\.util\.concurrent\.TimeoutException: \S+\(.*\) timed out after \d/.test(message);
  const kind = isAssertion ? 'assertion' : 'error';
  const phase = findPhase(lines, source);
  const origin = isAssertion || isTimeout ? undefined : findOrigin(lines, source);
  return {
    kind: isTimeout ? 'timeout' : kind,
    message,
    ...(origin && { origin }),
    ...findLocation(lines, source),
    ...(phase && { phase }),
  };
}

/**
 * Returns whether the test or the application threw the exception. This looks at the root cause, because
 * `Future.get()` in a test wraps the application's exception.
 */
function findOrigin(lines: readonly string[], { classes }: TestSource): TestFailure['origin'] {
  const rootCause = lines.findLastIndex((line) => line.startsWith('Caused by: '));
  const className = [...lines.slice(Math.max(0, rootCause)), ...lines]
    .map((line) => framePattern.exec(line)?.[1])
    .find((name) => name !== undefined && !frameworkClass.test(name));
  if (className === undefined) return undefined;
  return classes.has(className) ? 'test' : 'application';
}

/**
 * Returns whether the failure happened in setup or cleanup, based on the annotations of the method that JUnit
 * called. JUnit's own frames cannot be used, because newer versions remove them.
 */
function findPhase(lines: readonly string[], source: TestSource): TestFailure['phase'] {
  const end = lines.findIndex((line) => /^\s*(?:Caused by|Suppressed): /.test(line));
  const outermostFrame = parseTestFrames(lines.slice(0, end === -1 ? undefined : end), source).at(
    -1,
  );
  const annotations = (source.classes.get(outermostFrame?.className ?? '')?.methods ?? [])
    .filter(({ name }) => name === outermostFrame?.method)
    .flatMap((method) => method.annotations);
  if (annotations.some((name) => /\.Before(?:Each|All|Class)?$/.test(name))) return 'set-up';
  return annotations.some((name) => /\.After(?:Each|All|Class)?$/.test(name))
    ? 'clean-up'
    : undefined;
}

/** Returns the innermost frame in the test's file, or else in another test class, such as its superclass. */
function findLocation(lines: readonly string[], source: TestSource): SourceLocation {
  const frames = parseTestFrames(lines, source);
  const toOutermostClass = (name: string): string => name.replace(/\$.*/, '');
  const frame =
    frames.find(
      ({ className }) => toOutermostClass(className) === toOutermostClass(source.className),
    ) ?? frames[0];
  if (frame === undefined) return {};
  const inPackage = join(...frame.className.split('.').slice(0, -1), frame.file);
  const file = join(source.testSourceDirectory, inPackage);
  return toSourceLocation(existsSync(file) ? file : inPackage, frame.line, source.cwd);
}

/** Parses a stack trace, and returns only the frames in test classes. */
function parseTestFrames(lines: readonly string[], { classes }: TestSource): Frame[] {
  return lines.flatMap((text) => {
    const [, className = '', method = '', file = '', line] = framePattern.exec(text) ?? [];
    return classes.has(className) ? [{ className, method, file, line: Number(line) }] : [];
  });
}
