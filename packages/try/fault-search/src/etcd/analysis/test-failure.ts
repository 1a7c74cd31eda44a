// Decides why a test failed: because it received the injected error, or because it checked a result that was wrong.
import { basename } from 'node:path';
import { injectedMark } from '@corral/fault-proxy';
import { formatLocation, summarizeFailure } from '../../runs/failure-summary.js';
import { maskIds } from '../../runs/request-shapes.js';
import { getOutputLines } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { findAbandonedRequest, getServerError, hasSucceeded } from './fault-trace.js';
import type { FaultEffect, FaultTrace } from './fault-trace.js';

/**
 * The messages with which clients report a closed connection. Each client has its own wording, because etcd sends
 * no error message in this case.
 */
const connectionErrors = [
  injectedMark,
  // Matches the gRPC status `Unavailable`, but not other uses of the word "unavailable".
  '(14|code =|statuscode\\.|status:|:|service) ?unavailable\\b|^unavailable:|grpcunavailable',
  'econnre(set|fused)',
  'epipe|broken pipe',
  'connection ?(was )?(reset|refused|closed|aborted|failed|dropped|error|lost)',
  '(failed|unable) to connect|could(n.t| not) connect|failure when receiving|empty reply',
  'socket (hang ?up|closed)|other side closed|remote end closed|premature close|fetch failed',
  '\\beof\\b|transport is closing|transport error|rst_stream|server stopped',
  'circuit ?breaker',
];
const outageErrors = ['no leader', 'leader changed', 'request timed out', 'deadline.?exceeded'];
const leaseErrors = [
  'lease\\b.{0,40}\\b(not found|expired|invalid|revoked|gone|lost)|LeaseInvalid',
  'session (is |has )?(expired|closed)',
];
const errorPatterns: Readonly<Record<FaultEffect, RegExp | undefined>> = {
  error: matchAny(connectionErrors),
  'closed-stream': matchAny([...connectionErrors, 'compacted']),
  // Include the lease errors, because a short lease may expire during an outage.
  outage: matchAny([...connectionErrors, ...outageErrors, ...leaseErrors]),
  'lease-loss': matchAny(leaseErrors),
  interleaving: undefined,
};
/**
 * Matches a log line from Go's etcd client. That client logs every failed request, even if the application does
 * not.
 */
const clientLogPattern = /"logger":"etcd-client"|retry_interceptor\.go/;
const missingKeyPattern = /not.?found|no such|does ?n.t exist/i;
/** Matches an assertion that shows an error's type or an error value. */
const shownErrorPattern =
  /\b(?!Assertion|Mismatch)[A-Z]\w+(Error|Exception)\b|\b(got|[Uu]nexpected) err/;
/** Matches an HTTP server error. A bare 500 could be any number, so the message must suggest a status. */
const httpErrorPattern = /^(?=.*\b50[0234]\b).*(http|status|server error|\b20[0-4]\b)/is;
const timeoutPattern = /timed? ?out|deadline.?exceeded/i;
/** If a client propagates an injected error, it is expected to do so within this time after the end of the fault. */
const propagationMs = 1_000;
/**
 * If no runner reports why a command failed, Corral looks for the error in the command's output. It only considers
 * the lines that were printed within this time before the last line.
 */
const finalOutputMs = 1_000;

/** Whether the test failed because the fault's error reached it, perhaps wrapped in another type. */
export function isErrorPropagated(trace: FaultTrace): boolean {
  const { run, effect } = trace;
  if (run.code === 0 || effect === 'interleaving') return false;
  const failure = run.result?.failure;
  if (failure === undefined) {
    const isRecovered = effect === 'error' && findAbandonedRequest(trace) === undefined;
    return !isRecovered && getFinalError(run).some((line) => mentionsFault(trace, line));
  }
  if (timeoutPattern.test(failure.message) && hasWaitedAfterFault(trace)) return false;
  if (failure.message.split('\n').some((line) => mentionsFault(trace, line))) return true;
  const isWrapped =
    failure.kind === 'error'
      ? failure.origin !== 'test'
      : failure.kind === 'assertion' &&
        [shownErrorPattern, httpErrorPattern].some((pattern) => pattern.test(failure.message));
  if (isWrapped && hasUnhandledError(trace)) return !isReportedAsMissing(trace);
  return hasKilledTestThread(trace);
}

