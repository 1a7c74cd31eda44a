// A v3 client that sends large requests. It writes thousands of keys in a few transactions, lists
// them all, and deletes them at once. A listing must be a consistent snapshot, in which all keys of
// one transaction have the same value.
import { rpcs } from '@corral/etcd3';
import type { Rpc, Sparse } from '@corral/etcd3';
import type { Prng } from '@corral/kit';
import { largeKeys } from '../judges/v3-judge.js';
import type { Cluster } from '../machine/machine.js';
import { call } from './call.js';

const transactions = ['a', 'b', 'c'];
/** The mean time between two rounds. */
const pauseMs = 6_000;
const leaseSeconds = 3;

/** The lease field of a put request. */
type Held = { readonly lease?: bigint };

export class LargeUser {
  readonly #world: Cluster;
  readonly #prng: Prng;
  readonly #keys: number;
  #pending = 0;
  #stopped = false;

  constructor(world: Cluster, keys: number) {
    this.#world = world;
    this.#prng = world.prng.fork('large user');
    this.#keys = Math.ceil(keys / transactions.length);
  }

  async start(): Promise<void> {
    for (let round = 1; !this.#stopped; round += 1) {
      await this.#world.pause(2 * pauseMs * this.#prng.next());
      const held = await this.#hold();
      for (const part of transactions) await this.#write(part, `${round}`, held);
      await Promise.all([this.#list(), this.#list(), this.#end(held)]);
    }
  }

  get pending(): number {
    return this.#pending;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Grants a lease in two out of three rounds, if `largeLeases` is set. */
  async #hold(): Promise<Held> {
    if (this.#world.options.largeLeases !== true || this.#prng.below(3) === 0) return {};
    const granted = await this.#ask(rpcs.leaseGrant, { ttl: leaseSeconds });
    return granted === undefined ? {} : { lease: granted.id };
  }

  /** Removes all keys at once, by deleting the range or ending their lease. */
  async #end({ lease }: Held): Promise<void> {
    if (lease === undefined) await this.#delete();
    // Revoke half of the leases, and let the others expire.
    else if (this.#prng.below(2) === 0) await this.#ask(rpcs.leaseRevoke, { id: lease });
  }

  async #write(part: string, value: string, held: Held): Promise<void> {
    const success = Array.from({ length: this.#keys }, (_, i) => ({
      requestPut: { key: `${largeKeys.key}${part}${i}`, value, ...held },
    }));
    await this.#ask(rpcs.txn, { success });
  }

  async #list(): Promise<void> {
    const { kvs = [] } = (await this.#ask(rpcs.range, largeKeys)) ?? {};
    for (const part of transactions) {
      const own = kvs.filter(({ key }) => key.startsWith(`${largeKeys.key}${part}`));
      const values = new Set(own.map(({ value }) => value));
      const isWhole = own.length === 0 || (own.length === this.#keys && values.size === 1);
      this.#expectWhole(
        isWhole,
        `${own.length} keys with ${values.size} distinct values were listed`,
      );
    }
  }

  async #delete(): Promise<void> {
    const { deleted = 0 } = (await this.#ask(rpcs.deleteRange, largeKeys)) ?? {};
    this.#expectWhole(deleted % this.#keys === 0, `${deleted} keys were deleted`);
  }

  #expectWhole(isWhole: boolean, found: string): void {
    this.#world.verdicts.expect(isWhole, 'a v3 transaction is seen whole', () => {
      return `${found}, but each transaction writes ${this.#keys} keys`;
    });
  }

  /** Sends a call to a random member. Returns undefined if it is rejected or gets no response. */
  async #ask<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    message: Sparse<Request>,
  ): Promise<Response | undefined> {
    const { machines, verdicts } = this.#world;
    const machine = machines[this.#prng.below(machines.length)];
    this.#pending += 1;
    const answer = await call(this.#world, machine, rpc, message);
    this.#pending -= 1;
    verdicts.count(`large v3 calls ${answer.kind}`);
    return answer.kind === 'ok' ? answer.response : undefined;
  }
}
