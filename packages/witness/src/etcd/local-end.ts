// An in-process connection. Its two ends behave like sockets, but bypass the kernel.
import { Duplex } from 'node:stream';

type Done = (error?: Error | null) => void;

export class LocalEnd extends Duplex {
  #other: LocalEnd = this;
  /** The callback of the last write, kept until the peer is ready for more data (backpressure). */
  #unread: Done | undefined;
  #isReset = false;

  static pair(): readonly [LocalEnd, LocalEnd] {
    const [one, other] = [new LocalEnd(), new LocalEnd()];
    one.#other = other;
    other.#other = one;
    return [one, other];
  }

  /** Destroys the socket so that the peer gets ECONNRESET instead of a normal end of stream. */
  resetAndDestroy(): this {
    this.#isReset = true;
    return this.destroy();
  }

  override _read(): void {
    this.#other.#goOn();
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, done: Done): void {
    if (this.#other.destroyed) done(resetError());
    else if (this.#other.push(bytes)) done();
    else this.#unread = done;
  }

  override _final(done: Done): void {
    this.#other.push(null);
    done();
  }

  override _destroy(error: Error | null, done: Done): void {
    const other = this.#other;
    if (this.#isReset) other.destroy(resetError());
    else {
      other.#goOn(resetError());
      if (!other.destroyed) other.push(null);
    }
    done(error);
  }

  #goOn(error?: Error): void {
    const done = this.#unread;
    this.#unread = undefined;
    done?.(error);
  }
}

function resetError(): Error {
  return Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
}
