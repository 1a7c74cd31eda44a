// Reads and writes the keys under the registry's prefix. A missing key or a failed compare-and-swap
// is reported in the result instead of thrown.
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
  /** Whether the store can refresh a TTL without rewriting the value. Undefined until `#canRefresh` has checked. */
  #supportsRefresh: boolean | undefined;

  constructor(etcd: Pick<EtcdClient, 'keys'>, prefix: string) {
    this.#keys = etcd.keys;
    this.#prefix = prefix.replace(/\/*$/, '');
  }

  /** Reads a key. It uses a quorum read, so that users see their own writes even through another member. */
  async read(parts: KeyParts, options: GetOptions = {}): Promise<ReadResult> {
    try {
      const response = await this.#keys.get(this.path(parts), { quorum: true, ...options });
      return { node: response.node, index: response.etcdIndex };
    } catch (error) {
      return { node: undefined, index: unmetConditionIndex(error) };
    }
  }

  /** Returns undefined if a precondition such as `prevExist` is not met. */
  async write(
    parts: KeyParts,
    value: string,
    { ttlMs, ...options }: Omit<SetOptions, 'ttl'> & { readonly ttlMs?: number } = {},
  ): Promise<EtcdNode | undefined> {
    try {
      const ttl = ttlMs === undefined ? undefined : toTtlSeconds(ttlMs);
      return (await this.#keys.set(this.path(parts), value, { ...options, ttl })).node;
    } catch (error) {
      unmetConditionIndex(error);
      return undefined;
    }
  }

  /**
   * Writes a key with a TTL. If the key already has this value, only refreshes the TTL, which wakes
   * no watchers. Returns the written key.
   */
  async keepAlive(parts: KeyParts, value: string, ttlMs: number): Promise<EtcdNode | undefined> {
    if (await this.#canRefresh(parts, value, ttlMs)) {
      const options = { prevExist: true, refresh: true, ttl: toTtlSeconds(ttlMs) };
      try {
        const { node } = await this.#keys.set(this.path(parts), undefined, options);
        if (node.value === value) return node;
      } catch (error) {
        unmetConditionIndex(error);
      }
    }
    return this.write(parts, value, { ttlMs });
  }

  /**
   * Detects whether the store supports TTL refreshes, and caches the result. It sends a refresh
   * together with the value, which etcd 2.3 and later reject. An older store treats it as a normal
   * write. The value must be included, or an older store would empty the key.
   */
  async #canRefresh(parts: KeyParts, value: string, ttlMs: number): Promise<boolean> {
    if (this.#supportsRefresh !== undefined) return this.#supportsRefresh;
    try {
      const options = { refresh: true, ttl: toTtlSeconds(ttlMs) };
      await this.#keys.set(this.path(parts), value, options);
      this.#supportsRefresh = false;
    } catch (error) {
      if (!isEtcdError(error, refreshWithValueCode)) throw error;
      this.#supportsRefresh = true;
    }
    return this.#supportsRefresh;
  }

  /** Deletes a key. Returns false if it is missing, or a precondition such as `prevValue` is not met. */
  async remove(parts: KeyParts, options: DeleteOptions = {}): Promise<boolean> {
    try {
      await this.#keys.delete(this.path(parts), options);
      return true;
    } catch (error) {
      unmetConditionIndex(error);
      return false;
    }
  }

  path(parts: KeyParts): string {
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
