// The server side of Ginkgo's protocol for parallel runs. A worker process asks its coordinator which group of specs
// to run next, and posts its reports there. Corral acts as the coordinator of a single worker, so that it can run
// groups in any order and any number of times, without changing the suite.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { collectLimited } from '@corral/kit';
import { outputBytesMax } from '../files.js';
import type { Invocation } from '../runner.js';
import type { ProgressReport, SpecReport } from './report.js';

export type WorkerListener = {
  /** Resolves to the index of the group that the worker runs next, or to `noMoreGroups`. */
  chooseGroup(): number | Promise<number>;
  /** Receives the report of a finished spec or suite node. The worker waits until the returned promise resolves. */
  onSpecReport(report: SpecReport): void | Promise<void>;
  onSuiteStart?(): void;
  onProgressReport?(report: ProgressReport): void;
};

/**
 * A group index that is beyond the last group of any suite. It makes the worker run the suite's teardown and
 * exit.
 */
export const noMoreGroups = 2 ** 31 - 1;

export class Coordinator implements Disposable {
  readonly #server: Server;
  readonly #listener: WorkerListener;
  /** A secret prefix for all URL paths, so that other users of this machine cannot post reports. */
  readonly #prefix = `/${randomUUID()}`;
  #isAborted = false;

  private constructor(listener: WorkerListener) {
    this.#listener = listener;
    // Never close an idle connection. Go does not retry a POST that races with the close.
    this.#server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
      if (this.#isAborted && request.url === `${this.#prefix}/abort`) response.statusCode = 410;
      this.#respond(request).then(
        (body) => response.end(JSON.stringify(body)),
        () => response.destroy(),
      );
    });
  }

  static async open(listener: WorkerListener): Promise<Coordinator> {
    const coordinator = new Coordinator(listener);
    await once(coordinator.#server.listen(0, '127.0.0.1'), 'listening');
    return coordinator;
  }

  /** The flags and variables that make a test binary a worker of this coordinator. */
  get worker(): { readonly flags: readonly string[]; readonly env: Invocation['env'] } {
    const { port } = this.#server.address() as AddressInfo;
    const flags = [
      // Claim that there are two workers, because Ginkgo only contacts a coordinator if there are several.
      '-ginkgo.parallel.total=2',
      '-ginkgo.parallel.process=1',
      `-ginkgo.parallel.host=http://127.0.0.1:${port}${this.#prefix}`,
      // Keep Ginkgo from intercepting stdout, which would hide a panic that ends the process.
      '-ginkgo.output-interceptor-mode=none',
    ];
    return { flags, env: { GINKGO_PARALLEL_PROTOCOL: 'HTTP' } };
  }

  /** Makes the worker skip the rest of its group. The worker polls `/abort` regularly, and also before each spec. */
  abort(): void {
    this.#isAborted = true;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #respond(request: IncomingMessage): Promise<object> {
    const readBody = async <T>(): Promise<T> =>
      JSON.parse(String(await collectLimited(request, outputBytesMax))) as T;
    switch (request.url ?? '') {
      case `${this.#prefix}/counter`:
        return { Index: await this.#listener.chooseGroup() };
      case `${this.#prefix}/did-run`:
        await this.#listener.onSpecReport(await readBody());
        return {};
      case `${this.#prefix}/progress-report`:
        this.#listener.onProgressReport?.(await readBody());
        return {};
      case `${this.#prefix}/suite-will-begin`:
        this.#listener.onSuiteStart?.();
    }
    await once(request.resume(), 'end');
    // Respond to all remaining requests with success. Ginkgo may ask about the other workers, which do not exist.
    return { SuiteSucceeded: true };
  }
}