/** Whether a failed read of an existing key reached the test as a "not found" error. */
export function isReportedAsMissing(trace: FaultTrace): boolean {
  const request = findAbandonedRequest(trace);
  const wasFound = request?.sort === 'read' && /^(?!no ).*found$/.test(request.answer ?? '');
  return wasFound && missingKeyPattern.test(trace.run.result?.failure?.message ?? '');
}

/** Whether the application or the test logged the fault's error, which shows that it received it. */
export function isErrorLogged(trace: FaultTrace): boolean {
  return getOutputLines(trace.run).some(
    (line) => !clientLogPattern.test(line) && mentionsFault(trace, line),
  );
}

/**
 * Whether the test failed because a call returned a wrong value. Either an assertion failed, or the test's own code
 * raised an error.
 */
export function hasFailedOnResult(run: TestRun): boolean {
  const failure = run.result?.failure;
  if (failure === undefined) return !run.isHung && run.code !== 0;
  return failure.kind === 'assertion' || failure.origin === 'test';
}

/** Whether both runs failed on the same line or, if the line is unknown, with the same message. */
export function haveSameFailure(a: TestRun, b: TestRun): boolean {
  const [first, second] = [a, b].map((run) => {
    const summary = summarizeFailure(run);
    return summary.line === undefined
      ? maskIds(summary.message.join('\n'))
      : (run.result?.failure?.stack ?? formatLocation(summary));
  });
  return a.code !== 0 && b.code !== 0 && first === second;
}

function mentionsFault({ run, effect, faulted, later }: FaultTrace, line: string): boolean {
  const serverErrors = [faulted ?? [], later]
    .flat()
    .flatMap((request) => getServerError(request) ?? []);
  const isMatch =
    errorPatterns[effect]?.test(line) === true ||
    serverErrors.some((error) => line.includes(error));
  const baselineLines = isMatch && run.baseline !== undefined ? getOutputLines(run.baseline) : [];
  return isMatch && baselineLines.every((other) => maskIds(other) !== maskIds(line));
}

/** Whether the test kept waiting after the fault had ended, although no request was left that could time out. */
function hasWaitedAfterFault(trace: FaultTrace): boolean {
  const { effect, faultEndAt, testEndAt } = trace;
  const isOver = effect === 'closed-stream' || (effect === 'outage' && !hasUnhandledError(trace));
  return isOver && testEndAt - faultEndAt > propagationMs;
}

/**
 * Returns the error message that a command printed just before it exited. Returns no lines for a hung run, which
 * did not exit with an error.
 */
function getFinalError(run: TestRun): readonly string[] {
  if (run.isHung) return [];
  const lastAt = run.output.at(-1)?.at ?? 0;
  const finalText = run.output
    .flatMap(({ at, text }) => (at >= lastAt - finalOutputMs ? text : []))
    .join('\n');
  return summarizeFailure(run).message.filter((line) => finalText.includes(line.trim()));
}

/**
 * Whether the client received an error that it did not recover from, and could therefore have propagated to the
 * test.
 */
function hasUnhandledError(trace: FaultTrace): boolean {
  const { effect, faulted, later, testEndAt } = trace;
  if (effect === 'error') return findAbandonedRequest(trace) !== undefined;
  if (effect === 'lease-loss')
    return [faulted ?? [], later].flat().some((request) => getServerError(request));
  // Check whether requests had succeeded again by the time the test failed. Later responses do not count,
  // because a test may keep running after its first failure.
  const hasResumed = later.some(
    (request) =>
      hasSucceeded(request) &&
      (request.respondedAt ?? request.at) <= testEndAt &&
      (faulted === undefined || faulted.name.startsWith(request.name)),
  );
  return !hasResumed || findAbandonedRequest(trace) !== undefined;
}

/** Whether the fault's error ended a thread of a Python test. Python only prints such an exception. */
function hasKilledTestThread(trace: FaultTrace): boolean {
  const { file } = summarizeFailure(trace.run);
  const lines = getOutputLines(trace.run);
  const start = lines.findIndex((line) => /Exception in thread /.test(line));
  if (start === -1 || file === undefined) return false;
  const end = lines.findIndex((line, i) => i > start && /^={10}/.test(line));
  const report = lines.slice(start, end === -1 ? undefined : end);
  return (
    report.some((line) => line.includes(basename(file))) &&
    report.some((line) => mentionsFault(trace, line))
  );
}

function matchAny(patterns: readonly string[]): RegExp {
  return new RegExp(patterns.join('|'), 'i');
}
