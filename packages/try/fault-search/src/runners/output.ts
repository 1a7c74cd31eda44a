// Finds which tests failed, why and where, in the output of a command that no runner recognizes. It also finds why a
// test of any runner was skipped.
import { findReportedFrame, isInTestFile, parsePanics } from './go-panic.js';

type Location = { readonly file: string; readonly line: number };
type GoFailure = { readonly lines: readonly string[]; readonly location: Location | undefined };

const goFailureLine = /^\s*--- FAIL: (\S+)/;
const failedTestPatterns = [
  goFailureLine,
  // Ginkgo
  /^\s*\[FAIL\] (.+)$/,
  // pytest
  /^FAILED ([^\s(]\S*)/,
  // unittest
  /^(?:FAIL|ERROR): (\w+ \([\w.]+\))/,
  // vitest, jest
  /^\s*(?:FAIL|×|✕) +(.+?)(?:\s+\d+\s?ms)?$/,
  // TAP, node --test
  /^\s*not ok \d+ - (.+)$/,
  /^\s*✖ (.+?) \([\d.]+ms\)$/,
  // cargo, JUnit's console
  /^test (\S+) \.\.\. FAILED$/,
  /^\[ERROR\]\s+(\w[\w.]*:\d+)/,
];
const skipMessagePatterns = [
  // Ginkgo
  /^\s*\[SKIPPED\] (?!in \[)(.+)$/,
  // pytest, unittest
  /^SKIPPED \[\d+\] \S+: (.+)$/,
  /\bskipped ['"](.+)['"]$/,
  // TAP, node --test
  /^\s*(?:ok \d+ .* # SKIP|﹣ .* #) (?!SKIP$|test name does not match)(.+)$/,
];
const ginkgoLocationLine = /^\s*In \[\w+\] at: /;
const testFilePattern =
  /_test\.(?:go|py)$|\.(?:test|spec)\.[cm]?[jt]sx?$|(?:^|\/)test_\w+\.py$|(?:^|\/)tests?\//;
const locationPattern = /(?:file:\/\/)?([\w./@+-]+\.\w{2,4})(?:", line |:)(\d+)/;
const colorCodes = /\u001b\[[\d;]*m/g;
const foldedWidthMax = 100;

export function findFailedTests(lines: readonly string[]): readonly string[] {
  const names = lines.flatMap((line) => {
    const text = line.replace(colorCodes, '');
    const name = failedTestPatterns.map((pattern) => pattern.exec(text)?.[1]).find(Boolean);
    return name === undefined ? [] : [name.trim()];
  });
  return [...new Set(names)];
}

/** Returns the message with which a test has skipped itself. In Go, that is the last log entry before the result. */
export function findSkipMessage(lines: readonly string[]): string | undefined {
  const goResult = lines.findIndex((line) => /^\s*--- SKIP: /.test(line));
  const goLog = lines.slice(0, Math.max(0, goResult));
  return (
    goLog.flatMap((line) => /^\s+\S+\.go:\d+: (.+)/.exec(line)?.[1] ?? []).at(-1) ??
    lines.flatMap((line) =>
      skipMessagePatterns.flatMap((pattern) => pattern.exec(line)?.[1] ?? []),
    )[0]
  );
}

/** Returns the lines that say why a test failed. In an unknown format, those are the last lines. */
export function extractFailureMessage(
  lines: readonly string[],
  linesMax: number,
): readonly string[] {
  const message =
    findNodeError(lines) ??
    findGinkgoMessage(lines) ??
    findGoFailure(lines)?.lines ??
    findPythonError(lines) ??
    findTapError(lines);
  return message?.slice(0, linesMax) ?? lines.slice(-linesMax);
}

export function findFailureLocation(lines: readonly string[]): Location | undefined {
  const ginkgoLine = lines.findLast((line) => ginkgoLocationLine.test(line));
  if (ginkgoLine !== undefined) return parseLocation(ginkgoLine);
  const goLocation = findGoFailure(lines)?.location;
  if (goLocation !== undefined && isInTestFile(goLocation)) return goLocation;
  // Pick the innermost frame in a test file. That is the first one in a JavaScript stack trace, which begins at
  // `stackStart`. Without such a trace, take the last one, because Python prints the innermost frame last.
  const stackStart = lines.findIndex((line) => /^\s+(at \S|stack: )/.test(line));
  const locations = lines
    .slice(Math.max(0, stackStart))
    .flatMap((line) => parseLocation(line) ?? [])
    .filter(({ file }) => testFilePattern.test(file) && !file.includes('node_modules'));
  return locations.at(stackStart === -1 ? -1 : 0);
}

/** Whether a panic, a fatal error or a segmentation fault outside the test's code ended a process. */
export function hasCrashedOutsideTest(lines: readonly string[]): boolean {
  return (
    lines.some((line) => line.startsWith('Segmentation fault')) ||
    parsePanics(lines).some(({ isTimeout, origin }) => !isTimeout && origin === 'application')
  );
}

/** Finds an uncaught error of Node.js. It is recognized by the version line that Node.js prints after the stack. */
function findNodeError(lines: readonly string[]): readonly string[] | undefined {
  if (!/^Node\.js v\d/.test(lines.at(-1) ?? '')) return undefined;
  const start = lines.findLastIndex((line) => /^[\w$.[]*(?:Error|Exception)\b/.test(line));
  return lines.slice(Math.max(0, start)).filter((line) => !/^\s+at /.test(line));
}

function findGinkgoMessage(lines: readonly string[]): readonly string[] | undefined {
  const start = lines.findLastIndex((line) => /^\s*\[FAILED\] (?!in \[)/.test(line));
  if (start === -1) return undefined;
  const message = takeWhile(lines.slice(start), (line) => !ginkgoLocationLine.test(line));
  return message.map((line) => line.trim());
}

/**
 * Finds the failure in the output of a Go test. `t.Error` and `t.Log` look the same, so it takes the first of:
 * - an entry from testify, which is certainly a failure
 * - a panic
 * - the last entry from a test file, since entries from other files usually come from loggers
 * - the last entry
 */
function findGoFailure(lines: readonly string[]): GoFailure | undefined {
  const log = findGoTestLog(lines);
  const entries = log.flatMap((line, i) => {
    if (!/^\s+\S+\.go:\d+:(?: |$)/.test(line)) return [];
    const isContinuation = (next: string): boolean => next.search(/\S/) > line.search(/\S/);
    const entryLines = [line, ...takeWhile(log.slice(i + 1), isContinuation)];
    return [{ lines: entryLines, location: parseLocation(line) }];
  });
  const testifyEntry = entries.find((entry) => entry.lines[1]?.includes('Error Trace:'));
  if (testifyEntry !== undefined) return testifyEntry;
  const panic = parsePanics(lines).find(({ frames }) => frames.length > 0);
  if (panic !== undefined) {
    const frame = findReportedFrame(panic);
    const location = frame && { file: frame.file, line: frame.line };
    return { lines: panic.message.split('\n'), location };
  }
  return entries.findLast(({ location }) => location && isInTestFile(location)) ?? entries.at(-1);
}

/** Returns the log of the first failed test. Go prints it after `--- FAIL`, or with -v, after `=== RUN`. */
function findGoTestLog(lines: readonly string[]): readonly string[] {
  for (const [index, line] of lines.entries()) {
    const name = goFailureLine.exec(line)?.[1];
    if (name === undefined) continue;
    const verboseStart = lines.findLastIndex(
      (text, i) => i < index && /^=== \w+ +(\S+)$/.exec(text)?.[1] === name,
    );
    const log = takeWhile(
      lines.slice((verboseStart === -1 ? index : verboseStart) + 1),
      (text) => !/^\s*(?:===|---) [A-Z]+\b|^FAIL\b/.test(text),
    );
    if (log.some((text) => /^\s+\S+\.go:\d+:/.test(text))) return log;
  }
  return [];
}

/** Finds the error of the last Python traceback. It starts after the stack frames, and ends at unittest's separator. */
function findPythonError(lines: readonly string[]): readonly string[] | undefined {
  const traceback = lines.findLastIndex((line) => line.startsWith('Traceback (most recent call'));
  if (traceback === -1) return undefined;
  const start = lines.findIndex((line, i) => i > traceback && /^\S/.test(line));
  const message = lines.slice(start).filter((line) => line.trim() !== '');
  return takeWhile(message, (line) => !/^[-=]{10}/.test(line));
}

/** Finds the failure message in TAP output, which `node --test` prints. The message is in the YAML field `error`. */
function findTapError(lines: readonly string[]): readonly string[] | undefined {
  const failure = lines.findIndex((line) => /^\s*not ok \d+ - /.test(line));
  const field = lines.findIndex((line, i) => i > failure && /^\s+error: /.test(line));
  if (failure === -1 || field === -1) return undefined;
  const [, indent = '', value = ''] = /^(\s+)error: (.*)/.exec(lines[field] ?? '') ?? [];
  if (!value.startsWith('|')) return [value.replace(/^'(.*)'$/, '$1')];
  const rest = lines.slice(field + 1).filter((line) => line.trim() !== '');
  const block = takeWhile(rest, (line) => line.startsWith(`${indent}  `));
  return foldShortValues(block.map((line) => line.slice(indent.length + 2)));
}

/** Puts each short array or object on one line, so that two of them are easy to compare. */
function foldShortValues(lines: readonly string[]): readonly string[] {
  const result: string[] = [];
  for (let start = 0; start < lines.length; start += 1) {
    const line = lines[start] ?? '';
    const end = lines.findIndex((text, i) => i > start && /^[\]}]/.test(text));
    const folded = lines
      .slice(start, end + 1)
      .map((text) => text.trim())
      .join(' ');
    const shouldFold = /^[[{]$/.test(line) && end !== -1 && folded.length <= foldedWidthMax;
    result.push(shouldFold ? folded : line);
    if (shouldFold) start = end;
  }
  return result;
}

function parseLocation(text: string): Location | undefined {
  const [, file, line] = locationPattern.exec(text) ?? [];
  return file === undefined ? undefined : { file, line: Number(line) };
}

function takeWhile(lines: readonly string[], test: (line: string) => boolean): readonly string[] {
  const end = lines.findIndex((line) => !test(line));
  return end === -1 ? lines : lines.slice(0, end);
}
