// Records when and why each machine acquired the reboot lock. The lock's value has no fields for
// this metadata, so it is stored in one key per holder, next to the lock. The original locksmith
// ignores these keys.
import { EtcdApiError } from '@corral/etcd-client';
import type { CallOptions, EtcdClient } from '@corral/etcd-client';
import { escapeKeySegment } from './lock-keys.js';

export type LockHolderMetadata = {
  /** When the lock was acquired, in milliseconds since the Unix epoch. */
  readonly since: number;
  readonly reason: string;
  /**
   * The name of the program that will release the lock when it is done with the machine. If set,
   * the machine's locksmithd must not release it.
   */
  readonly releasedBy?: string;
};

export class HolderMetadataStore {
  readonly #keys: EtcdClient['keys'];
  readonly #dir: string;

  constructor(etcd: Pick<EtcdClient, 'keys'>, lockDir: string) {
    this.#keys = etcd.keys;
    this.#dir = `${lockDir}/holders`;
  }

  /**
   * Returns the metadata for each machine ID. An element is undefined if there is none, or if the
   * etcd user is not allowed to read it.
   */
  async read(
    ids: readonly string[],
    options: CallOptions,
  ): Promise<readonly (LockHolderMetadata | undefined)[]> {
    const nodes = await this.#keys.get(this.#dir, { ...options, quorum: true }).then(
      ({ node }) => node.nodes,
      (error: unknown) => {
        // Treat only a client error as missing metadata. After a server error, such as a timeout during an
        // election, the metadata may still exist.
        if (error instanceof EtcdApiError && error.status < 500) return [];
        throw error;
      },
    );
    return ids.map((id) => {
      const metadataNode = nodes.find(({ key }) => key === this.#metadataKey(id));
      return parseMetadata(metadataNode?.value ?? '');
    });
  }

  /** Saves a machine's metadata. Errors are ignored, because the lock is valid without it. */
  async write(id: string, { since, ...metadata }: LockHolderMetadata): Promise<void> {
    const value = JSON.stringify({ since: new Date(since).toISOString(), ...metadata });
    await this.#keys.set(this.#metadataKey(id), value).catch(() => undefined);
  }

  async remove(id: string): Promise<void> {
    await this.#keys.delete(this.#metadataKey(id)).catch(() => undefined);
  }

  #metadataKey(id: string): string {
    return `${this.#dir}/${escapeKeySegment(id)}`;
  }
}

function parseMetadata(text: string): LockHolderMetadata | undefined {
  try {
    const { since, reason, releasedBy } = JSON.parse(text) as Readonly<Record<string, unknown>>;
    const time = Date.parse(String(since));
    if (Number.isNaN(time) || typeof reason !== 'string') return undefined;
    return { since: time, reason, ...(typeof releasedBy === 'string' && { releasedBy }) };
  } catch {
    return undefined;
  }
}
