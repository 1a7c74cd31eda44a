// Finds the first failure of a Go test: a failed check, or else a panic.
import type { TestFailure } from '../runner.js';
import {
  findReportedFrame,
  goroutineHeader,
  isInTestFile,
  isProjectFrame,
  toPanic,
} from '../go-panic.js';
import type { Panic } from '../go-panic.js';
import { isApplicationFrame } from './callers.js';
import { classifyCheck, mayHideError } from './checks.js';
import type { LogEntry, Output } from './output.js';
import type { PluginEvent } from './plugin.js';
import { readSourceLine, resolveLocation } from './source.js';
import type { PrintedLocation, SourceRoots } from './source.js';

type Check = { readonly message: string; readonly location?: PrintedLocation | undefined };

const printedLinesMax = 10;
/** Matches a log line from zap, logrus, slog, klog or the standard `log` package. */
const logLine = /"level":"|\blevel=\w|^\W*\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:|^[IWE]\d{4} \d\d:/;
/**
 * Matches the entry functions of gocheck and Ginkgo. These frameworks run all their cases, and only then fail
 * the Go test.
 */
const suiteRunner = /check\S*\.TestingT$|\/ginkgo\S*\.RunSpecs/;

/**
 * Returns the first test failure that Corral's Go plug-in has reported. Returns undefined if Go only marked the
 * test as failed because of a panic, or if the failure just sums up a gocheck or Ginkgo suite.
 */
export function findReportedFailure(
  [first, ...later]: readonly PluginEvent[],
  output: Output,
  roots: SourceRoots,
): TestFailure | undefined {
  const frames = first?.frames.filter(({ name }) => !name.startsWith('testing.')) ?? [];
  if (first === undefined || frames[0]?.name === 'panic') return undefined;
  if (frames.some(({ name }) => suiteRunner.test(name))) return undefined;
  const own = frames.filter(isProjectFrame);
  const check = toCheck(first, output);
  const failure = toFailure(check, roots, first.message === '' ? check.location : own[0]);
  // Set `mayIgnoreErrors` if a later failure reports an error. The first failure may then come from checking a
  // call's result before checking the error that the call returned.
  const hasLaterError = later.some((event) => {
    const { message } = toCheck(event, output);
    return classifyCheck(event.frames.find(isProjectFrame), message, roots).kind === 'error';
  });
  // Check whether the test failed in a callback from the application. Delaying the test there would block the
  // application.
  const callers = own.slice(Math.max(0, own.findIndex(isInTestFile)));
  const isInCallback = callers.some((frame) => isApplicationFrame(frame, roots));
  const isOnTestGoroutine = first.frames.some(({ name }) => name === 'testing.tRunner');
  return {
    ...failure,
    ...(hasLaterError && { mayIgnoreErrors: true }),
    ...(isOnTestGoroutine && { isHoldable: !isInCallback }),
    // A test in a `testing/synctest` bubble cannot be delayed. The plug-in does not hold it inside the bubble,
    // and the bubble's goroutines have ended by the time of the test's cleanup.
    ...(first.isInBubble && { isHoldable: false }),
    at: first.at,
    stack: own.map(({ file, line }) => `${file}:${line}`).join('\n'),
  };
}

/**
 * Finds the failure in the test's output. This is needed for tests that were built without Corral's plug-in, and
 * for frameworks that only fail the Go test at the end of their suite. `failedTest` is undefined if the process
 * ended before Go reported a failed test.
 */
