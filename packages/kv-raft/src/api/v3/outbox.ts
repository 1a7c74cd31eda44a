// Keeps the messages of a stream in order, even though a large one takes several event-loop
// iterations to send.

export class Outbox<Message> {
  readonly #put: (message: Message) => boolean | Promise<boolean>;
  readonly #onFree: () => void;
  readonly #onError: (error: unknown) => void;
  readonly #waiting: Message[] = [];
  #isBusy = false;
  #end: (() => void) | undefined;

  /**
   * `write` sends a message and returns false on backpressure. If it returns a promise, that
   * settles once the message is sent. `onReady` is called when the queue has emptied, unless the
   * last `write` returned false.
   */
  constructor(
    put: (message: Message) => boolean | Promise<boolean>,
    onFree: () => void,
    onError: (error: unknown) => void,
  ) {
    this.#put = put;
    this.#onFree = onFree;
    this.#onError = onError;
  }

  /** True while a large message is being sent. Other messages queue up meanwhile. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Always accepts the message. Returns false if the caller should wait before sending the next. */
  send(message: Message): boolean {
    if (this.#isBusy) {
      this.#waiting.push(message);
      return false;
    }
    const takesMore = this.#put(message);
    if (!(takesMore instanceof Promise)) return takesMore;
    this.#isBusy = true;
    takesMore
      .then((more) => this.#goOn(more))
      .catch((error: unknown) => {
        // `onError` ends the stream, and that must not wait for the queue.
        this.#isBusy = false;
        this.#waiting.length = 0;
        this.#onError(error);
      });
    return false;
  }

  /** Runs `end` after all queued messages. If it is called again meanwhile, the first callback wins. */
  end(end: () => void): void {
    if (this.#isBusy) this.#end ??= end;
    else end();
  }

  #goOn(takesMore: boolean): void {
    this.#isBusy = false;
    let more = takesMore;
    while (this.#waiting.length > 0) {
      more = this.send(this.#waiting.shift() as Message);
      if (this.isBusy) return;
    }
    this.#end?.();
    if (more) this.#onFree();
  }
}
