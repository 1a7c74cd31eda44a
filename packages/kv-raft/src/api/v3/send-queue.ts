// Keeps the messages of a stream in order, even though a large one takes several event-loop
// iterations to send.

export class SendQueue<Message> {
  readonly #write: (message: Message) => boolean | Promise<boolean>;
  readonly #onReady: () => void;
  readonly #onError: (error: unknown) => void;
  readonly #queue: Message[] = [];
  #isBusy = false;
  #onEnd: (() => void) | undefined;

  /**
   * `write` sends one message, and returns false on backpressure. For a large message it returns a
   * promise, which settles once the message is sent.
   * `onReady` is called when the queue has emptied, unless the last `write` returned false.
   */
  constructor(
    write: (message: Message) => boolean | Promise<boolean>,
    onReady: () => void,
    onError: (error: unknown) => void,
  ) {
    this.#write = write;
    this.#onReady = onReady;
    this.#onError = onError;
  }

  /** True while a large message is being sent. Other messages queue up meanwhile. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Always accepts the message. Returns false if the caller should wait before sending the next. */
  send(message: Message): boolean {
    if (this.#isBusy) {
      this.#queue.push(message);
      return false;
    }
    const canContinue = this.#write(message);
    if (!(canContinue instanceof Promise)) return canContinue;
    this.#isBusy = true;
    canContinue
      .then((isWritable) => this.#flushQueue(isWritable))
      .catch((error: unknown) => {
        // Drop the queued messages, so that `onError` can end the stream immediately.
        this.#isBusy = false;
        this.#queue.length = 0;
        this.#onError(error);
      });
    return false;
  }

  /**
   * Calls `callback` once all queued messages are sent. If a callback is already waiting, the new
   * one is ignored.
   */
  end(callback: () => void): void {
    if (this.#isBusy) this.#onEnd ??= callback;
    else callback();
  }

  #flushQueue(canContinue: boolean): void {
    this.#isBusy = false;
    let isWritable = canContinue;
    while (this.#queue.length > 0) {
      isWritable = this.send(this.#queue.shift() as Message);
      if (this.isBusy) return;
    }
    this.#onEnd?.();
    if (isWritable) this.#onReady();
  }
}
