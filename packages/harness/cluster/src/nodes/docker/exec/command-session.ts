// Runs one command in a container again and again, through a shell that stays open. A new exec for
// each run would cost the engine several times as much as a short command itself.
import { PassThrough } from 'node:stream';
import type { Duplex, Readable } from 'node:stream';
import type { Engine } from '@corral/images/engine';
import type { Clock } from '@corral/kit';
import { SharedQuery } from '../../../model/runtime/shared-query.js';
import type { ExecResult } from './exec.js';

/** A connection to the shell in the container. Destroying `socket` ends the program's input. */
type Connection = { readonly socket: Duplex; readonly stdout: Readable };

type CommandSessionOptions = {
  readonly command: string;
  readonly connect: (args: readonly string[]) => Promise<Connection>;
  readonly clock: Clock;
};

/**
 * A shell loop that runs the command `$0` once for each line of input. Each response is the command's output,
 * a NUL, and the exit code. The shell exits when its input ends, so it does not outlive the daemon. A command
 * that checks for CORRAL_SESSION may keep running, and serve the following requests itself in the same
 * format.
 */
const loopScript = String.raw`while read -r _; do CORRAL_SESSION=1 "$0" 2>/dev/null; printf '\0%s\n' $?; done`;
/**
 * How long to wait for the shell. A connection can break without being closed, for example while the engine's
 * virtual machine is suspended.
 */
const responseTimeoutMs = 30_000;

export class CommandSession {
  readonly #options: CommandSessionOptions;
  readonly #runs = new SharedQuery(() => this.#runNow());
  #connection: Connection | undefined;

  constructor(options: CommandSessionOptions) {
    this.#options = options;
  }

  /**
   * Runs the command, which must be safe to repeat. Its stderr is dropped. Rejects if the shell cannot start
   * or exits.
   */
  run(): Promise<ExecResult> {
    return this.#runs.run();
  }

  async #runNow(): Promise<ExecResult> {
    // Try the existing shell first, and open a new one if that fails. The shell may have died when the
    // container restarted, which the engine can report late.
    const reusedResult = this.#connection && (await this.#request(this.#connection));
    if (reusedResult !== undefined) return reusedResult;
    const { command } = this.#options;
    this.#connection = await this.#connect();
    const { socket, stdout } = this.#connection;
    stdout.setEncoding('utf8');
    socket.on('error', () => undefined).on('end', () => socket.destroy());
    const result = await this.#request(this.#connection);
    if (result === undefined) throw new Error(`the shell that runs ${command} has exited`);
    return result;
  }

  #connect(): Promise<Connection> {
    const { command, connect, clock } = this.#options;
    const connecting = connect(['sh', '-c', loopScript, command]);
    return new Promise((resolve, reject) => {
      const onTimeout = (): void => {
        reject(new Error(`the shell that runs ${command} did not start in time`));
        connecting.then(({ socket }) => socket.destroy()).catch(() => undefined);
      };
      const timer = clock.setTimer(responseTimeoutMs, onTimeout, { background: true });
      connecting.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  /**
   * Makes the shell run the command once. Returns undefined if the connection closes before the response
   * arrives.
   */
  #request({ socket, stdout }: Connection): Promise<ExecResult | undefined> {
    if (socket.destroyed) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      let output = '';
      const timer = this.#options.clock.setTimer(responseTimeoutMs, () => socket.destroy(), {
        background: true,
      });
      const finish = (result: ExecResult | undefined): void => {
        timer.cancel();
        stdout.off('data', onData);
        socket.off('close', onClose);
        resolve(result);
      };
      const onClose = (): void => finish(undefined);
      const onData = (chunk: string): void => {
        output += chunk;
        const [text = '', ...trailers] = output.split('\0');
        const code = trailers.at(-1) ?? '';
        if (/^\d+\n$/.test(code)) finish({ code: Number(code), stdout: text, stderr: '' });
      };
      stdout.on('data', onData);
      socket.on('close', onClose).write('\n');
    });
  }
}

export async function connectExec(
  { docker }: Engine,
  container: string,
  args: readonly string[],
): Promise<Connection> {
  const exec = await docker
    .getContainer(container)
    .exec({ Cmd: [...args], AttachStdin: true, AttachStdout: true, AttachStderr: true });
  const socket = await exec.start({ hijack: true, stdin: true });
  const stdout = new PassThrough();
  docker.modem.demuxStream(socket, stdout, new PassThrough().resume());
  return { socket, stdout };
}
