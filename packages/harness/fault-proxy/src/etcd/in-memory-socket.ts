// An in-process connection. Its two ends behave like sockets, but bypass the kernel.
import { Duplex } from 'node:stream';

type Callback = (error?: Error | null) => void;

export class InMemorySocket extends Duplex {
  #peer: InMemorySocket = this;
  /** The callback of the last write, kept until the peer is ready for more data (backpressure). */
  #pendingWrite: Callback | undefined;
  #isReset = false;

  static pair(): readonly [InMemorySocket, InMemorySocket] {
    const [first, second] = [new InMemorySocket(), new InMemorySocket()];
    first.#peer = second;
    second.#peer = first;
    return [first, second];
  }

  /** Destroys the socket so that the peer gets ECONNRESET instead of a normal end of stream. */
  resetAndDestroy(): this {
    this.#isReset = true;
    return this.destroy();
  }

  override _read(): void {
    this.#peer.#completeWrite();
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, callback: Callback): void {
    if (this.#peer.destroyed) callback(createResetError());
    else if (this.#peer.push(bytes)) callback();
    else this.#pendingWrite = callback;
  }

  override _final(callback: Callback): void {
    this.#peer.push(null);
    callback();
  }

  override _destroy(error: Error | null, callback: Callback): void {
    const peer = this.#peer;
    if (this.#isReset) peer.destroy(createResetError());
    else {
      peer.#completeWrite(createResetError());
      if (!peer.destroyed) peer.push(null);
    }
    callback(error);
  }

  #completeWrite(error?: Error): void {
    const callback = this.#pendingWrite;
    this.#pendingWrite = undefined;
    callback?.(error);
  }
}

function createResetError(): Error {
  return Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
}
