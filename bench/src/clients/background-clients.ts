// Background clients that write and read single keys on all members while a large request runs.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { trackChild } from '../harness/child-processes.js';
import { environment } from '../harness/bench-cluster.js';
import type { BenchCluster } from '../harness/bench-cluster.js';

/** In dist/, because tests import this module from src/, and Node cannot run the TypeScript source. */
const childScript = join(import.meta.dirname, '../../dist/clients/background-clients-main.js');

/** A shorter measurement might contain no requests. */
const windowMinMs = 150;

/** The latency of each request, in milliseconds. */
export type Latencies = { readonly writes: readonly number[]; readonly reads: readonly number[] };

export class BackgroundClients implements Disposable {
  readonly #child: ChildProcess;

  constructor(cluster: BenchCluster) {
    const urls = cluster.members.map(({ clientUrl }) => clientUrl);
    this.#child = trackChild(fork(childScript, urls, { env: environment, execArgv: [] }));
  }

  async measureDuring<T>(
    work: () => Promise<T>,
  ): Promise<{ readonly result: T; readonly latencies: Latencies }> {
    await this.#nextWindow();
    const [result] = await Promise.all([
      work(),
      new Promise((resolve) => setTimeout(resolve, windowMinMs)),
    ]);
    return { result, latencies: await this.#nextWindow() };
  }

  async #nextWindow(): Promise<Latencies> {
    const reply = once(this.#child, 'message');
    this.#child.send('next');
    const [latencies] = (await reply) as [Latencies];
    return latencies;
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }
}
