// Whose request a fault has hit, where test and operator share one client and the test's process cannot be asked. A retry
// says nothing: tests retry in `Eventually`, and some clients by themselves. Where the error turns up does.
import { injectedMark } from '@corral/witness';
import { isSenderAmbiguous } from '@corral/witness/kubernetes';
import type { KubernetesRequestRecord, Roles } from '@corral/witness/kubernetes';
import { assertionOf } from '../findings/assertion.js';
import { findFaultedRequest, getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Assessment, Runs } from '../runs/examiner.js';
import { seenIn } from './timeline.js';

type Sender = Assessment['sender'];

/** As zap, klog, logr, slog, Logback, tracing and Python's logging begin a line, also after the place that `t.Log` adds. */
const logLine =
  /^\s*(\S+\.go:\d+: )?(\[?\d{4}[-/]\d\d[-/]\d\d|\d\d:\d\d:\d\d|[IWEF]\d{4} |\{"|time=|"(level|msg|ts|logger)"=|(\[[^\]]*\] )?\[?(ERROR|WARN|INFO|DEBUG)|\d\.\d+e\+\d+\s)/;
/** Tests log, too. controller-runtime, the Java Operator SDK, kube-rs and Kopf name themselves. */
const ofController = /reconcil|controller|event ?process|handler '/i;
const testFile = /\S*(_test\.go|Test\.java|Test\b)/g;
/** A response that is lost carries no text, so clients find their own. */
const lostResponse = /INTERNAL_ERROR; received from peer|socket hang up/;

export function senderOf({ faulted: [first], siblings }: Runs, roles: Roles): Sender {
  const hit = findFaultedRequest(first) as KubernetesRequestRecord | undefined;
  if (hit === undefined) return 'application';
  // Code of the operator that a test calls may send from a thread of its own.
  if (hit.sender !== undefined) return senderIn(first) === 'test' ? 'test' : 'application';
  // Late events reach only the operator, whoever has written.
  if (hit.failure === 'stale-cache' || !isSenderAmbiguous(hit, seenIn(first), roles))
    return 'application';
  return [first, ...siblings].map(senderIn).find((one) => one !== 'unknown') ?? 'unknown';
}

function senderIn(run: TestRun): Sender {
  const isLost = run.failure?.kind === 'answer-lost';
  const hasError = (text: string): boolean =>
    text.includes(injectedMark) || (isLost && lostResponse.test(text));
  const isLogged = getOutputLines(run).some(
    (line) => hasError(line) && logLine.test(line) && ofController.test(line.replace(testFile, '')),
  );
  // A status that the test prints may have it from the operator.
  if (isLogged || hasError(JSON.stringify(run.changes ?? []))) return 'application';
  const failure = run.result?.failure?.message ?? assertionOf(run).message.join('\n');
  return run.code !== 0 && hasError(failure) ? 'test' : 'unknown';
}
