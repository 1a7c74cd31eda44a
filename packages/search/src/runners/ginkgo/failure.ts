// Why a spec failed: from Ginkgo's report, or from its output where the process ended before it wrote one.
import { crashIn, placeInStack, placeOf } from '../go/failure.js';
import type { Source } from '../go/failure.js';
import type { TestFailure } from '../runner.js';
import type { Place } from '../toolchain.js';
import { alone, phaseOf } from './phases.js';
import type { Position } from './phases.js';
import { delimiter, isInTestFile, parseProgress } from './progress.js';
import type { Frame } from './progress.js';
import { timeOf } from './report.js';
import type { Failure } from './report.js';

const loggedErrorsMax = 3;

export function reportedFailure(
  state: string,
  failure: Failure,
  position: Position,
  source: Source,
): TestFailure {
  const at = timeOf(failure.TimelineLocation);
  return {
    ...causeOf(state, failure, source),
    ...hookOf(failure.FailureNodeType, position),
    ...(at === undefined ? {} : { at }),
  };
}

function causeOf(state: string, failure: Failure, source: Source): TestFailure {
  const { Message, Location, ProgressReport, AdditionalFailure } = failure;
  const place = Location.FileName
    ? placeOf(Location.FileName, Location.LineNumber ?? 0, source)
    : {};
  if (state === 'panicked') {
    const inStack = placeInStack((Location.FullStackTrace ?? '').split('\n'), source);
    const message = `panic: ${failure.ForwardedPanic ?? Message}`;
    return { kind: 'crash', message, ...place, ...inStack };
  }
  if (state !== 'timedout' && state !== 'interrupted') return { ...checkOf(Message), ...place };

  const stack = ProgressReport?.Goroutines?.find(({ IsSpecGoroutine }) => IsSpecGoroutine)?.Stack;
  const frames = (stack ?? []).map(({ Filename, Line }) => ({ file: Filename, line: Line }));
  const first =
    state === 'timedout'
      ? Message
      : stillWaiting(failure.FailureNodeType, ProgressReport?.CurrentStepText);
  // What an Eventually with the spec's context was waiting for, below a line of Ginkgo's.
  const [, ...awaited] = AdditionalFailure?.Failure.Message.split('\n') ?? [];
  const message = tidied([first, ...awaited].join('\n'));
  return { kind: 'timeout', message, ...place, ...waitingPlace(frames, source) };
}

/** Undefined if the output shows no failure. */
export function printedFailure(lines: readonly string[], source: Source): TestFailure | undefined {
  return (
    completedFailure(lines, source) ??
    announcedFailure(lines, source) ??
    interruption(lines, source) ??
    crash(lines, source)
  );
}

/** Ginkgo prints the message once the spec's clean-up is over. */
function completedFailure(lines: readonly string[], source: Source): TestFailure | undefined {
  const start = lines.findIndex((line) => /^ {2}\[(?:FAILED|TIMEDOUT)\] (?!in \[)/.test(line));
  const end = lines.findIndex((line, i) => i > start && /^ {2}In \[.+\] at: /.test(line));
  const [, nodeType, file, line] = /\[(.+)\] at: (.+):(\d+)(?: @|$)/.exec(lines[end] ?? '') ?? [];
  if (start === -1 || file === undefined) return undefined;
  const text = lines
    .slice(start, end)
    .map((one) => one.slice(2))
    .join('\n');
  return {
    ...checkOf(text.replace(/^\[\w+\] /, '')),
    ...(text.startsWith('[TIMEDOUT]') ? { kind: 'timeout' } : {}),
    ...placeOf(file, Number(line), source),
    ...hookOf(nodeType),
  };
}

/** Until then there is only the place. */
function announcedFailure(lines: readonly string[], source: Source): TestFailure | undefined {
  const announcement = /^ {2}\[FAILED\] in \[(.+)\] - (.+):(\d+) @/;
  const [, nodeType, file, line] =
    announcement.exec(lines.find((one) => announcement.test(one)) ?? '') ?? [];
  if (file === undefined) return undefined;
  const message = `an assertion failed in [${nodeType}], and the process exited before Ginkgo printed its message`;
  return {
    kind: 'assertion',
    message,
    ...placeOf(file, Number(line), source),
    ...hookOf(nodeType),
  };
}

function interruption(lines: readonly string[], source: Source): TestFailure | undefined {
  const start = lines.findIndex((line) => line.includes('First interrupt received;'));
  if (start === -1) return undefined;
  const end = lines.indexOf(delimiter, start);
  const { nodeType, step, goroutines } = parseProgress(
    lines.slice(start, end === -1 ? undefined : end),
  );
  return {
    kind: 'timeout',
    message: stillWaiting(nodeType, step),
    ...waitingPlace(goroutines.find(({ isSpec }) => isSpec)?.frames ?? [], source),
    ...hookOf(nodeType),
  };
}

function crash(lines: readonly string[], source: Source): TestFailure | undefined {
  // In some versions, Ginkgo's own panic begins with an empty line.
  const start = lines.findLastIndex((line) => /^panic:(?: |$)/.test(line));
  const heading = lines.slice(start, start + 2).join('\n');
  if (start === -1 || !heading.includes('Your Test Panicked')) return crashIn(lines, source);
  // Ginkgo never prints the assertion's message. It quotes the source if it can, and the cause may have been logged.
  const below = lines.slice(start + (lines[start] === 'panic:' ? 2 : 1));
  const quoted = /\.go:\d+$/.test(below[0] ?? '') ? [] : below.slice(0, 1);
  const errors = lines
    .slice(0, start)
    .filter((line) => /\bERROR\b|"level":"error"|level=error|^\s*E\d{4} /.test(line))
    .slice(-loggedErrorsMax)
    .map((line) => `logged before: ${line.trim()}`);
  const message = [
    'an assertion failed in a goroutine without `defer GinkgoRecover()`, so Ginkgo lost its message',
    ...quoted.map((line) => line.trim()),
    ...errors,
  ].join('\n');
  return { kind: 'crash', message, ...placeInStack(lines.slice(start), source) };
}

function stillWaiting(nodeType = 'It', step = ''): string {
  return `still waiting in [${nodeType}] when the run was stopped${step && `, at the step "${step}"`}`;
}

function waitingPlace(frames: readonly Omit<Frame, 'name'>[], source: Source): Place {
  const frame = frames.find(isInTestFile);
  return frame === undefined ? {} : placeOf(frame.file, frame.line, source);
}

function hookOf(nodeType = 'It', position = alone): Pick<TestFailure, 'phase'> {
  const phase = phaseOf(nodeType, position);
  return phase === 'body' ? {} : { phase };
}

/** Gomega's Succeed and HaveOccurred only pass on an error, unless an Eventually has waited for it to go away. */
function checkOf(message: string): TestFailure {
  const isError =
    /^(?:Unexpected error|Expected success, but got an error):/m.test(message) &&
    !/^(?:Timed out|Failed) after /m.test(message);
  return { kind: isError ? 'error' : 'assertion', message: tidied(message) };
}

/** Below the text of an error Gomega dumps its fields, and addresses differ from run to run. */
function tidied(message: string): string {
  return message
    .replace(/^( +)<[^\n]+>: ?\n((?:\1[^\n]*\n)+?)\1\{(?:[^\n]*\}$|\n[^]*?\n\1\}$)\n?/gm, '$2')
    .replace(/ \| 0x[\da-f]+>/g, '>')
    .trimEnd();
}