export function findPrintedFailure(
  { entries, printed }: Output,
  failedTest: string | undefined,
  panic: Panic | undefined,
  roots: SourceRoots,
): TestFailure | undefined {
  // Look for a log entry that is certainly a failure. `t.Log` and `t.Error` print the same format, so only
  // testify's format or the source line can tell them apart.
  const failureEntry = entries.find((entry) => {
    const { code = [], index = 0 } = readSourceLine(entry, roots) ?? {};
    return isTestify(entry) || /\bt\.(?:Error|Fatal)f?\(/.test(code[index] ?? '');
  });
  if (failureEntry === undefined && panic !== undefined) return toPanicFailure(panic, roots);
  if (failureEntry === undefined && failedTest === undefined) return undefined;
  const own = entries.filter(({ test }) => test === failedTest);
  const entry = failureEntry ?? own.findLast(isInTestFile) ?? own.at(-1);
  const check = (failureEntry ? undefined : findFrameworkCheck(printed)) ??
    (entry && { message: formatEntry(entry), location: entry }) ?? { message: joinLast(printed) };
  return toFailure(check, roots);
}

export function toPanicFailure(panic: Panic, roots: SourceRoots): TestFailure {
  return {
    ...(panic.isTimeout ? { kind: 'timeout' } : { kind: 'crash', origin: panic.origin }),
    message: panic.message,
    ...resolveLocation(findReportedFrame(panic), roots),
  };
}

/**
 * Returns the last lines of output, which may explain why the process exited. Log lines are
 * dropped, except for a final one that may come from `log.Fatal`.
 */
export function findExitReason(printed: readonly string[], linesMax: number): string[] {
  const mayBeFatal = (line: string, i: number): boolean =>
    i === printed.length - 1 && !/\b(?:debug|info|warn|warning)\b/i.test(line);
  return printed.filter((line, i) => !logLine.test(line) || mayBeFatal(line, i)).slice(-linesMax);
}

function toCheck({ message, location, frames }: PluginEvent, output: Output): Check {
  if (message !== '') {
    const lines = message.replace(/^\n|\n$/g, '').split('\n');
    const isFromGo = location.file.endsWith('/testing/testing.go') || !frames.some(isProjectFrame);
    return { message: formatEntry({ lines }), location: isFromGo ? undefined : location };
  }
  const { beforeFailure = [], printed } = output;
  if ('lines' in beforeFailure)
    return { message: formatEntry(beforeFailure), location: beforeFailure };
  return (
    findConveyCheck(printed) ?? {
      message: joinLast(beforeFailure),
      location: frames.find(isInTestFile),
    }
  );
}

/**
 * Converts a failed check to a `TestFailure`. `statement` is the location of the check itself, which differs
 * from the printed `location` if the check is in a helper.
 */
function toFailure(
  { message, location }: Check,
  roots: SourceRoots,
  statement = location,
): TestFailure {
  // Report this message as a panic. testify's suites recover from a panic, and print it with its stack trace as
  // an ordinary failure.
  if (message.startsWith('test panicked')) {
    const lines = message.split('\n');
    return toPanicFailure(toPanic(takeUntil(lines, goroutineHeader).join('\n'), lines), roots);
  }
  return {
    ...classifyCheck(statement, message, roots),
    message: message || 'the test failed without a message',
    ...resolveLocation(location, roots),
    ...(statement && mayHideError(statement, roots) && { mayIgnoreErrors: true }),
  };
}

/**
 * Returns the last output lines that are neither log lines nor stack frames. A Go `Example` prints its result
 * there.
 */
function joinLast(printed: readonly string[]): string {
  const lines = printed.filter((line) => !logLine.test(line) && !/^\s+\/\S+\.go:\d+$/.test(line));
  return lines.slice(-printedLinesMax).join('\n');
}

const isTestify = ({ lines }: Pick<LogEntry, 'lines'>): boolean =>
  /^\s*Error Trace:/.test(lines[0] ?? '');

function formatEntry({ lines }: Pick<LogEntry, 'lines'>): string {
  if (!isTestify({ lines })) return lines.join('\n');
  return lines
    .slice(lines.findIndex((line) => /^\tError: /.test(line)))
    .filter((line) => !/^\tTest: /.test(line))
    .map((line) => line.replace(/^\t(?:\w+:)? *\t/, '').trimEnd())
    .filter((line) => line !== '')
    .join('\n');
}

function findFrameworkCheck(printed: readonly string[]): Check | undefined {
  return findGinkgoCheck(printed) ?? findGocheckCheck(printed) ?? findConveyCheck(printed);
}

function findGinkgoCheck(printed: readonly string[]): Check | undefined {
  const end = printed.findIndex((line) => /^\s*In \[.+\] at: /.test(line));
  const [, file, line] = /at: (.+\.go):(\d+)/.exec(printed[end] ?? '') ?? [];
  const start = printed.findLastIndex((text, i) => i < end && /^\s*\[[A-Z]+\] /.test(text));
  if (file === undefined || start === -1) return undefined;
  const message = joinTrimmed(printed.slice(start, end)).replace(/^\[FAILED\] /, '');
  return { message, location: { file, line: Number(line) } };
}

/**
 * Parses a gocheck failure, which consists of the location, the statement, and lines that start
 * with `...` and show the values.
 */
function findGocheckCheck(printed: readonly string[]): Check | undefined {
  const locationLine = /^(\S+\.go):(\d+):$/;
  const start = printed.findIndex((line) => line.startsWith('... '));
  const heading = printed.findLast((text, i) => i < start && locationLine.test(text));
  const [, file, line] = locationLine.exec(heading ?? '') ?? [];
  if (file === undefined) return undefined;
  const message = takeUntil(printed.slice(start), /^(?!\.\.\. )/).join('\n');
  return { message, location: { file, line: Number(line) } };
}

/**
 * Parses a GoConvey failure, which has the file, the line number and the message on separate lines.
 */
function findConveyCheck(printed: readonly string[]): Check | undefined {
  const start = printed.findIndex((text) => /^ {2}Line \d+:/.test(text));
  const file = /^ {2}\* (.+\.go) *$/.exec(printed[start - 1] ?? '')?.[1];
  if (file === undefined) return undefined;
  const line = Number(/\d+/.exec(printed[start] ?? '')?.[0]);
  const lines = takeUntil(printed.slice(start + 1), /^\S|^ {2}(?:\* |goroutine \d)/);
  return { message: joinTrimmed(lines), location: { file, line } };
}

function takeUntil(lines: readonly string[], pattern: RegExp): readonly string[] {
  const end = lines.findIndex((line) => pattern.test(line));
  return end === -1 ? lines : lines.slice(0, end);
}

const joinTrimmed = (lines: readonly string[]): string =>
  lines.map((line) => line.trim()).join('\n');
