// The API servers that outlive a run. Each is leased to one start at a time, and reset in between.
import { once } from 'node:events';
import type { ChangeLog } from '../changes/change-log.js';
import { KeptServer } from './kept-server.js';
import type { KeptOptions, Recipe } from './kept-server.js';

/** Each takes some 300 MB. */
const idleMax = 2;
/** A single failure may be due to a busy machine. */
const failuresMax = 2;

export class Pool {
  readonly #options: KeptOptions & { readonly log: ChangeLog };
  /** In the order of their first starts, so that a suite with several gets the same ones in each run. */
  readonly #servers = new Set<KeptServer>();
  /** The longest idle first. Each with its boot or reset, which never rejects. */
  readonly #idle = new Map<KeptServer, Promise<void>>();
  readonly #stopping = new Set<Promise<unknown>>();
  /** By the key of a recipe: how many new servers in a row did not come up. */
  readonly #failures = new Map<string, number>();
  #count = 0;
  #isClosed = false;

  constructor(options: KeptOptions & { readonly log: ChangeLog }) {
    this.#options = options;
  }

  /**
   * A server in its state after boot, but for the CRDs of tests in `cwd`. Undefined where none comes up, or `signal` has
   * aborted. Never rejects.
   */
  async lease(recipe: Recipe, cwd: string, gone: AbortSignal): Promise<KeptServer | undefined> {
    const isGone = (): boolean => gone.aborted;
    const failures = (): number => this.#failures.get(recipe.key) ?? 0;
    while (!this.#isClosed && failures() < failuresMax && !isGone()) {
      const fitting = [...this.#servers].filter(
        (one) => this.#idle.has(one) && one.key === recipe.key,
      );
      const idle = fitting.find((one) => one.cwd === cwd) ?? fitting[0];
      const server = idle ?? new KeptServer(this.#options, recipe, this.#count++);
      const ready = this.#idle.get(server) ?? server.boot();
      this.#idle.delete(server);
      this.#servers.add(server);
      try {
        await Promise.race([ready, once(gone, 'abort')]);
        if (isGone()) {
          // envtest tries again after its timeout, and a second boot would only slow this one down.
          this.#makeIdle(server, ready);
          return undefined;
        }
        await server.prepareFor(cwd);
        this.#failures.delete(recipe.key);
        return server;
      } catch {
        if (idle === undefined) this.#failures.set(recipe.key, failures() + 1);
        this.#stop(server);
      }
    }
    return undefined;
  }

  release(server: KeptServer): void {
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

  #makeIdle(server: KeptServer, ready: Promise<void>): void {
    this.#idle.set(
      server,
      ready.catch(() => this.#stop(server)),
    );
    for (const oldest of [...this.#idle.keys()].slice(0, -idleMax)) this.#stop(oldest);
  }

  #stop(server: KeptServer): void {
    this.#idle.delete(server);
    if (!this.#servers.delete(server)) return;
    const stopped: Promise<unknown> = server
      .stop()
      .then(() =>
        this.#isClosed ? undefined : this.#options.store.delete({ prefix: server.prefix }),
      )
      // Keys that stay only take room.
      .catch(() => undefined)
      .finally(() => this.#stopping.delete(stopped));
    this.#stopping.add(stopped);
  }
}
