// Interleaves long-running work, one step per event-loop iteration. However many large ranges are
// being read, other requests wait for at most one step.
import { failures } from '@corral/v3-protocol';
import { GrpcError } from '@corral/grpc';

type Cancelable = { onCancel: (() => void) | undefined };

export class Scheduler {
  readonly #defer: (run: () => void) => void;
  readonly #onFinished: () => void;
  readonly #queue: (() => void)[] = [];
  /**
   * True if a long task has started and the scheduler has not run a queued step since. Further
   * tasks must then queue.
   */
  #hasStartedWork = false;

  /** `defer` runs a function after pending I/O has been processed. */
  constructor(defer: (run: () => void) => void, onFinished: () => void) {
    this.#defer = defer;
    this.#onFinished = onFinished;
  }

  /**
   * Runs a generator, yielding to the event loop between its steps. The first step normally runs at
   * once. If that finishes the work, the value is returned without a promise, which is faster. The
   * work is abandoned if the client cancels.
   */
  run<Value>(steps: Generator<undefined, Value>, client?: Cancelable): Value | Promise<Value> {
    // Start at most one long task per event-loop iteration, because many requests may arrive in the
    // same one.
    if (!this.#hasStartedWork) {
      const first = steps.next();
      if (first.done === true) return first.value;
      this.#hasStartedWork = true;
    }
    return this.#finish(steps, client);
  }

  /** Calls `start` after `wait` resolves, unless the client has canceled by then. */
  async runBehind<Value>(
    wait: Promise<void>,
    start: () => Value | Promise<Value>,
    client: Cancelable,
  ): Promise<Value> {
    const cancellation = new CancellationListener(client);
    try {
      await wait;
    } finally {
      cancellation.detach();
    }
    if (cancellation.isCanceled) throw canceledError();
    return start();
  }

  /** Resolves when the caller may run its next step. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#queue.push(resolve) === 1) this.#defer(() => this.#runNext());
    });
  }

  #runNext(): void {
    this.#hasStartedWork = false;
    const resume = this.#queue.shift();
    if (this.#queue.length > 0) this.#defer(() => this.#runNext());
    resume?.();
  }

  async #finish<Value>(steps: Generator<undefined, Value>, client?: Cancelable): Promise<Value> {
    const cancellation = new CancellationListener(client);
    try {
      for (;;) {
        await this.next();
        if (cancellation.isCanceled) throw canceledError();
        const step = steps.next();
        if (step.done === true) return step.value;
      }
    } finally {
      cancellation.detach();
      // Let the generator release whatever it holds.
      steps.return(undefined as never);
      this.#onFinished();
    }
  }
}

/** Records whether a client cancels, and still notifies the client's previous listener. */
class CancellationListener {
  isCanceled = false;
  readonly #client: Cancelable | undefined;
  readonly #previousListener: Cancelable['onCancel'];

  constructor(client: Cancelable | undefined) {
    this.#client = client;
    this.#previousListener = client?.onCancel;
    if (client === undefined) return;
    client.onCancel = () => {
      this.isCanceled = true;
      this.#previousListener?.();
    };
  }

  detach(): void {
    if (this.#client !== undefined) this.#client.onCancel = this.#previousListener;
  }
}

/** Like `then`, but calls `callback` synchronously if `value` is not a promise. */
export function whenDone<Value, Result>(
  value: Value | Promise<Value>,
  callback: (value: Value) => Result,
): Result | Promise<Result> {
  return value instanceof Promise ? value.then(callback) : callback(value);
}

function canceledError(): GrpcError {
  const { code, message } = failures.requestCanceled;
  return new GrpcError(code, message);
}
