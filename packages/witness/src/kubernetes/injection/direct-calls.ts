// Takes the place of the manager for tests that call `Reconcile` directly. It attributes the requests of such a call
// to the operator, and decides whether a manager would call `Reconcile` again.
import { isBackgroundResource, isFromDirectCall } from '../requests/request-record.js';
import type { KubernetesRequestRecord, RequestInfo } from '../requests/request-record.js';

/** `requeue` stands for an error that is not terminal, or a result that asks for another call. */
export type AttemptOutcome = 'done' | 'requeue';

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
  /** Assigned at the call's first request. */
  number?: number;
  attempts: number;
  /** How many requests the finished attempts have sent. */
  requestCount: number;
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

  start(): DirectCall {
    const call: CallState = { attempts: 0, requestCount: 0 };
    this.#openCalls.add(call);
    return {
      finishAttempt: (outcome) => this.#finishAttempt(call, outcome),
      [Symbol.dispose]: () => void this.#openCalls.delete(call),
    };
  }

  /**
   * Returns the fields for a request from the test's process, or undefined if it belongs to no call. If calls are
   * nested, the outermost one gets the request, as only that one would be repeated by a manager.
   */
  attribute(
    request: Pick<RequestInfo, 'verb' | 'resource'>,
  ): Pick<RequestInfo, 'sender' | 'reconcileCall'> | undefined {
    const [call] = this.#openCalls;
    // Watches and background writes come from other goroutines, and outlive the call.
    if (call === undefined || request.verb === 'watch' || isBackgroundResource(request))
      return undefined;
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
    const wasFaulted = requests.some(({ failure: fault }) => fault !== undefined);
    // A conflict means that another client has changed the object, and a manager reconciles after that change.
    const isRequeued =
      outcome === 'requeue' || requests.some(({ failure: fault }) => fault === 'conflict');
    // A manager also reconciles after the operator's own writes. Doing so in every run would break tests that check
    // one step at a time.
    const hasWritten = requests.some(({ wrote = [] }) => wrote.length > 0);
    const needsAttempt =
      number === this.#run.getCallToSettle() ? isRequeued || hasWritten : isRequeued && wasFaulted;
    const delayMs = firstDelayMs * 2 ** (call.attempts - 1);
    return {
      wasFaulted,
      retryAfterMs: needsAttempt && call.attempts < attemptsMax ? delayMs : undefined,
    };
  }
}
