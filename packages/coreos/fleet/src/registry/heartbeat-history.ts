// Looks up the store index of a missing machine's last heartbeat. Heartbeats notify no watcher, but the
// event that removed the machine's key has the index of the key's last refresh.
import { ClientError, EtcdApiError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import type { Clock } from '@corral/kit';
import { removalActions } from './directory-mirror.js';
import { RegistryKeys } from './keys.js';

type HeartbeatHistoryOptions = {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  readonly prefix: string;
  readonly clock: Clock;
  /** A watch responds at once if the event is in etcd's history, and otherwise waits for this long. */
  readonly timeoutMs: number;
};

export type KeyRemoval = { readonly index: number; readonly lastHeartbeatIndex: number };

export class HeartbeatHistory {
  readonly #options: HeartbeatHistoryOptions;
  readonly #keys: RegistryKeys;

  constructor(options: HeartbeatHistoryOptions) {
    this.#options = options;
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
  }

  /** Returns an index that the store has reached. That holds for a lagging member too, so it needs no quorum. */
  async readStoreIndex(): Promise<number> {
    return (await this.#keys.read(['engine', 'version'], { quorum: false })).index;
  }

  /** Returns undefined unless etcd reports a removal of the machine's key after `afterIndex`. */
  async findRemoval(machineId: string, afterIndex: number): Promise<KeyRemoval | undefined> {
    const { etcd, clock, timeoutMs } = this.#options;
    const key = this.#keys.path(['machines', machineId, 'object']);
    const controller = new AbortController();
    const { signal } = controller;
    const timer = clock.setTimer(timeoutMs, () => controller.abort());
    try {
      for await (const { action, node, prevNode } of etcd.watch(key, {
        waitIndex: afterIndex + 1,
        signal,
      })) {
        if (removalActions.has(action))
          return prevNode?.key === key
            ? { index: node.modifiedIndex, lastHeartbeatIndex: prevNode.modifiedIndex }
            : undefined;
      }
    } catch (error) {
      if (!(signal.aborted || error instanceof ClientError || error instanceof EtcdApiError))
        throw error;
    } finally {
      timer.cancel();
    }
    return undefined;
  }
}
