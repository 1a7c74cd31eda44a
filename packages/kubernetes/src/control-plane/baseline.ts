// The objects that a control plane began with, and the way back to them. It leads through the store, below the API
// server: so no finalizer holds an object, and no namespace waits for a controller.
import type { Etcd3Client, Operation } from '@corral/etcd-client/v3';

/** Of our own API server. */
const prefix = '/registry/';
/** Their owners renew them, and would be in trouble with an older version. */
const living = /^\/registry\/(masterleases\/|leases\/(kube-node-lease\/|kube-system\/apiserver-))/;
/** As many as etcd takes in one transaction, and far less than the longest request. */
const [operationsMax, bytesMax] = [128, 512 * 1024];

export class Baseline {
  readonly #store: Etcd3Client;
  readonly #values: ReadonlyMap<string, Buffer>;

  private constructor(store: Etcd3Client, values: ReadonlyMap<string, Buffer>) {
    this.#store = store;
    this.#values = values;
  }

  static async of(store: Etcd3Client): Promise<Baseline> {
    return new Baseline(store, await valuesIn(store));
  }

  /** Gives the number of objects that differed. */
  async restore(): Promise<number> {
    const now = await valuesIn(this.#store);
    const added = [...now.keys()].filter((key) => !this.#values.has(key));
    const changed = [...this.#values].filter(
      ([key, value]) => now.get(key)?.equals(value) !== true,
    );
    let batch: Operation[] = [];
    let bytes = 0;
    const add = async (operation: Operation, size: number): Promise<void> => {
      if (batch.length === operationsMax || bytes + size > bytesMax) await send();
      batch.push(operation);
      bytes += size;
    };
    const send = async (): Promise<void> => {
      if (batch.length > 0) await this.#store.txn({ then: batch });
      [batch, bytes] = [[], 0];
    };
    for (const key of added) await add({ delete: key }, key.length);
    for (const [put, value] of changed) await add({ put, value }, value.length);
    await send();
    return added.length + changed.length;
  }
}

async function valuesIn(store: Etcd3Client): Promise<ReadonlyMap<string, Buffer>> {
  const { kvs } = await store.list({ prefix });
  return new Map(
    kvs.flatMap(({ key, valueBytes }) => (living.test(key) ? [] : [[key, valueBytes]])),
  );
}
