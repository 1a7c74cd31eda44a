// The v3 clients. Each makes one call at a time to a randomly chosen member, and the checker
// verifies the response to every successful read or write.
import type { Prng } from '@corral/kit';
import { rpcs } from '@corral/v3-protocol';
import type { AnyRequest, V3Checker } from '../checkers/v3-checker.js';
import type { SimContext } from '../machine/machine.js';
import { callV3 } from './call.js';

/** The range of keys that these clients use. It excludes the keys of the lease holders. */
export const clientKeyRange = { key: 'k', rangeEnd: 'l' };

export class V3Clients {
  readonly #sim: SimContext;
  readonly #checker: V3Checker;
  #valueCount = 0;
  #pending = 0;
  #stopped = false;

  constructor(sim: SimContext, checker: V3Checker) {
    this.#sim = sim;
    this.#checker = checker;
  }

  get pending(): number {
    return this.#pending;
  }

  start(): void {
    const { options, prng } = this.#sim;
    for (let i = 0; i < options.clients; i += 1)
      void this.#runClient(i, prng.fork(`v3 client ${i}`));
  }

  stop(): void {
    this.#stopped = true;
  }

  async #runClient(clientNumber: number, prng: Prng): Promise<void> {
    const { machines, options } = this.#sim;
    let machineIndex = prng.below(machines.length);
    while (!this.#stopped) {
      await this.#sim.sleep(options.thinkMs * 2 * prng.next());
      if (prng.next() < 0.2) machineIndex = prng.below(machines.length);
      const succeeded = await this.#send(`v3 client ${clientNumber}`, machineIndex, prng);
      if (!succeeded) machineIndex = (machineIndex + 1) % machines.length;
    }
  }

  async #send(clientName: string, machineIndex: number, prng: Prng): Promise<boolean> {
    const machine = this.#sim.machines[machineIndex];
    if (prng.next() < 0.03) {
      // Do not compact the newest revisions, which other clients are still reading.
      const revision = this.#checker.revision - 20;
      await callV3(this.#sim, machine, rpcs.compact, { revision });
      return true;
    }
    const [name, partialRequest] = this.#chooseRequest(prng);
    const rpc = rpcs[name] as unknown as typeof rpcs.range;
    const request = rpc.request.decode(rpc.request.encode(partialRequest));
    const { observedRevision } = this.#checker;
    this.#pending += 1;
    const result = await callV3(this.#sim, machine, rpc, request);
    this.#pending -= 1;
    this.#sim.verdicts.count(`v3 calls ${result.kind}`);
    if (result.kind !== 'ok') return false;
    const checkedRequest = [name, request] as unknown as AnyRequest;
    this.#checker.checkResponse(clientName, observedRevision, checkedRequest, result.response);
    return true;
  }

  #chooseRequest(prng: Prng): readonly [AnyRequest[0], object] {
    const { keys: keyCount } = this.#sim.options;
    const key = `k${prng.below(keyCount)}`;
    const otherKey = `k${prng.below(keyCount)}`;
    this.#valueCount += 1;
    const value = `v${this.#valueCount}`;
    const roll = prng.next();
    const read = { requestRange: { ...clientKeyRange, limit: 3 } };
    if (roll < 0.2) return ['range', { ...clientKeyRange, serializable: prng.next() < 0.3 }];
    if (roll < 0.3) return ['range', { key, limit: 1 }];
    if (roll < 0.5) return ['put', { key, value, prevKv: prng.next() < 0.5 }];
    if (roll < 0.6) return ['deleteRange', { key, prevKv: true }];
    if (roll < 0.7) {
      // Create the key only if it does not exist, as a lock does.
      const compare = [{ key, target: 1, createRevision: 0 }];
      return ['txn', { compare, success: [{ requestPut: { key, value } }], failure: [read] }];
    }
    // Move one key to another, provided that neither was written in the last few revisions.
    const modRevision = Math.max(1, this.#checker.revision - prng.below(2 * keyCount));
    return [
      'txn',
      {
        compare: [key, otherKey].map((comparedKey) => ({
          key: comparedKey,
          target: 2,
          result: 2,
          modRevision,
        })),
        success: [
          ...(key === otherKey ? [] : [{ requestDeleteRange: { key, prevKv: true } }]),
          { requestPut: { key: otherKey, value, prevKv: true } },
          read,
        ],
        failure: [read],
      },
    ];
  }
}
