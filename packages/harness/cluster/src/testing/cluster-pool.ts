// Lends clusters to tests, which may run concurrently. A cluster that comes back intact is emptied and
// lent again, which saves a boot.
import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../client/cluster.js';
import type { TestSpec } from './test-cluster.js';

type PooledCluster = Pick<Cluster, 'reset' | 'down'>;

export class ClusterPool<C extends PooledCluster = Cluster> {
  readonly #boot: (spec: TestSpec) => Promise<C>;
  #idle: { readonly spec: TestSpec; readonly cluster: C }[] = [];

  constructor(boot: (spec: TestSpec) => Promise<C>) {
    this.#boot = boot;
  }

  async acquire(spec: TestSpec): Promise<C> {
    const match = this.#idle.findIndex((entry) => isDeepStrictEqual(entry.spec, spec));
    // If no idle cluster has this spec, remove the oldest idle cluster before booting a new one. The pool then
    // never has more clusters than there are concurrent tests.
    const [entry] = this.#idle.splice(Math.max(match, 0), 1);
    if (entry === undefined || match < 0) {
      await entry?.cluster.down();
      return this.#boot(spec);
    }
    try {
      await entry.cluster.reset();
      return entry.cluster;
    } catch {
      // Replace a cluster that cannot be reset, for example because the previous test enabled authentication.
      await entry.cluster.down();
      return this.#boot(spec);
    }
  }

  release(spec: TestSpec, cluster: C): void {
    this.#idle.push({ spec, cluster });
  }

  async close(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map(({ cluster }) => cluster.down()));
  }
}
