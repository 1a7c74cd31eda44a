// Interleaves long-running work, one step per event-loop iteration. However many large ranges are
// being read, other requests wait for at most one step.
import { failures } from '@corral/etcd3';
import { GrpcError } from '@corral/grpc';

/** A client that waits for work and may cancel it. */
type Waiting = { onCancel: (() => void) | undefined };

export class Scheduler {
  readonly #defer: (run: () => void) => void;
  readonly #onFinished: () => void;
  readonly #waiting: (() => void)[] = [];
  /** True if long-running work has started in this iteration. Further work must then queue. */
  #hasBegun = false;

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
  run<Value>(parts: Generator<undefined, Value>, client?: Waiting): Value | Promise<Value> {
    // Run only one first step at once, because many requests may arrive in the same iteration.
    if (!this.#hasBegun) {
      const first = parts.next();
      if (first.done === true) return first.value;
      this.#hasBegun = true;
    }
    return this.#finish(parts, client);
  }

  /** Calls `start` after `wait` resolves, unless the client has canceled by then. */
  async runBehind<Value>(
    wait: Promise<void>,
    begin: () => Value | Promise<Value>,
    client: Waiting,
  ): Promise<Value> {
    const presence = new Presence(client);
    try {
      await wait;
    } finally {
      presence.forget();
    }
    if (presence.isOver) throw canceled();
    return begin();
  }

  /** Resolves when the caller may run its next step. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) this.#defer(() => this.#call());
    });
  }

  #call(): void {
    this.#hasBegun = false;
    const turn = this.#waiting.shift();
    if (this.#waiting.length > 0) this.#defer(() => this.#call());
    turn?.();
  }

  async #finish<Value>(parts: Generator<undefined, Value>, client?: Waiting): Promise<Value> {
    const presence = new Presence(client);
    try {
      for (;;) {
        await this.next();
        if (presence.isOver) throw canceled();
        const part = parts.next();
        if (part.done === true) return part.value;
      }
    } finally {
      presence.forget();
      // Let the generator release whatever it holds.
      parts.return(undefined as never);
      this.#onFinished();
    }
  }
}

/** Records whether a client cancels, and still notifies the client's previous listener. */
class Presence {
  isOver = false;
  readonly #client: Waiting | undefined;
  readonly #tell: Waiting['onCancel'];

  constructor(client: Waiting | undefined) {
    this.#client = client;
    this.#tell = client?.onCancel;
    if (client === undefined) return;
    client.onCancel = () => {
      this.isOver = true;
      this.#tell?.();
    };
  }

  forget(): void {
    if (this.#client !== undefined) this.#client.onCancel = this.#tell;
  }
}

/** Like `then`, but calls `callback` synchronously if `value` is not a promise. */
export function whenDone<Value, Result>(
  value: Value | Promise<Value>,
  use: (value: Value) => Result,
): Result | Promise<Result> {
  return value instanceof Promise ? value.then(use) : use(value);
}

function canceled(): GrpcError {
  const { code, message } = failures.requestCanceled;
  return new GrpcError(code, message);
}
