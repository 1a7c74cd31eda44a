// A pool of API servers that outlive a test run. Each has one user at a time, and is reset between
// uses.
import { once } from 'node:events';
import type { ChangeLog } from '../changes/change-log.js';
import { PooledServer } from './pooled-server.js';
import type { PooledServerOptions, ServerSpec } from './pooled-server.js';

/** The maximum number of idle servers to keep. Each uses about 300 MB of memory. */
const idleMax = 2;
/**
 * How many consecutive boot failures make the pool give up on a spec. A single failure may just
 * mean that the host was busy.
 */
const failuresMax = 2;

export class ServerPool {
  readonly #options: PooledServerOptions & { readonly log: ChangeLog };
  /** All servers in order of creation, so that a test suite that uses several gets the same ones in every run. */
  readonly #servers = new Set<PooledServer>();
  /** Idle servers, longest idle first. Each has the promise of its boot or reset, which never rejects. */
  readonly #idle = new Map<PooledServer, Promise<void>>();
  readonly #stopping = new Set<Promise<unknown>>();
  /** For each `ServerSpec.key`, the number of consecutive new servers that failed to start. */
  readonly #failureCounts = new Map<string, number>();
  #nextIndex = 0;
  #isClosed = false;

  constructor(options: PooledServerOptions & { readonly log: ChangeLog }) {
    this.#options = options;
  }

  /**
   * Returns a server that has been reset to its initial state, except that it keeps CRDs installed
   * by earlier tests in `cwd`. Returns undefined if no server starts, or if `signal` aborts. Never
   * rejects.
   */
  async acquire(
    spec: ServerSpec,
    cwd: string,
    signal: AbortSignal,
  ): Promise<PooledServer | undefined> {
    const isAborted = (): boolean => signal.aborted;
    const failureCount = (): number => this.#failureCounts.get(spec.key) ?? 0;
    while (!this.#isClosed && failureCount() < failuresMax && !isAborted()) {
      const matching = [...this.#servers].filter(
        (candidate) => this.#idle.has(candidate) && candidate.key === spec.key,
      );
      const idle = matching.find((candidate) => candidate.cwd === cwd) ?? matching[0];
      const server = idle ?? new PooledServer(this.#options, spec, this.#nextIndex++);
      const ready = this.#idle.get(server) ?? server.boot();
      this.#idle.delete(server);
      this.#servers.add(server);
      try {
        await Promise.race([ready, once(signal, 'abort')]);
        if (isAborted()) {
          // Keep the booting server: envtest retries after its timeout, and a second boot would
          // only slow this one down.
          this.#makeIdle(server, ready);
          return undefined;
        }
        await server.prepareFor(cwd);
        this.#failureCounts.delete(spec.key);
        return server;
      } catch {
        if (idle === undefined) this.#failureCounts.set(spec.key, failureCount() + 1);
        this.#stop(server);
      }
    }
    return undefined;
  }

  release(server: PooledServer): void {
    if (this.#isClosed) return;
    this.#makeIdle(
      server,
      this.#options.log.exclude(server.prefix).then(() => server.cleanUp()),
    );
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const server of this.#servers) this.#stop(server);
    await Promise.all(this.#stopping);
  }

  #makeIdle(server: PooledServer, ready: Promise<void>): void {
    this.#idle.set(
      server,
      ready.catch(() => this.#stop(server)),
    );
    for (const oldest of [...this.#idle.keys()].slice(0, -idleMax)) this.#stop(oldest);
  }

  #stop(server: PooledServer): void {
    this.#idle.delete(server);
    if (!this.#servers.delete(server)) return;
    const stopped: Promise<unknown> = server
      .stop()
      .then(() =>
        this.#isClosed ? undefined : this.#options.store.delete({ prefix: server.prefix }),
      )
      // Ignore errors, because keys that were not deleted only take up space.
      .catch(() => undefined)
      .finally(() => this.#stopping.delete(stopped));
    this.#stopping.add(stopped);
  }
}
