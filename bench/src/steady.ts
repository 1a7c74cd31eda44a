// Background clients that write and read single keys on all members while a large request runs.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { held } from './children.js';
import { environment } from './trio.js';
import type { Trio } from './trio.js';

/** The child process needs the compiled file, even when tests import this module as TypeScript source. */
const program = join(import.meta.dirname, '../dist/steady-main.js');

/** A shorter window might contain no requests. */
const windowMinMs = 150;

/** The latency of each request, in milliseconds. */
export type Waits = { readonly writes: readonly number[]; readonly reads: readonly number[] };

export class SteadyClients implements Disposable {
  readonly #child: ChildProcess;

  constructor(cluster: Trio) {
    const urls = cluster.members.map(({ client: clientUrl }) => clientUrl);
    this.#child = held(fork(program, urls, { env: environment, execArgv: [] }));
  }

  /** Runs `work`, and returns its result with the clients' latencies during that time. */
  async during<T>(work: () => Promise<T>): Promise<{ readonly result: T; readonly waits: Waits }> {
    await this.#nextWindow();
    const [result] = await Promise.all([
      work(),
      new Promise((resolve) => setTimeout(resolve, windowMinMs)),
    ]);
    return { result, waits: await this.#nextWindow() };
  }

  async #nextWindow(): Promise<Waits> {
    const reply = once(this.#child, 'message');
    this.#child.send('next');
    const [latencies] = (await reply) as [Waits];
    return latencies;
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }
}
