// Monitors a coordinated reboot. It records how many nodes are down at once, and which machines
// hold the reboot lock.
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import type { Stage } from '../stage/stage.js';

const key = '/coreos.com/updateengine/rebootlock/semaphore';
const lookMs = 50;

export class Turns {
  /** The largest number of nodes that were observed down at the same time. */
  awayMost = 0;
  /** The machines that acquired the lock, in order. Simultaneous holders are joined into one entry. */
  readonly holders: string[] = [];
  readonly #over = new AbortController();
  #work: Promise<unknown> = Promise.resolve();

  static async watch(stage: Stage): Promise<Turns> {
    const turns = new Turns();
    const client = await stage.world.client();
    turns.#work = Promise.all([turns.#look(stage), turns.#follow(client)]);
    return turns;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over.abort();
    await this.#work;
  }

  async #look({ cluster }: Stage): Promise<void> {
    while (!this.#over.signal.aborted) {
      const { nodes } = await cluster.status({ units: false });
      const away = nodes.filter(
        ({ state, raft, slowToAnswer }) =>
          state !== 'running' || (raft === null && slowToAnswer !== true),
      );
      this.awayMost = Math.max(this.awayMost, away.length);
      await systemClock.sleep(lookMs);
    }
  }

  async #follow(client: EtcdClient): Promise<void> {
    const { signal } = this.#over;
    try {
      for await (const { node } of client.watch(key, { signal })) {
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
