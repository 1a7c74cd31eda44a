// Reads and writes the keys under the registry's prefix. An unmet condition is reported as a
// result, not thrown as an error.
import { isEtcdError, isUnmetCondition } from '@corral/etcd-client';
import type {
  DeleteOptions,
  EtcdClient,
  EtcdNode,
  GetOptions,
  SetOptions,
} from '@corral/etcd-client';

/** The segments of a key under the prefix, such as `['job', 'web.service', 'object']`. */
export type KeyParts = readonly string[];

export type ReadResult = {
  readonly node: EtcdNode | undefined;
  /** The store's index at the time of the read. A watch from the next index misses nothing. */
  readonly index: number;
};

/** etcd's error code for a refresh request that includes a value. */
const refreshWithValueCode = 211;

export class RegistryKeys {
  readonly #keys: EtcdClient['keys'];
  readonly #prefix: string;
  /** Undefined until the store has been probed. */
  #supportsRefresh: boolean | undefined;

  constructor(etcd: Pick<EtcdClient, 'keys'>, prefix: string) {
    this.#keys = etcd.keys;
    this.#prefix = prefix.replace(/\/*$/, '');
  }

  /** Uses a quorum read, so that users immediately see what they wrote through another member. */
  async read(parts: KeyParts, options: GetOptions = {}): Promise<ReadResult> {
    try {
      const response = await this.#keys.get(this.#path(parts), { quorum: true, ...options });
      return { node: response.node, index: response.etcdIndex };
    } catch (error) {
      return { node: undefined, index: unmetConditionIndex(error) };
    }
  }

  /** Returns undefined if the condition in the options is not met. */
  async write(
    parts: KeyParts,
    value: string,
    { ttlMs, ...options }: Omit<SetOptions, 'ttl'> & { readonly ttlMs?: number } = {},
  ): Promise<EtcdNode | undefined> {
    try {
      const ttl = ttlMs === undefined ? undefined : toTtlSeconds(ttlMs);
      return (await this.#keys.set(this.#path(parts), value, { ...options, ttl })).node;
    } catch (error) {
      unmetConditionIndex(error);
      return undefined;
    }
  }

  /**
   * Writes a key with a TTL. If the key already has this value, only refreshes the TTL, which wakes
   * no watchers.
   */
  async keepAlive(parts: KeyParts, value: string, ttlMs: number): Promise<void> {
    if (await this.#canRefresh(parts, value, ttlMs)) {
      const options = { prevExist: true, refresh: true, ttl: toTtlSeconds(ttlMs) };
      try {
        const { node } = await this.#keys.set(this.#path(parts), undefined, options);
        if (node.value === value) return;
      } catch (error) {
        unmetConditionIndex(error);
      }
    }
    await this.write(parts, value, { ttlMs });
  }

  /**
   * Stores older than etcd 2.3 treat a refresh as writing an empty value, and newer ones reject a
   * refresh that has a value. The first refresh therefore includes its value, which tells them
   * apart and is harmless to both.
   */
  async #canRefresh(parts: KeyParts, value: string, ttlMs: number): Promise<boolean> {
    if (this.#supportsRefresh !== undefined) return this.#supportsRefresh;
    try {
      const options = { refresh: true, ttl: toTtlSeconds(ttlMs) };
      await this.#keys.set(this.#path(parts), value, options);
      this.#supportsRefresh = false;
    } catch (error) {
      if (!isEtcdError(error, refreshWithValueCode)) throw error;
      this.#supportsRefresh = true;
    }
    return this.#supportsRefresh;
  }

  /** Returns false if the key is missing, or the condition in the options is not met. */
  async remove(parts: KeyParts, options: DeleteOptions = {}): Promise<boolean> {
    try {
      await this.#keys.delete(this.#path(parts), options);
      return true;
    } catch (error) {
      unmetConditionIndex(error);
      return false;
    }
  }

  #path(parts: KeyParts): string {
    return [this.#prefix, ...parts].join('/');
  }
}

/** Returns the store index of an unmet-condition error, and rethrows any other error. */
function unmetConditionIndex(error: unknown): number {
  if (isUnmetCondition(error)) return error.index;
  throw error;
}

function toTtlSeconds(ms: number): number {
  return Math.max(1, Math.round(ms / 1_000));
}
