// Takes the place of controller-runtime's manager for tests that call `Reconcile` directly. It attributes the
// requests of such a call to the operator, and decides whether a manager would call `Reconcile` again.
import { isBackgroundResource, isFromDirectCall } from '../requests/request-record.js';
import type { KubernetesRequestRecord, RequestInfo } from '../requests/request-record.js';

/**
 * How one execution of `Reconcile` ended. `requeue` means that it returned a non-terminal error, or a result
 * that asks for another call.
 */
export type AttemptOutcome = 'done' | 'requeue';

/**
 * How the test calls `Reconcile`. The test waits for a `foreground` call. A `background` call runs on another
 * goroutine, and is never repeated.
 */
export type CallKind = 'foreground' | 'background';

type AttemptDecision = {
  readonly wasFaulted: boolean;
  /** How long to wait before the next attempt. Undefined if the call returns to the test. */
  readonly retryAfterMs: number | undefined;
};

/** One call of `Reconcile` by the test. It has several attempts if Corral repeats it. */
export interface DirectCall extends Disposable {
  finishAttempt(outcome: AttemptOutcome): AttemptDecision;
}

type RunView = {
  readonly requests: readonly KubernetesRequestRecord[];
  /**
   * Returns the number of the `Reconcile` call, if any, that must be repeated until the reconciler has nothing
   * left to do.
   */
  getCallToSettle(): number | undefined;
};

type CallState = {
  readonly kind: CallKind;
  /** The call's sequence number, starting at 1. It is assigned when the call sends its first request. */
  number?: number;
  attempts: number;
  /** How many requests the finished attempts have sent. */
  requestCount: number;
  /** Whether the current attempt may have sent a request that could not be attributed to it. */
  mayHaveMoreRequests: boolean;
};

/**
 * The maximum number of attempts for one call. A limit is needed because some reconcilers always requeue, or
 * always write.
 */
const attemptsMax = 8;
/** The first delay of controller-runtime's backoff, which doubles with each attempt. */
const firstDelayMs = 5;

export class DirectCalls {
  readonly #run: RunView;
  readonly #openCalls = new Set<CallState>();

  constructor(run: RunView) {
    this.#run = run;
  }

  start(kind: CallKind): DirectCall {
    const call: CallState = { kind, attempts: 0, requestCount: 0, mayHaveMoreRequests: false };
    this.#openCalls.add(call);
    return {
      finishAttempt: (outcome) => this.#finishAttempt(call, outcome),
      [Symbol.dispose]: () => void this.#openCalls.delete(call),
    };
  }

  /**
   * Determines the sender and the `Reconcile` call of a request from the test's process. Returns undefined if
   * the request belongs to no foreground call. While several calls overlap, their requests are attributed to
   * the test and so get no faults, because a fault could make Corral retry the wrong call.
   */
  attribute(
    request: Pick<RequestInfo, 'verb' | 'resource'>,
  ): Pick<RequestInfo, 'sender' | 'reconcileCall'> | undefined {
    const calls = [...this.#openCalls];
    const call = calls.find(({ kind }) => kind === 'foreground');
    // Do not attribute watches and background writes to the `Reconcile` call, because they come from other
    // goroutines and outlive it.
    if (call === undefined || request.verb === 'watch' || isBackgroundResource(request))
      return undefined;
    if (calls.length > 1) {
      for (const candidate of calls) candidate.mayHaveMoreRequests = true;
      return { sender: 'test' };
    }
    call.number ??= 1 + (this.#run.requests.findLast(isFromDirectCall)?.reconcileCall ?? 0);
    return { sender: 'operator', reconcileCall: call.number };
  }

  #finishAttempt(call: CallState, outcome: AttemptOutcome): AttemptDecision {
    const { number } = call;
    if (number === undefined) return { wasFaulted: false, retryAfterMs: undefined };
    const requests = this.#run.requests
      .filter(({ reconcileCall }) => reconcileCall === number)
      .slice(call.requestCount);
    call.requestCount += requests.length;
    call.attempts += 1;
    const faultedRequest = requests.find(({ failure: fault }) => fault !== undefined);
    const wasFaulted = faultedRequest !== undefined;
    // Treat a `conflict` fault as a requeue. A conflict means that another client has changed the object, and a
    // controller manager would reconcile again after that change.
    const isRequeued =
      outcome === 'requeue' || requests.some(({ failure: fault }) => fault === 'conflict');
    if (wasFaulted && !isRequeued) Object.assign(faultedRequest, { isErrorSwallowed: true });
    // Repeat a call that has written something, as a controller manager may, but only if `getCallToSettle`
    // names it. Doing so in every run would break tests that check one step at a time.
    const hasWritten =
      call.mayHaveMoreRequests || requests.some(({ wrote = [] }) => wrote.length > 0);
    call.mayHaveMoreRequests = false;
    const needsAttempt =
      number === this.#run.getCallToSettle() ? isRequeued || hasWritten : isRequeued && wasFaulted;
    const delayMs = firstDelayMs * 2 ** (call.attempts - 1);
    return {
      wasFaulted,
      retryAfterMs: needsAttempt && call.attempts < attemptsMax ? delayMs : undefined,
    };
  }
}
