// Receives the calls of the shims. A call that runs tests is queued, and its shim waits until it is released.
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { RunnerContext } from '../runners/runner.js';
import { writeShims } from './shims.js';

export type ShimCall = Pick<RunnerContext, 'cwd' | 'env'> & { readonly words: readonly string[] };

export type WaitingShim = {
  readonly call: ShimCall;
  /** False once the shim has been released or killed. */
  isWaiting(): boolean;
  /** Makes the shim exit with this code. */
  release(code: number): void;
};

/** The response that makes a shim run the real program. */
const passThrough = '\n';

export class ShimServer {
  readonly #isTestCommand: (call: ShimCall) => boolean;
  readonly #secret = randomUUID();
  readonly #server = createServer((socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  readonly #queue: WaitingShim[] = [];
  readonly #events = new EventEmitter();
  #finalCode: number | undefined;

  constructor(isTestCommand: (call: ShimCall) => boolean) {
    this.#isTestCommand = isTestCommand;
  }

  /** Starts listening, and writes the shims below `dir`. Returns the directory to add to PATH. */
  async start(dir: string, env: RunnerContext['env']): Promise<string> {
    await once(this.#server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
    const { port } = this.#server.address() as AddressInfo;
    return writeShims(dir, { env, port, secret: this.#secret });
  }

  /** Resolves with the next shim that waits. There is more than one if a wrapper runs its tests in parallel. */
  async next(): Promise<WaitingShim> {
    for (;;) {
      const shim = this.#queue.shift();
      if (shim !== undefined) return shim;
      await once(this.#events, 'call');
    }
  }

  /** Makes all queued and future test commands exit with this code. */
  releaseAll(code: number): void {
    this.#finalCode = code;
    for (const shim of this.#queue.splice(0)) shim.release(code);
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
      const reader = createInterface(socket).on('error', () => undefined);
      const [line] = (await once(reader, 'line')) as [string];
      const { secret, ...call } = JSON.parse(line) as ShimCall & { readonly secret: string };
      if (secret !== this.#secret) throw new Error('the request is not from a shim');
      if (!this.#isTestCommand(call)) return void socket.end(passThrough);
      const release = (code: number): void => void socket.end(String(code));
      if (this.#finalCode !== undefined) return void socket.end(String(this.#finalCode));
      this.#queue.push({ call, isWaiting: () => socket.writable, release });
      this.#events.emit('call');
    } catch {
      socket.destroy();
    }
  }
}
