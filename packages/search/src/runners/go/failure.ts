// Finds the first failure of a Go test: a failed check, or else a panic.
import type { TestFailure } from '../runner.js';
import { classifyCheck, findRole, mayHideError } from './checks.js';
import type { Role } from './checks.js';
import { mayIgnoreErrors } from './ignored-errors.js';
import type { LogEntry, Output } from './output.js';
import { findReportedFrame, goroutineHeader, isInTestFile, toPanic } from '../go-panic.js';
import type { Panic } from '../go-panic.js';
import { resolveLocation } from './source.js';
import type { PrintedLocation, SourceRoots } from './source.js';

type Check = { readonly message: string; readonly location?: PrintedLocation | undefined };

const printedLinesMax = 10;
/** Matches a log line from zap, logrus, slog, klog or the standard `log` package. */
const logLine = /"level":"|\blevel=\w|^\W*\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:|^[IWE]\d{4} \d\d:/;

/**
 * Returns the first failure in the output, or undefined if there is none. `failedTest` is the test
 * that Go reported as failed, and is undefined if the process ended before Go reported one.
 */
export function findFailure(
  output: Output,
  failedTest: string | undefined,
  panic: Panic | undefined,
  roots: SourceRoots,
): TestFailure | undefined {
  const fromCheck = ({ message, location }: Check): TestFailure => ({
    ...classifyCheck(location, message, roots),
    message,
    ...resolveLocation(location, roots),
    mayIgnoreErrors:
      (location !== undefined && mayHideError(location, roots)) ||
      mayIgnoreErrors(location ? [location] : [], roots, output.topLevelTest),
  });
  const fromEntry = (entry: LogEntry): TestFailure => {
    const message = formatEntry(entry);
    // testify's suites recover from a panic, and log it with its stack.
    if (message.startsWith('test panicked')) {
      return toPanicFailure(toPanic(message, entry.lines), roots, output.topLevelTest);
    }
    return fromCheck({ message, location: entry.file === 'testing.go' ? undefined : entry });
  };

  const passedTests = new Set(
    output.outcomes.filter(({ verdict }) => verdict !== 'FAIL').map(({ name }) => name),
  );
  const findEntryRole = createRoleFinder(roots);
  const entries = output.entries.filter(({ test }) => !passedTests.has(test));
  // Prefer the first failed check, because later failures, panics and hangs often result from it.
  const [first, ...later] = entries.filter((entry) => findEntryRole(entry) === 'failure');
  if (first !== undefined) {
    // If a later check reports an error, that error may be the real cause. The test may have checked the value that
    // a call returned before it checked the call's error.
    const hasLaterError = later.some(
      (entry) => classifyCheck(entry, formatEntry(entry), roots).kind === 'error',
    );
    return { ...fromEntry(first), ...(hasLaterError && { mayIgnoreErrors: true }) };
  }
  if (panic !== undefined) return toPanicFailure(panic, roots, output.topLevelTest);
  if (failedTest === undefined) return undefined;

  const { printed } = output;
  const check = findGinkgoCheck(printed) ?? findGocheckCheck(printed) ?? findConveyCheck(printed);
  if (check !== undefined) return fromCheck(check);
  const candidates = entries.filter(
    (entry) => entry.test === failedTest && findEntryRole(entry) === 'unknown',
  );
  // Prefer the last message from a test file. Messages from other files usually come from loggers,
  // which keep writing after the failure.
  const last = candidates.findLast(isInTestFile) ?? candidates.at(-1);
  if (last !== undefined) return fromEntry(last);
  // Fall back to the last lines of output, where a Go `Example` prints what it got and wanted.
  const lastLines = printed.filter((line) => !logLine.test(line)).slice(-printedLinesMax);
  return fromCheck({ message: lastLines.join('\n') || `${failedTest} failed without a message` });
}

export function toPanicFailure(panic: Panic, roots: SourceRoots, testName?: string): TestFailure {
  return {
    ...(panic.isTimeout ? { kind: 'timeout' } : { kind: 'crash', origin: panic.origin }),
    message: panic.message,
    ...resolveLocation(findReportedFrame(panic), roots),
    mayIgnoreErrors: mayIgnoreErrors(panic.frames.filter(isInTestFile), roots, testName),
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

/**
 * Returns a function that decides whether an output entry is a failure or a log message. It caches
 * the answer, because a logger may write thousands of entries from the same source line.
 */
function createRoleFinder(roots: SourceRoots): (entry: LogEntry) => Role {
  const roles = new Map<string, Role>();
  return (entry) => {
    const [firstLine = ''] = entry.lines;
    if (isTestify(entry) || /^(?:race detected|test panicked)/.test(firstLine)) return 'failure';
    // Recognize the output of loggers such as zaptest by its format. Their source code cannot be inspected, because
    // it is outside the tested package.
    if (!isInTestFile(entry) && logLine.test(firstLine)) return 'log';
    const key = `${entry.file}:${entry.line}:${firstLine.replace(/\d+/g, '')}`;
    const role = roles.get(key) ?? findRole(entry, firstLine, roots);
    roles.set(key, role);
    return role;
  };
}

const isTestify = ({ lines }: LogEntry): boolean => /^\s*Error Trace:/.test(lines[0] ?? '');

function formatEntry(entry: LogEntry): string {
  const lines = takeUntil(entry.lines, goroutineHeader);
  if (!isTestify(entry)) return lines.join('\n');
  return lines
    .slice(lines.findIndex((line) => /^\tError: /.test(line)))
    .filter((line) => !/^\tTest: /.test(line))
    .map((line) => line.replace(/^\t(?:\w+:)? *\t/, '').trimEnd())
    .filter((line) => line !== '')
    .join('\n');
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
