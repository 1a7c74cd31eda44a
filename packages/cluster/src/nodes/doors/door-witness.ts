// The witness behind all doors of a cluster. It is loaded when the first request is to fail.
import type { Socket } from 'node:net';
import { systemClock } from '@corral/kit';
import type { LinkWitness, LocalEnd } from '@corral/witness';
import type {
  FailureOrder,
  FailureOutcome,
  KillLeader,
} from '../../model/runtime/request-failures.js';
import { WaitingFailures } from './waiting-failures.js';

export class DoorWitness {
  readonly #members: () => readonly string[];
  readonly #killLeader: KillLeader;
  #witness: LinkWitness | undefined;
  readonly #waiting = new WaitingFailures();

  /** `members` gives the URLs to which the doors lead. */
  constructor(members: () => readonly string[], killLeader: KillLeader) {
    this.#members = members;
    this.#killLeader = killLeader;
  }

  async load(): Promise<void> {
    const { LinkWitness } = await import('@corral/witness');
    this.#witness ??= new LinkWitness({
      clock: systemClock,
      members: this.#members,
      killLeader: this.#killLeader,
    });
  }

  /** The end for a client of a connection to a member. Undefined: there is no witness yet. */
  before(member: Socket, url: string): LocalEnd | undefined {
    return this.#witness?.before(member, url);
  }

  /** Resolves when its request has come, or is not waited for any more. */
  failNext(order: FailureOrder): Promise<FailureOutcome> {
    if (this.#witness !== undefined) return this.#waiting.ask(this.#witness, order);
    return Promise.reject(
      new Error('cannot inject a request fault: the fault-injection proxy has not been started'),
    );
  }

  forget(): void {
    this.#waiting.forget();
  }
}
