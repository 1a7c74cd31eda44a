// The objects that a control plane began with, and the way back to them. It leads through the store, below the API
// server: so no finalizer holds an object, and no namespace waits for a controller.
import type { Etcd3Client, Operation } from '@corral/etcd-client/v3';
import { ClusterError } from '@corral/kit';

/** Of our own API server. */
const prefix = '/registry/';
/** Their owners renew them, and would be in trouble with an older version. */
const living = /^\/registry\/(masterleases\/|leases\/(kube-node-lease\/|kube-system\/apiserver-))/;
/** As many as etcd takes in one transaction, and far less than the longest request. */
const [operationsMax, bytesMax] = [128, 512 * 1024];

/** Controllers answer the loss of an object with new ones, until its owner is gone, too. */
const roundsMax = 25;
const keysShown = 5;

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

  /** Restores until nothing differs, with `pause` between the rounds. Throws ClusterError. */
  async settle(pause: (round: number) => Promise<void>): Promise<void> {
    for (let round = 1; ; round += 1) {
      const keys = await this.#restore();
      if (keys.length === 0) return;
      if (round === roundsMax) throw unsettled(keys);
      await pause(round);
    }
  }

  /** Gives the keys of the objects that differed. */
  async #restore(): Promise<readonly string[]> {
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
    return [...added, ...changed.map(([key]) => key)];
  }
}

function unsettled(keys: readonly string[]): ClusterError {
  const shown = keys.slice(0, keysShown).map((key) => key.slice(prefix.length));
  const more = keys.length > keysShown ? ` and ${keys.length - keysShown} more` : '';
  return new ClusterError(
    'E_FAILED',
    `cannot reset the API server: after ${roundsMax} rounds, objects are still changing: ${shown.join(', ')}${more}; ` +
      'make sure that the test command stops every process that it starts',
  );
}

async function valuesIn(store: Etcd3Client): Promise<ReadonlyMap<string, Buffer>> {
  const { kvs } = await store.list({ prefix });
  return new Map(
    kvs.flatMap(({ key, valueBytes }) => (living.test(key) ? [] : [[key, valueBytes]])),
  );
}
