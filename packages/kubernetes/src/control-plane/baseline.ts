// Snapshots a control plane's initial objects and restores them. Restoring writes directly to the
// store, bypassing the API server, so that no finalizer blocks a deletion and no namespace waits
// for a controller.
import { isDeepStrictEqual } from 'node:util';
import type { Etcd3Client, Operation } from '@corral/etcd-client/v3';
import { ClusterError } from '@corral/kit';
import { isRenewed, ownPrefix } from '../changes/stored.js';

/**
 * The limits for one batch: etcd's maximum number of operations per transaction, and far less than
 * its maximum request size.
 */
const [operationsMax, bytesMax] = [128, 512 * 1024];

/** Restoring takes several rounds, because controllers recreate a deleted object until its owner is gone too. */
const roundsMax = 25;
const keysShown = 5;

/** An object that a reset has deleted or written. `key` is relative to the prefix. */
export type Restored = { readonly key: string; readonly value: string; readonly revision: number };

export type Exceptions = {
  /** Returns true to leave an object unchanged although it differs from the baseline. */
  readonly stays?: (key: string, value: string, isNew: boolean) => boolean;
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

  static async of(store: Etcd3Client, prefix = ownPrefix): Promise<Baseline> {
    return new Baseline(store, prefix, await valuesIn(store, prefix));
  }

  /**
   * Captures the baseline once nothing has changed during a `pause`. Use this if the server's
   * controllers have only just started.
   */
  static async whenQuiet(store: Etcd3Client, pause: () => Promise<void>): Promise<Baseline> {
    let values = await valuesIn(store, ownPrefix);
    for (let round = 1; round < roundsMax; round += 1) {
      const before = values;
      await pause();
      values = await valuesIn(store, ownPrefix);
      if (isDeepStrictEqual(values, before)) break;
    }
    return new Baseline(store, ownPrefix, values);
  }

  /**
   * Restores the baseline repeatedly until nothing differs, calling `pause` between rounds. Throws
   * `ClusterError` if objects keep changing.
   */
  async settle(
    pause: (round: number) => Promise<void>,
    exceptions: Exceptions = {},
  ): Promise<readonly Restored[]> {
    const all: Restored[] = [];
    for (let round = 1; ; round += 1) {
      const restored = await this.#restore(exceptions);
      if (restored.length === 0) return all;
      if (round === roundsMax) throw unsettled(restored.map(({ key }) => key));
      for (const one of restored) all.push(one);
      await pause(round);
    }
  }

  async #restore({ stays = () => false }: Exceptions): Promise<readonly Restored[]> {
    const now = await valuesIn(this.#store, this.#prefix);
    const restored: Restored[] = [];
    let batch: { operation: Operation; key: string; value: Buffer }[] = [];
    let bytes = 0;
    const send = async (): Promise<void> => {
      if (batch.length === 0) return;
      const { revision } = await this.#store.txn({ then: batch.map(({ operation }) => operation) });
      for (const { key, value } of batch) restored.push({ key, value: String(value), revision });
      [batch, bytes] = [[], 0];
    };
    for (const [key, value] of new Map([...now, ...this.#values])) {
      const [isNew, found] = [!this.#values.has(key), now.get(key)];
      if (!isNew && found?.equals(value) === true) continue;
      if (found !== undefined && stays(key, String(found), isNew)) continue;
      const path = this.#prefix + key;
      const size = path.length + (isNew ? 0 : value.length);
      if (batch.length === operationsMax || bytes + size > bytesMax) await send();
      batch.push({ operation: isNew ? { delete: path } : { put: path, value }, key, value });
      bytes += size;
    }
    await send();
    return restored;
  }
}

function unsettled(keys: readonly string[]): ClusterError {
  const shown = keys.slice(0, keysShown);
  const more = keys.length > keysShown ? ` and ${keys.length - keysShown} more` : '';
  return new ClusterError(
    'E_FAILED',
    `cannot reset the API server: after ${roundsMax} rounds, objects are still changing: ${shown.join(', ')}${more}; ` +
      'make sure that the test command stops every process that it starts',
  );
}

async function valuesIn(store: Etcd3Client, prefix: string): Promise<ReadonlyMap<string, Buffer>> {
  const { kvs } = await store.list({ prefix });
  const entries = kvs.map(({ key, valueBytes }) => [key.slice(prefix.length), valueBytes] as const);
  return new Map(entries.filter(([key]) => !isRenewed(prefix, key)));
}
