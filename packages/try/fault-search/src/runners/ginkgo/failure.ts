// Finds why a spec failed: in Ginkgo's report, or in its output if the process wrote no report.
import { classifyCheck } from '../go/checks.js';
import { toPanicFailure } from '../go/failure.js';
import { isInTestFile, parsePanics, toPanic } from '../go-panic.js';
import { resolveLocation } from '../go/source.js';
import type { SourceRoots } from '../go/source.js';
import type { TestFailure } from '../runner.js';
import { singleSpecPosition, toPhase } from './phases.js';
import type { Position } from './phases.js';
import { delimiter, parseProgress } from './progress.js';
import { parseTime } from './report.js';
import type { Failure } from './report.js';

const loggedErrorsMax = 3;

export function toReportedFailure(
  state: string,
  failure: Failure,
  position: Position,
  roots: SourceRoots,
): TestFailure {
  const at = parseTime(failure.TimelineLocation);
  return {
    ...findCause(state, failure, roots),
    ...toHookPhase(failure.FailureNodeType, position),
    ...(at === undefined ? {} : { at }),
  };
}

/** Finds the failure in Ginkgo's output. Returns undefined if the output shows none. */
export function findPrintedFailure(
  lines: readonly string[],
  roots: SourceRoots,
): TestFailure | undefined {
  return (
    findCompletedFailure(lines, roots) ??
    findAnnouncedFailure(lines, roots) ??
    findInterruption(lines, roots) ??
    findCrash(lines, roots)
  );
}

function findCause(state: string, failure: Failure, roots: SourceRoots): TestFailure {
  const { Message, Location, ProgressReport, AdditionalFailure } = failure;
  const { FileName: file, LineNumber: line = 0, FullStackTrace = '' } = Location;
  const location = file ? { file, line } : undefined;
  const trace = FullStackTrace.split('\n');
  if (state === 'panicked') {
    const panic = toPanic(`panic: ${failure.ForwardedPanic ?? Message}`, trace);
    return { ...resolveLocation(location, roots), ...toPanicFailure(panic, roots) };
  }
  if (state !== 'timedout' && state !== 'interrupted') {
    return {
      ...classifyCheck(location, Message, roots),
      message: simplifyMessage(Message),
      ...resolveLocation(location, roots),
    };
  }

  const stack = ProgressReport?.Goroutines?.find(({ IsSpecGoroutine }) => IsSpecGoroutine)?.Stack;
  const frames = (stack ?? []).map(({ Filename, Line }) => ({ file: Filename, line: Line }));
  const heading =
    state === 'timedout'
      ? Message
      : formatInterruption(failure.FailureNodeType, ProgressReport?.CurrentStepText);
  // If an `Eventually` was interrupted, the additional failure says what it was waiting for. Skip its heading line.
  const [, ...expectation] = AdditionalFailure?.Failure.Message.split('\n') ?? [];
  return {
    kind: 'timeout',
    message: simplifyMessage([heading, ...expectation].join('\n')),
    ...resolveLocation(frames.find(isInTestFile) ?? location, roots),
  };
}

/**
 * Finds a failure for which Ginkgo has printed the full message. Ginkgo only prints the message after the spec's
 * cleanup.
 */
