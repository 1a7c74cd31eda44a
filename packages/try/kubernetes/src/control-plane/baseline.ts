// Snapshots a control plane's initial objects and restores them. Restoring writes directly to the
// store, bypassing the API server, so that no finalizer blocks a deletion and no namespace waits
// for a controller.
import { isDeepStrictEqual } from 'node:util';
import type { Etcd3Client, Operation } from '@corral/etcd-client/v3';
import { ClusterError } from '@corral/kit';
import { isHeartbeatLease, mainServerPrefix } from '../changes/stored-objects.js';

/**
 * The size limits of one restore transaction. 128 is etcd's maximum number of operations, and 512
 * KiB is well below its maximum request size.
 */
const [operationsMax, bytesMax] = [128, 512 * 1024];

/**
 * The maximum number of passes over the store. A restore needs several, because a controller recreates a
 * deleted object until the object's owner is deleted too.
 */
const roundsMax = 25;
const reportedKeysMax = 5;

/** An object that a reset has deleted or written. `key` is relative to the API server's key prefix in etcd. */
export type RestoredObject = {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
};

type RestoreOptions = {
  /** Returns true to leave an object unchanged although it differs from the baseline. */
  readonly shouldKeep?: (key: string, value: string, isNew: boolean) => boolean;
};

export class Baseline {
  readonly #store: Etcd3Client;
  readonly #prefix: string;
  readonly #values: ReadonlyMap<string, Buffer>;

  private constructor(store: Etcd3Client, prefix: string, values: ReadonlyMap<string, Buffer>) {
    this.#store = store;
    this.#prefix = prefix;
    this.#values = values;
  }

  static async capture(store: Etcd3Client, prefix = mainServerPrefix): Promise<Baseline> {
    return new Baseline(store, prefix, await readValues(store, prefix));
  }

  /**
   * Captures the baseline once two reads of the store, with a call of `pause` between them, are equal. Use this
   * when the controllers have just started, and may still be writing.
   */
  static async captureWhenQuiet(store: Etcd3Client, pause: () => Promise<void>): Promise<Baseline> {
    let values = await readValues(store, mainServerPrefix);
    for (let round = 1; round < roundsMax; round += 1) {
      const previous = values;
      await pause();
      values = await readValues(store, mainServerPrefix);
      if (isDeepStrictEqual(values, previous)) break;
    }
    return new Baseline(store, mainServerPrefix, values);
  }

  /**
   * Writes the baseline back in rounds until nothing differs, calling `pause` between rounds.
   * Throws `ClusterError` if objects keep changing.
   */
  async restore(
    pause: (round: number) => Promise<void>,
    options: RestoreOptions = {},
  ): Promise<readonly RestoredObject[]> {
    const allRestored: RestoredObject[] = [];
    for (let round = 1; ; round += 1) {
      const restored = await this.#restoreOnce(options);
      if (restored.length === 0) return allRestored;
      if (round === roundsMax) throw createUnsettledError(restored.map(({ key }) => key));
      for (const object of restored) allRestored.push(object);
      await pause(round);
    }
  }

  async #restoreOnce({
    shouldKeep = () => false,
  }: RestoreOptions): Promise<readonly RestoredObject[]> {
    const current = await readValues(this.#store, this.#prefix);
    const restored: RestoredObject[] = [];
    let batch: { operation: Operation; key: string; value: Buffer }[] = [];
    let bytes = 0;
    const flush = async (): Promise<void> => {
      if (batch.length === 0) return;
      const { revision } = await this.#store.txn({ then: batch.map(({ operation }) => operation) });
      for (const { key, value } of batch) restored.push({ key, value: String(value), revision });
      [batch, bytes] = [[], 0];
    };
    for (const [key, value] of new Map([...current, ...this.#values])) {
      const [isNew, currentValue] = [!this.#values.has(key), current.get(key)];
      if (!isNew && currentValue?.equals(value) === true) continue;
      if (currentValue !== undefined && shouldKeep(key, String(currentValue), isNew)) continue;
      const path = this.#prefix + key;
      const size = path.length + (isNew ? 0 : value.length);
      if (batch.length === operationsMax || bytes + size > bytesMax) await flush();
      batch.push({ operation: isNew ? { delete: path } : { put: path, value }, key, value });
      bytes += size;
    }
    await flush();
    return restored;
  }
}

function createUnsettledError(keys: readonly string[]): ClusterError {
  const reportedKeys = keys.slice(0, reportedKeysMax);
  const suffix = keys.length > reportedKeysMax ? ` and ${keys.length - reportedKeysMax} more` : '';
  return new ClusterError(
    'E_FAILED',
    `cannot reset the API server: after ${roundsMax} rounds, objects are still changing: ${reportedKeys.join(', ')}${suffix}; ` +
      'make sure that the test command stops every process that it starts',
  );
}

async function readValues(
  store: Etcd3Client,
  prefix: string,
): Promise<ReadonlyMap<string, Buffer>> {
  const { kvs } = await store.list({ prefix });
  const entries = kvs.map(({ key, valueBytes }) => [key.slice(prefix.length), valueBytes] as const);
  return new Map(entries.filter(([key]) => !isHeartbeatLease(prefix, key)));
}
