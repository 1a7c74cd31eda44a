// Keeps the messages of a stream in their order, though a long one takes several turns before the next may go.

export class Outbox<Message> {
  readonly #put: (message: Message) => boolean | Promise<boolean>;
  readonly #onFree: () => void;
  readonly #onError: (error: unknown) => void;
  readonly #waiting: Message[] = [];
  #isBusy = false;
  #end: (() => void) | undefined;

  /**
   * `write` sends a message and gives false when the next one is to wait; a promise settles when the message is
   * out. `onReady` hears when messages may come again, unless `write` has said false.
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

  /** A long message is on its way, and others wait behind it. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** False: the message is taken, and the next one is to wait. */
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
        // Whoever hears of it ends the stream, which waits for nothing any more.
        this.#isBusy = false;
        this.#waiting.length = 0;
        this.#onError(error);
      });
    return false;
  }

  /** Runs `end` behind all messages; the first one counts. */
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
