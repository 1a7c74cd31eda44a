// A D-Bus client for a direct connection to one peer, without a bus daemon. A call connects if
// there is no connection. (D-Bus Specification, "Authentication Protocol")
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Clock, Timer } from '@corral/kit';
import { decodeMessage, encodeCall } from './dbus-message.js';
import type { DbusMessage, MethodCall } from './dbus-message.js';

type DbusListener = {
  readonly onSignal: (member: string) => void;
  /** Called when the connection ends or cannot be opened. Signals are lost until the next call. */
  readonly onClose: () => void;
};

type PendingCall = {
  readonly data: Buffer;
  readonly timer: Timer;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
};

/** Long enough that an overloaded peer is not taken for a broken one. */
const callTimeoutMs = 90_000;

export class DbusClient {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #listeners = new Set<DbusListener>();
  readonly #pending = new Map<number, PendingCall>();
  #socket: Socket | undefined;
  #isAuthenticated = false;
  #input: Buffer = Buffer.alloc(0);
  #serial = 0;

  constructor(path: string, clock: Clock) {
    this.#path = path;
    this.#clock = clock;
  }

  /** Resolves with the method's return value. Rejects on an error response or a broken connection. */
  call(call: MethodCall): Promise<unknown> {
    const socket = (this.#socket ??= this.#connect());
    this.#serial = (this.#serial % 0xffff_ffff) + 1;
    const data = encodeCall(this.#serial, call);
    if (this.#isAuthenticated) socket.write(data);
    return new Promise((resolve, reject) => {
      const timer = this.#clock.setTimer(callTimeoutMs, () => socket.destroy());
      this.#pending.set(this.#serial, { data, timer, resolve, reject });
    });
  }

  /** Returns a function that unsubscribes. Without listeners, the connection closes when it is idle. */
  subscribe(listener: DbusListener): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      this.#closeIfIdle();
    };
  }

  #connect(): Socket {
    const socket = connect(this.#path);
    const user = Buffer.from(String(process.geteuid?.())).toString('hex');
    // Send only the authentication now. Method calls are held until systemd responds, because it can
    // overlook a call that arrives together with BEGIN.
    socket.write(`\0AUTH EXTERNAL ${user}\r\nBEGIN\r\n`);
    socket.on('data', (data: Buffer) => {
      try {
        this.#receive(socket, data);
      } catch {
        socket.destroy();
      }
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      if (this.#socket === socket) this.#close();
    });
    return socket;
  }

  #receive(socket: Socket, data: Buffer): void {
    this.#input = Buffer.concat([this.#input, data]);
    if (!this.#isAuthenticated) {
      const lineEnd = this.#input.indexOf('\r\n');
      if (lineEnd === -1) return;
      if (this.#input.toString('latin1', 0, 3) !== 'OK ') throw new Error('access denied');
      this.#input = this.#input.subarray(lineEnd + 2);
      this.#isAuthenticated = true;
      for (const call of this.#pending.values()) socket.write(call.data);
    }
    for (let next = decodeMessage(this.#input); next; next = decodeMessage(this.#input)) {
      this.#input = this.#input.subarray(next.length);
      this.#dispatch(next.message);
    }
    this.#closeIfIdle();
  }

  #dispatch(message: DbusMessage): void {
    if (message.kind === 'other') return;
    if (message.kind === 'signal') {
      for (const { onSignal } of this.#listeners) onSignal(message.member);
      return;
    }
    const call = this.#pending.get(message.replySerial);
    this.#pending.delete(message.replySerial);
    call?.timer.cancel();
    if (message.kind === 'return') call?.resolve(message.value);
    else call?.reject(new Error(String(message.value)));
  }

  #closeIfIdle(): void {
    if (this.#listeners.size === 0 && this.#pending.size === 0) this.#close();
  }

  #close(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    this.#isAuthenticated = false;
    this.#input = Buffer.alloc(0);
    for (const { timer, reject } of this.#pending.values()) {
      timer.cancel();
      reject(new Error(`no response from ${this.#path}`));
    }
    this.#pending.clear();
    for (const { onClose } of this.#listeners) onClose();
  }
}
