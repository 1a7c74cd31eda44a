// A v3 client that sends large requests. It writes thousands of keys in a few transactions, lists
// them all, and deletes them at once. A listing must be a consistent snapshot, in which all keys of
// one transaction have the same value.
import { rpcs } from '@corral/v3-protocol';
import type { Rpc, Sparse } from '@corral/v3-protocol';
import type { Prng } from '@corral/kit';
import { largeKeyRange } from '../checkers/v3-checker.js';
import type { SimContext } from '../machine/machine.js';
import { callV3 } from './call.js';

const transactionPrefixes = ['a', 'b', 'c'];
/** The mean time between two rounds. */
const pauseMs = 6_000;
const leaseSeconds = 3;

type LeaseField = { readonly lease?: bigint };

export class LargeV3Client {
  readonly #sim: SimContext;
  readonly #prng: Prng;
  readonly #keysPerTransaction: number;
  #pending = 0;
  #stopped = false;

  constructor(sim: SimContext, keyCount: number) {
    this.#sim = sim;
    this.#prng = sim.prng.fork('large user');
    this.#keysPerTransaction = Math.ceil(keyCount / transactionPrefixes.length);
  }

  async start(): Promise<void> {
    for (let round = 1; !this.#stopped; round += 1) {
      await this.#sim.sleep(2 * pauseMs * this.#prng.next());
      const leaseField = await this.#grantLease();
      for (const prefix of transactionPrefixes) await this.#write(prefix, `${round}`, leaseField);
      await Promise.all([this.#list(), this.#list(), this.#removeKeys(leaseField)]);
    }
  }

  get pending(): number {
    return this.#pending;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Grants a lease in two out of three rounds, if `largeLeases` is set. */
  async #grantLease(): Promise<LeaseField> {
    if (this.#sim.options.largeLeases !== true || this.#prng.below(3) === 0) return {};
    const granted = await this.#send(rpcs.leaseGrant, { ttl: leaseSeconds });
    return granted === undefined ? {} : { lease: granted.id };
  }

  /** Removes all keys at once, by deleting the range, revoking their lease or letting it expire. */
  async #removeKeys({ lease }: LeaseField): Promise<void> {
    if (lease === undefined) await this.#delete();
    else if (this.#prng.below(2) === 0) await this.#send(rpcs.leaseRevoke, { id: lease });
  }

  async #write(prefix: string, value: string, leaseField: LeaseField): Promise<void> {
    const success = Array.from({ length: this.#keysPerTransaction }, (_, i) => ({
      requestPut: { key: `${largeKeyRange.key}${prefix}${i}`, value, ...leaseField },
    }));
    await this.#send(rpcs.txn, { success });
  }

  async #list(): Promise<void> {
    const { kvs = [] } = (await this.#send(rpcs.range, largeKeyRange)) ?? {};
    for (const prefix of transactionPrefixes) {
      const transactionKeys = kvs.filter(({ key }) =>
        key.startsWith(`${largeKeyRange.key}${prefix}`),
      );
      const values = new Set(transactionKeys.map(({ value }) => value));
      const isAtomic =
        transactionKeys.length === 0 ||
        (transactionKeys.length === this.#keysPerTransaction && values.size === 1);
      this.#expectAtomic(
        isAtomic,
        `${transactionKeys.length} keys with ${values.size} distinct values were listed`,
      );
    }
  }

  async #delete(): Promise<void> {
    const { deleted = 0 } = (await this.#send(rpcs.deleteRange, largeKeyRange)) ?? {};
    this.#expectAtomic(deleted % this.#keysPerTransaction === 0, `${deleted} keys were deleted`);
  }

  #expectAtomic(isAtomic: boolean, description: string): void {
    this.#sim.verdicts.expect(isAtomic, 'a v3 transaction is seen whole', () => {
      return `${description}, but each transaction writes ${this.#keysPerTransaction} keys`;
    });
  }

  /** Returns undefined if the call is rejected or gets no response. */
  async #send<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    message: Sparse<Request>,
  ): Promise<Response | undefined> {
    const { machines, verdicts } = this.#sim;
    const machine = machines[this.#prng.below(machines.length)];
    this.#pending += 1;
    const result = await callV3(this.#sim, machine, rpc, message);
    this.#pending -= 1;
    verdicts.count(`large v3 calls ${result.kind}`);
    return result.kind === 'ok' ? result.response : undefined;
  }
}