function findCompletedFailure(
  lines: readonly string[],
  roots: SourceRoots,
): TestFailure | undefined {
  const start = lines.findIndex((line) => /^ {2}\[(?:FAILED|TIMEDOUT)\] (?!in \[)/.test(line));
  const end = lines.findIndex((line, i) => i > start && /^ {2}In \[.+\] at: /.test(line));
  const [, nodeType, file, line] = /\[(.+)\] at: (.+):(\d+)(?: @|$)/.exec(lines[end] ?? '') ?? [];
  if (start === -1 || file === undefined) return undefined;
  const location = { file, line: Number(line) };
  const text = lines
    .slice(start, end)
    .map((indented) => indented.slice(2))
    .join('\n');
  const message = text.replace(/^\[\w+\] /, '');
  const isTimeout = text.startsWith('[TIMEDOUT]');
  return {
    ...(isTimeout ? { kind: 'timeout' } : classifyCheck(location, message, roots)),
    message: simplifyMessage(message),
    ...resolveLocation(location, roots),
    ...toHookPhase(nodeType),
  };
}

/**
 * Finds a failure for which Ginkgo has printed only the location. The message is missing if the process exits
 * during the spec's cleanup.
 */
function findAnnouncedFailure(
  lines: readonly string[],
  roots: SourceRoots,
): TestFailure | undefined {
  const announcement = /^ {2}\[FAILED\] in \[(.+)\] - (.+):(\d+) @/;
  const [, nodeType, file, line] =
    announcement.exec(lines.find((text) => announcement.test(text)) ?? '') ?? [];
  if (file === undefined) return undefined;
  const location = { file, line: Number(line) };
  return {
    ...classifyCheck(location, undefined, roots),
    message: `an assertion failed in [${nodeType}], and the process exited before Ginkgo printed its message`,
    ...resolveLocation(location, roots),
    ...toHookPhase(nodeType),
  };
}

function findInterruption(lines: readonly string[], roots: SourceRoots): TestFailure | undefined {
  const start = lines.findIndex((line) => line.includes('First interrupt received;'));
  if (start === -1) return undefined;
  const end = lines.indexOf(delimiter, start);
  const { nodeType, step, goroutines } = parseProgress(
    lines.slice(start, end === -1 ? undefined : end),
  );
  const frames = goroutines.find(({ isSpec }) => isSpec)?.frames ?? [];
  return {
    kind: 'timeout',
    message: formatInterruption(nodeType, step),
    ...resolveLocation(frames.find(isInTestFile), roots),
    ...toHookPhase(nodeType),
  };
}

function findCrash(lines: readonly string[], roots: SourceRoots): TestFailure | undefined {
  const panic = parsePanics(lines).findLast(({ frames }) => frames.length > 0);
  if (panic === undefined) return undefined;
  // Detect the panic that Ginkgo raises when an assertion fails in a goroutine without GinkgoRecover. It lacks
  // the assertion's message, but `nextLine` may quote the assertion's source line. Allow a line break after
  // `panic:`, which some versions print.
  const [heading, nextLine = ''] =
    /^panic:\s*Your Test Panicked.*\n?(.*)/.exec(panic.message) ?? [];
  if (heading === undefined) return toPanicFailure(panic, roots);
  const quote = /\.go:\d+$|^$/.test(nextLine) ? [] : [nextLine.trim()];
  const panicIndex = lines.findLastIndex((line) => line.startsWith('panic:'));
  // Include the last logged errors, because they may show why the assertion failed.
  const loggedErrors = lines
    .slice(0, panicIndex)
    .filter((line) => /\bERROR\b|"level":"error"|level=error|^\s*E\d{4} /.test(line))
    .slice(-loggedErrorsMax)
    .map((line) => `logged before: ${line.trim()}`);
  const message = [
    'an assertion failed in a goroutine without `defer GinkgoRecover()`, so Ginkgo lost its message',
    ...quote,
    ...loggedErrors,
  ].join('\n');
  return toPanicFailure({ ...panic, message }, roots);
}

function formatInterruption(nodeType = 'It', step = ''): string {
  return `still waiting in [${nodeType}] when the run was stopped${step && `, at the step "${step}"`}`;
}

function toHookPhase(nodeType = 'It', position = singleSpecPosition): Pick<TestFailure, 'phase'> {
  const phase = toPhase(nodeType, position);
  return phase === 'body' ? {} : { phase };
}

/**
 * Shortens a Gomega message. Removes the struct dump below an error's text, and memory addresses, which vary by
 * run.
 */
function simplifyMessage(message: string): string {
  return message
    .replace(/^( +)<[^\n]+>: ?\n((?:\1[^\n]*\n)+?)\1\{(?:[^\n]*\}$|\n[^]*?\n\1\}$)\n?/gm, '$2')
    .replace(/ \| 0x[\da-f]+>/g, '>')
    .trimEnd();
}
