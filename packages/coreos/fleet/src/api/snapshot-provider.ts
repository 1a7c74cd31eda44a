// Provides the registry snapshots that serve API reads. Every read takes a new snapshot. The last
// one is kept for clients that prefer stale data to an error.
import { ClientError, EtcdApiError } from '@corral/etcd-client';
import type { Clock } from '@corral/kit';
import type { Registry } from '../registry/registry.js';
import type { Snapshot } from '../model/snapshot.js';
import type { ApiRequest, ApiResponse } from './resource.js';

export class SnapshotProvider {
  readonly #registry: Pick<Registry, 'snapshot'>;
  readonly #clock: Clock;
  #last: { readonly snapshot: Snapshot; readonly takenAtMs: number } | undefined;

  constructor(options: { readonly registry: Pick<Registry, 'snapshot'>; readonly clock: Clock }) {
    this.#registry = options.registry;
    this.#clock = options.clock;
  }

  /** Takes a new snapshot. Rejects if the registry does. */
  async fetch(): Promise<Snapshot> {
    const snapshot = await this.#registry.snapshot();
    this.#last = { snapshot, takenAtMs: this.#clock.now() };
    return snapshot;
  }

  /**
   * Builds a response from a new snapshot. If the store is unavailable and the client accepts stale
   * data, uses the last snapshot and adds an Age header. (RFC 9111, 5.1)
   */
  async respond(
    request: ApiRequest,
    buildResponse: (snapshot: Snapshot) => ApiResponse | Promise<ApiResponse>,
  ): Promise<ApiResponse> {
    try {
      return await buildResponse(await this.fetch());
    } catch (error) {
      if (!request.acceptsStale || this.#last === undefined || !isUnavailable(error)) throw error;
      const { snapshot, takenAtMs } = this.#last;
      const age = Math.ceil((this.#clock.now() - takenAtMs) / 1_000);
      return { ...(await buildResponse(snapshot)), headers: { Age: String(age) } };
    }
  }
}

/** Recognizes the registry errors that mean that etcd is currently unavailable. */
export function isUnavailable(error: unknown): boolean {
  // etcd's error codes 300 to 399 are Raft errors, such as having no leader.
  if (error instanceof EtcdApiError) return error.errorCode >= 300 && error.errorCode < 400;
  const codes = ['E_NO_ENDPOINT', 'E_UNKNOWN_OUTCOME'];
  return error instanceof ClientError && codes.includes(error.code);
}
