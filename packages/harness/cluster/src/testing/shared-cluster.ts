// Owns the cluster that the tests of a `sharedTest` file share, and replaces it once a failed test has kept it.
import type { Cluster } from '../client/cluster.js';

export class SharedCluster {
  static readonly #byHandle = new WeakMap<Cluster, SharedCluster>();

  /** The value of the file's `booted` fixture. It leads to the current cluster, and never to a kept one. */
  readonly handle: Cluster;
  readonly #boot: () => Promise<Cluster>;
  #current: Cluster;
  #isKept = false;

  /** Without `isReplaceable`, `handle` is the cluster itself, and `replace` must not be called. */
  constructor(cluster: Cluster, boot: () => Promise<Cluster>, isReplaceable: boolean) {
    this.#current = cluster;
    this.#boot = boot;
    // vitest cannot change the value of a file's fixture, so the handle must forward to the replacement.
    this.handle = isReplaceable ? forwardTo(() => this.#current) : cluster;
    SharedCluster.#byHandle.set(this.handle, this);
  }

  /** Returns undefined if a test file has overridden `booted` with its own cluster. */
  static find(handle: Cluster): SharedCluster | undefined {
    return SharedCluster.#byHandle.get(handle);
  }

  /** Returns the current cluster. If its replacement has failed to boot, tries that again. */
  async acquire(): Promise<Cluster> {
    if (this.#isKept) this.#current = await this.#boot();
    this.#isKept = false;
    return this.#current;
  }

  /** Leaves the current cluster alone from now on, and boots another. */
  async replace(): Promise<void> {
    this.#isKept = true;
    await this.acquire();
  }

  async close(): Promise<void> {
    if (!this.#isKept) await this.#current.down();
  }
}

function forwardTo(getCluster: () => Cluster): Cluster {
  return new Proxy(getCluster(), {
    get(_, key) {
      const cluster = getCluster();
      const value: unknown = Reflect.get(cluster, key);
      // Bind methods, because a proxy does not have the private fields that they use.
      return typeof value === 'function' ? (value.bind(cluster) as unknown) : value;
    },
    set: (_, key, value) => Reflect.set(getCluster(), key, value),
  });
}
