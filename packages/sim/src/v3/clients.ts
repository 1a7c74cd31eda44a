// The v3 clients. Each makes one call at a time to a randomly chosen member, and the checker
// verifies every response.
import type { Prng } from '@corral/kit';
import { rpcs } from '@corral/etcd3';
import type { AnyRequest, V3Judge } from '../judges/v3-judge.js';
import type { Cluster } from '../machine/machine.js';
import { call } from './call.js';

/** The range of keys that these clients use. It excludes the keys of the lease holders. */
export const clientKeys = { key: 'k', rangeEnd: 'l' };

export class V3Clients {
  readonly #world: Cluster;
  readonly #judge: V3Judge;
  #values = 0;
  #pending = 0;
  #stopped = false;

  constructor(world: Cluster, judge: V3Judge) {
    this.#world = world;
    this.#judge = judge;
  }

  /** The number of calls that are waiting for a response. */
  get pending(): number {
    return this.#pending;
  }

  start(): void {
    const { options, prng } = this.#world;
    for (let i = 0; i < options.clients; i += 1) void this.#live(i, prng.fork(`v3 client ${i}`));
  }

  stop(): void {
    this.#stopped = true;
  }

  async #live(number: number, prng: Prng): Promise<void> {
    const { machines, options } = this.#world;
    let home = prng.below(machines.length);
    while (!this.#stopped) {
      await this.#world.pause(options.thinkMs * 2 * prng.next());
      if (prng.next() < 0.2) home = prng.below(machines.length);
      const isAnswered = await this.#ask(`v3 client ${number}`, home, prng);
      if (!isAnswered) home = (home + 1) % machines.length;
    }
  }

  async #ask(who: string, home: number, prng: Prng): Promise<boolean> {
    const machine = this.#world.machines[home];
    if (prng.next() < 0.03) {
      // Do not compact the newest revisions, which other clients are still reading.
      const revision = this.#judge.revision - 20;
      await call(this.#world, machine, rpcs.compact, { revision });
      return true;
    }
    const [name, sparse] = this.#choose(prng);
    const rpc = rpcs[name] as unknown as typeof rpcs.range;
    const request = rpc.request.decode(rpc.request.encode(sparse));
    const { floor } = this.#judge;
    this.#pending += 1;
    const answer = await call(this.#world, machine, rpc, request);
    this.#pending -= 1;
    this.#world.verdicts.count(`v3 calls ${answer.kind}`);
    if (answer.kind !== 'ok') return false;
    const asked = [name, request] as unknown as AnyRequest;
    this.#judge.answered(who, floor, asked, answer.response);
    return true;
  }

  #choose(prng: Prng): readonly [AnyRequest[0], object] {
    const { keys } = this.#world.options;
    const key = `k${prng.below(keys)}`;
    const other = `k${prng.below(keys)}`;
    this.#values += 1;
    const value = `v${this.#values}`;
    const draw = prng.next();
    const read = { requestRange: { ...clientKeys, limit: 3 } };
    if (draw < 0.2) return ['range', { ...clientKeys, serializable: prng.next() < 0.3 }];
    if (draw < 0.3) return ['range', { key, limit: 1 }];
    if (draw < 0.5) return ['put', { key, value, prevKv: prng.next() < 0.5 }];
    if (draw < 0.6) return ['deleteRange', { key, prevKv: true }];
    if (draw < 0.7) {
      // Create the key only if it does not exist, as a lock does.
      const compare = [{ key, target: 1, createRevision: 0 }];
      return ['txn', { compare, success: [{ requestPut: { key, value } }], failure: [read] }];
    }
    // Move one key to another, provided that neither was written in the last few revisions.
    const modRevision = Math.max(1, this.#judge.revision - prng.below(2 * keys));
    return [
      'txn',
      {
        compare: [key, other].map((one) => ({ key: one, target: 2, result: 2, modRevision })),
        success: [
          ...(key === other ? [] : [{ requestDeleteRange: { key, prevKv: true } }]),
          { requestPut: { key: other, value, prevKv: true } },
          read,
        ],
        failure: [read],
      },
    ];
  }
}
