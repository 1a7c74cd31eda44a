// Takes the place of the manager for tests that call `Reconcile` directly. It attributes the requests of such a call
// to the operator, and decides whether a manager would call `Reconcile` again.
import { isBackgroundResource, isFromDirectCall } from '../requests/request-record.js';
import type { KubernetesRequestRecord, RequestInfo } from '../requests/request-record.js';

/** `requeue` stands for an error that is not terminal, or a result that asks for another call. */
export type AttemptOutcome = 'done' | 'requeue';

/** The test waits for a `foreground` call. A `background` call runs on another goroutine, and is never repeated. */
export type CallKind = 'foreground' | 'background';

export type AttemptDecision = {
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
  /** The number of the call to repeat until the reconciler has nothing left to do. */
  getCallToSettle(): number | undefined;
};

type CallState = {
  readonly kind: CallKind;
  /** Assigned at the call's first request. */
  number?: number;
  attempts: number;
  /** How many requests the finished attempts have sent. */
  requestCount: number;
  /** Whether the current attempt may have sent a request that could not be attributed to it. */
  mayHaveMoreRequests: boolean;
};

/** Some reconcilers always requeue, or always write. */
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
   * Returns the fields for a request from the test's process, or undefined if it belongs to no foreground call. While
   * calls overlap, a fault could make Corral retry the wrong one. So their requests count as the test's, and get none.
   */
  attribute(
    request: Pick<RequestInfo, 'verb' | 'resource'>,
  ): Pick<RequestInfo, 'sender' | 'reconcileCall'> | undefined {
    const calls = [...this.#openCalls];
    const call = calls.find(({ kind }) => kind === 'foreground');
    // Watches and background writes come from other goroutines, and outlive the call.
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
    const faulted = requests.find(({ failure: fault }) => fault !== undefined);
    const wasFaulted = faulted !== undefined;
    // A conflict means that another client has changed the object, and a manager reconciles after that change.
    const isRequeued =
      outcome === 'requeue' || requests.some(({ failure: fault }) => fault === 'conflict');
    if (wasFaulted && !isRequeued) Object.assign(faulted, { isErrorSwallowed: true });
    // A manager may also reconcile after the operator's own writes. Doing so in every run would break tests that check
    // one step at a time.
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
