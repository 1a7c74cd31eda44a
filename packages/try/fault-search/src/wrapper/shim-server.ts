// Receives the calls of the shims. A call that runs tests is queued, and its shim waits until it is released.
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { RunnerContext } from '../runners/runner.js';
import { writeShims } from './shims.js';

export type ShimCall = Pick<RunnerContext, 'cwd' | 'env'> & {
  readonly words: readonly string[];
  /** Where the wrapper sends the command's stdout and stderr. */
  readonly output: {
    /** Whether one of them goes to a file or a pipe. */
    readonly isCaptured: boolean;
    /** Whether both go to the same place. */
    readonly isMerged: boolean;
    /** The paths of the files. They are only known on Linux. */
    readonly files: readonly string[];
  };
};

/** The shim prints the contents of the files, and exits with the code. */
export type ShimResponse = {
  readonly code: number;
  readonly stdoutFile?: string;
  readonly stderrFile?: string;
};

export type WaitingShim = {
  readonly call: ShimCall;
  /** False once the shim has been released or killed. */
  isWaiting(): boolean;
  /** Has no effect on a shim that no longer waits. */
  release(response: ShimResponse): void;
};

/** The response that makes a shim run the real program. */
const passThrough = '{}';

export class ShimServer {
  readonly #isTestCommand: (call: ShimCall) => boolean;
  readonly #secret = randomUUID();
  readonly #server = createServer((socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  readonly #queue: WaitingShim[] = [];
  readonly #shims: WaitingShim[] = [];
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

  /** Makes all waiting and future test commands exit with this code. */
  releaseAll(code: number): void {
    this.#finalCode = code;
    this.#queue.length = 0;
    for (const shim of this.#shims.splice(0)) shim.release({ code });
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
      const release = (response: ShimResponse): void => {
        if (socket.writable) socket.end(JSON.stringify(response));
      };
      if (this.#finalCode !== undefined) {
        release({ code: this.#finalCode });
        return;
      }
      const shim = { call, isWaiting: () => socket.writable, release };
      this.#shims.push(shim);
      this.#queue.push(shim);
      this.#events.emit('call');
    } catch {
      socket.destroy();
    }
  }
}
