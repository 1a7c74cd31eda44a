// Identifies who sent the faulted request when the test and the operator share one client. The sender is whoever
// reports the injected error. A retry does not identify the operator, because tests also retry in `Eventually`,
// and some clients retry by themselves.
import { injectedMark } from '@corral/fault-proxy';
import type { RequestFault } from '@corral/fault-proxy';
import { isFromDirectCall, isSenderAmbiguous } from '@corral/fault-proxy/kubernetes';
import type { KubernetesRequestRecord, Roles } from '@corral/fault-proxy/kubernetes';
import type { Evidence, FollowUp } from '../../classifier/rule.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { findFaultedRequest, getOutputLines } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { observeChanges } from './recorded-changes.js';
import { getRequests } from './timeline.js';

type Sender = 'operator' | 'test' | 'unknown';

type Attribution = {
  readonly sender: Sender;
  /** If the sender is unknown, a further run with a different fault that could identify it. */
  readonly probe?: FollowUp;
};

/**
 * Matches the start of a line from zap, klog, logr, slog, Logback, tracing or Python's logging, also
 * after the source location that `t.Log` adds.
 */
const logLinePattern =
  /^\s*(\S+\.go:\d+: )?(\[?\d{4}[-/]\d\d[-/]\d\d|\d\d:\d\d:\d\d|[IWEF]\d{4} |\{"|time=|"(level|msg|ts|logger)"=|(\[[^\]]*\] )?\[?(ERROR|WARN|INFO|DEBUG)|\d\.\d+e\+\d+\s)/;
/**
 * Matches log lines from controller-runtime, the Java Operator SDK, kube-rs and Kopf. It tells the operator's log
 * lines from the test's.
 */
const controllerPattern = /reconcil|controller|event ?process|handler '/i;
const testFilePattern = /\S*(_test\.go|Test\.java|Test\b)/g;
/** Matches the errors that clients report for a lost response. They lack `injectedMark`, since no response arrived. */
export const lostResponsePattern = /INTERNAL_ERROR; received from peer|socket hang up/;

export function identifySender(
  { run, findProbe, isSelected }: Evidence,
  roles: Roles,
): Attribution {
  const request = findFaultedRequest(run) as KubernetesRequestRecord | undefined;
  // If the user selected the fault with `--only`, treat the request as the operator's, whoever sent it.
  if (isSelected || request === undefined) return { sender: 'operator' };
  // If the test called `Reconcile` directly and crashed, attribute the request to the operator. The reconciler's
  // panic may quote the injected error, which would otherwise look as if the test had received that error.
  if (isFromDirectCall(request) && run.result?.failure?.kind === 'crash')
    return { sender: 'operator' };
  // The proxy has recorded a sender, but it may be wrong, so check who received the error. For example, a test may
  // call operator code that sends the request from another thread. The proxy records that request as the
  // operator's.
  if (request.sender !== undefined) {
    return { sender: findErrorRecipient(run) === 'test' ? 'test' : 'operator' };
  }
  // Choose the operator if the sender is unambiguous. Also do so for a `stale-cache` fault, regardless of the
  // sender, because its delayed watch events only affect the operator.
  if (request.failure === 'stale-cache' || !isSenderAmbiguous(request, getRequests(run), roles)) {
    return { sender: 'operator' };
  }
  const sender = findErrorRecipient(run);
  const fault = sender === 'unknown' ? chooseProbe(run, request) : undefined;
  if (fault === undefined) return { sender };
  const probeRun = findProbe(fault);
  if (probeRun !== undefined) return { sender: findErrorRecipient(probeRun) };
  return { sender, probe: { purpose: 'probe', fault, isUrgent: true } };
}

function findErrorRecipient(run: TestRun): Sender {
  const isResponseLost = run.failure?.kind === 'answer-lost';
  const containsError = (text: string): boolean =>
    text.includes(injectedMark) || (isResponseLost && lostResponsePattern.test(text));
  const isLoggedByOperator = getOutputLines(run).some(
    (line) =>
      containsError(line) &&
      logLinePattern.test(line) &&
      controllerPattern.test(line.replace(testFilePattern, '')),
  );
  const changes = observeChanges(run);
  const isInObject = changes.kind === 'present' && containsError(JSON.stringify(changes.value));
  // Check for the operator first. The test's failure may only quote an error that the operator wrote into a status.
  if (isLoggedByOperator || isInObject) return 'operator';
  const message = run.result?.failure?.message ?? summarizeFailure(run).message.join('\n');
  return run.code !== 0 && containsError(message) ? 'test' : 'unknown';
}

/**
 * Returns a `refused` fault for the same request. Its error contains `injectedMark`, so the output of a run with
 * it shows who sent the request.
 */
function chooseProbe(
  { failure: fault }: TestRun,
  { sort }: KubernetesRequestRecord,
): RequestFault | undefined {
  // Return no fault for a watch event, because an event has no response that could carry the error.
  if (fault === undefined || sort === 'event') return undefined;
  if (fault.kind === 'refused' && (fault.times ?? 1) === 1) return undefined;
  return { name: fault.name, count: fault.count, kind: 'refused' };
}
