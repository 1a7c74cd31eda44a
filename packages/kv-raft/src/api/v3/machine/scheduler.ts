// Long work for many clients, one part a turn of the event loop: however many lists are read at once, all others
// wait for one part only.
import { failures } from '@corral/etcd3';
import { GrpcError } from '@corral/grpc';

/** The client that waits for the work. */
type Waiting = { onCancel: (() => void) | undefined };

export class Scheduler {
  readonly #defer: (run: () => void) => void;
  readonly #onFinished: () => void;
  readonly #waiting: (() => void)[] = [];
  /** A long work began in this turn: further ones wait for a turn of their own. */
  #hasBegun = false;

  /** `defer` runs a function behind the input that is there. */
  constructor(defer: (run: () => void) => void, onFinished: () => void) {
    this.#defer = defer;
    this.#onFinished = onFinished;
  }

  /**
   * Does work that pauses by itself. Its first part is done at once, and where that was all, the value is no promise,
   * since promises cost time. It ends when the client is gone.
   */
  run<Value>(parts: Generator<undefined, Value>, client?: Waiting): Value | Promise<Value> {
    // Many clients may come in the same turn.
    if (!this.#hasBegun) {
      const first = parts.next();
      if (first.done === true) return first.value;
      this.#hasBegun = true;
    }
    return this.#finish(parts, client);
  }

  /** Begins when `wait` resolves, and not at all for a client that has left by then. */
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

  /** Resolves when it is the caller's turn to do a part. */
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
      // It may hold something.
      parts.return(undefined as never);
      this.#onFinished();
    }
  }
}

/** Hears whether a client leaves. Whoever listened before hears it, too. */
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

/** Uses a value at once where it is there. */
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
