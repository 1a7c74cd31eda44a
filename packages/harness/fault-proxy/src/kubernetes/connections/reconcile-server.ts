// When a test calls `Reconcile` directly, Corral's Go wrapper (plugins/go/reconcile.go in the search package)
// reports the call to this server. A call lasts as long as its connection, so it also ends if the reconciler
// panics.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Clock } from '@corral/kit';
import type { CallKind, DirectCall } from '../injection/direct-calls.js';

type ReconcileServerOptions = {
  readonly clock: Clock;
  readonly startCall: (kind: CallKind) => DirectCall;
  /** Awaited before a foreground call returns to the test. */
  readonly beforeReturn: () => Promise<unknown>;
};

export class ReconcileServer {
  readonly #options: ReconcileServerOptions;
  readonly #server = createServer({ noDelay: true }, (socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();

  constructor(options: ReconcileServerOptions) {
    this.#options = options;
  }

  /** Listens on a free loopback port, and returns the address as `host:port`. */
  async listen(): Promise<string> {
    await once(this.#server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #serve(socket: Socket): Promise<void> {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#sockets.delete(socket));
    try {
      socket.end(await this.#runAttempts(socket));
    } catch {
      // The test's process has exited, or the run has already failed with an internal error.
      socket.destroy();
    }
  }

  /**
   * Tells the Go wrapper to call `Reconcile` until no retry is needed, and returns the final message for the
   * wrapper. The `DirectCall` is closed before that message is sent, so that the test's next request is not
   * attributed to it.
   */
  async #runAttempts(socket: Socket): Promise<string> {
    const { clock, startCall, beforeReturn } = this.#options;
    const lines = createInterface(socket)[Symbol.asyncIterator]();
    const kind = (await lines.next()).value === 'foreground' ? 'foreground' : 'background';
    using call = startCall(kind);
    socket.write('call false\n');
    for await (const line of lines) {
      const outcome = line === 'requeue' ? line : 'done';
      const { wasFaulted, retryAfterMs } = call.finishAttempt(outcome);
      if (retryAfterMs === undefined) {
        if (kind === 'foreground') await beforeReturn();
        return `return ${wasFaulted}\n`;
      }
      await clock.sleep(retryAfterMs);
      socket.write(`call ${wasFaulted}\n`);
    }
    return '';
  }
}
