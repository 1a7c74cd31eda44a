// Which nodes are away while a cluster reboots its nodes, and which machines take the reboot lock for it.
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import type { Stage } from '../stage/stage.js';

const key = '/coreos.com/updateengine/rebootlock/semaphore';
const lookMs = 50;

export class Turns {
  /** The most nodes that were seen to be down at once. */
  awayMost = 0;
  /** Each machine that got the lock, in their order; several at once are one text. */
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
