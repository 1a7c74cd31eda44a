// One process of the user's client program. It reads a JSON request per line, and responds with one line.
import type { ChildProcess } from 'node:child_process';
import {
  LineSplitter,
  errorMessage,
  spawnGuarded,
  truncateAtWord,
  tryOrUndefined,
} from '@corral/kit';
import { ContractError } from '../workload/service-calls.js';
import { createClientPipes } from './client-pipes.js';
import { summarizeError } from './error-summary.js';

export type ClientCommand = {
  /** A command line for `sh`. */
  readonly command: string;
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Receives what the program prints on stderr, and the errors in its responses. */
  readonly log: (chunk: Buffer) => void;
};

const responseTypes = ['ok', 'fail', 'unknown', 'unsupported'] as const;

export type ClientResponse = {
  readonly id: number;
  readonly type: (typeof responseTypes)[number];
  readonly value?: unknown;
  readonly error?: unknown;
  /** What the client declares in its response to `setup`. */
  readonly features?: unknown;
};

/** Fits the final read of a check with the maximum number of operations. */
const lineBytesMax = 128 * 1024 ** 2;
const quoteLengthMax = 200;
/** Fits the 1,024 stack frames that a JVM prints at most. */
const stderrLengthMax = 256 * 1024;

export class ClientProcess {
  /** Resolves when the process has ended, to its exit status and a summary of its stderr. */
  readonly exited: Promise<string>;
  readonly #child: ChildProcess;
  readonly #streams: Pick<ChildProcess, 'stdin' | 'stdout' | 'stderr'>;
  readonly #broken = new AbortController();
  #pending: PromiseWithResolvers<ClientResponse> | undefined;
  #lastId = 0;
  #isKilled = false;

  constructor({ command, cwd, environment: env, log }: ClientCommand) {
    using pipes = createClientPipes();
    const child = spawnGuarded(['/bin/sh', '-c', command], 'pipe', {
      cwd,
      env,
      stdio: pipes?.childFds,
    });
    this.#child = child;
    this.#streams = pipes ?? child;
    const { stdin, stdout, stderr } = this.#streams;
    const lines = new LineSplitter(lineBytesMax);
    let errorOutput = '';
    // Ignore write errors. They mean that the process has ended, which `exited` reports.
    stdin?.on('error', () => undefined);
    stdout?.on('data', (chunk: Buffer) => {
      for (const { text } of lines.push(chunk)) this.#receive(text.trim());
    });
    stderr?.on('data', (chunk: Buffer) => {
      errorOutput += chunk.toString();
      if (errorOutput.length > 2 * stderrLengthMax)
        errorOutput = errorOutput.slice(-stderrLengthMax);
      log(chunk);
    });
    const ended = new Promise<string>((resolve) => {
      child.once('error', (error) => resolve(`cannot be started: ${errorMessage(error)}`));
      child.once('close', (code, signal) => resolve(`exited with ${signal ?? `code ${code}`}`));
    });
    const drained = (pipes ? [pipes.stdout, pipes.stderr] : []).map(
      (stream) => new Promise((resolve) => void stream.once('close', resolve)),
    );
    this.exited = Promise.all([ended, ...drained]).then(([status]) => {
      stdin?.destroy();
      const summary = summarizeError(errorOutput);
      return `${status}${summary && `: ${summary}`}`;
    });
    void this.exited.then((status) => this.#pending?.reject(new Error(`the client ${status}`)));
  }

  /** Aborts with a `ContractError` if the program prints anything but a response. */
  get broken(): AbortSignal {
    return this.#broken.signal;
  }

  get isKilled(): boolean {
    return this.#isKilled;
  }

  /** The process must be running, and have no request in flight. Rejects if it ends without a response. */
  send(request: object): Promise<ClientResponse> {
    this.#lastId += 1;
    this.#streams.stdin?.write(`${JSON.stringify({ id: this.#lastId, ...request })}\n`);
    this.#pending = Promise.withResolvers();
    return this.#pending.promise;
  }

  closeStdin(): void {
    this.#streams.stdin?.destroy();
  }

  kill(): void {
    this.#isKilled = true;
    this.#child.kill('SIGKILL');
    // Close the pipes explicitly, because a daemon that the program has started may keep them open.
    const { stdin, stdout, stderr } = this.#streams;
    for (const stream of [stdin, stdout, stderr, ...this.#child.stdio]) stream?.destroy();
  }

  #receive(line: string): void {
    if (line === '' || this.#isKilled) return;
    const pending = this.#pending;
    this.#pending = undefined;
    const response = tryOrUndefined(() => JSON.parse(line) as ClientResponse | null);
    if (pending && response?.id === this.#lastId && responseTypes.includes(response.type)) {
      pending.resolve(response);
      return;
    }
    const expectation =
      pending === undefined
        ? 'it had no request to respond to'
        : `the response must be a JSON object with "id": ${this.#lastId} and one of these as its "type": ${responseTypes.join(', ')}`;
    const error = new ContractError(
      'E_USAGE',
      `the client printed '${truncateAtWord(line, quoteLengthMax)}', but ${expectation}`,
      {
        remedies: ['make the client print one line for each request, and anything else on stderr'],
      },
    );
    this.#broken.abort(error);
    pending?.reject(error);
    this.kill();
  }
}
