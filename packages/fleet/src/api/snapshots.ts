// Provides the registry snapshots from which reads are served. Each read takes a new one. The last
// one is kept for clients that prefer stale data to an error.
import type { Clock } from '@corral/kit';
import type { Registry } from '../registry/registry.js';
import type { Snapshot } from '../model/snapshot.js';
import type { ApiRequest, Answer } from './resource.js';
import { isUnavailable } from './unavailable.js';

export class Snapshots {
  readonly #registry: Pick<Registry, 'snapshot'>;
  readonly #clock: Clock;
  #last: { readonly snapshot: Snapshot; readonly at: number } | undefined;

  constructor(options: { readonly registry: Pick<Registry, 'snapshot'>; readonly clock: Clock }) {
    this.#registry = options.registry;
    this.#clock = options.clock;
  }

  /** Takes a new snapshot. Rejects if the registry does. */
  async now(): Promise<Snapshot> {
    const snapshot = await this.#registry.snapshot();
    this.#last = { snapshot, at: this.#clock.now() };
    return snapshot;
  }

  /** A response built from a stale snapshot has an Age header in seconds. (RFC 9111, 5.1) */
  async answer(
    request: ApiRequest,
    buildResponse: (snapshot: Snapshot) => Answer | Promise<Answer>,
  ): Promise<Answer> {
    try {
      return await buildResponse(await this.now());
    } catch (error) {
      if (!request.takesStale || this.#last === undefined || !isUnavailable(error)) throw error;
      const { snapshot, at: takenAtMs } = this.#last;
      const age = Math.ceil((this.#clock.now() - takenAtMs) / 1_000);
      return { ...(await buildResponse(snapshot)), headers: { Age: String(age) } };
    }
  }
}
