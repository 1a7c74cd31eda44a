// Monitors a coordinated reboot. It records how many nodes are down at once, and which machines
// hold the reboot lock.
import type { Cluster } from '@corral/cluster';
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';

const rebootLockKey = '/coreos.com/updateengine/rebootlock/semaphore';
const pollIntervalMs = 50;

export class RebootMonitor {
  downNodesMax = 0;
  /**
   * The machines that acquired the lock, in order. Machines that held it at the same time share one
   * space-separated entry.
   */
  readonly holders: string[] = [];
  readonly #stopController = new AbortController();
  #loops: Promise<unknown> = Promise.resolve();

  static start(cluster: Cluster, client: EtcdClient): RebootMonitor {
    const monitor = new RebootMonitor();
    monitor.#loops = Promise.all([monitor.#pollStatus(cluster), monitor.#watchLock(client)]);
    return monitor;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopController.abort();
    await this.#loops;
  }

  async #pollStatus(cluster: Cluster): Promise<void> {
    while (!this.#stopController.signal.aborted) {
      const { nodes } = await cluster.status({ units: false });
      const downNodes = nodes.filter(
        ({ state, raft, slowToAnswer }) =>
          state !== 'running' || (raft === null && slowToAnswer !== true),
      );
      this.downNodesMax = Math.max(this.downNodesMax, downNodes.length);
      await systemClock.sleep(pollIntervalMs);
    }
  }

  async #watchLock(client: EtcdClient): Promise<void> {
    const { signal } = this.#stopController;
    try {
      for await (const { node } of client.watch(rebootLockKey, { signal })) {
        const { holders } = JSON.parse(node.value ?? '{}') as {
          readonly holders?: string[] | null;
        };
        if (holders?.length) this.holders.push(holders.join(' '));
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}
