// The server to which the shims report their calls. A shim is a script on PATH that replaces a test runner (see
// shims.ts). A call that runs tests is queued, and its shim waits until Corral releases it.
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
    /** Whether stdout or stderr goes to a file or a pipe. */
    readonly isCaptured: boolean;
    /** Whether stdout and stderr have the same destination. */
    readonly isMerged: boolean;
    /** The paths of the files to which stdout and stderr are redirected. They are only known on Linux. */
    readonly files: readonly string[];
  };
};

/**
 * Tells a waiting shim how to finish: it prints the contents of `stdoutFile` and `stderrFile`, and exits with
 * `code`.
 */
export type ShimResponse = {
  readonly code: number;
  readonly stdoutFile?: string;
  readonly stderrFile?: string;
};

export type WaitingShim = {
  readonly call: ShimCall;
  /** Whether the shim is still waiting for its response. It no longer is once it has been released or killed. */
  isWaiting(): boolean;
  /** Sends the response that lets the shim exit. It has no effect if the shim is no longer waiting. */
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

  /**
   * Resolves to the next shim that is waiting with a test command. Several may be queued if the wrapper runs its
   * test commands in parallel.
   */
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
