// The fault proxy that all client proxies of a cluster share. It is loaded when the first request
// fault is injected.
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

  /** `memberUrls` returns the URLs that the client proxies forward to. */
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

  /**
   * Puts the fault proxy in front of a connection to a member, and returns the endpoint for the
   * client. Returns undefined if the fault proxy is not loaded yet.
   */
  before(member: Socket, url: string): LocalEnd | undefined {
    return this.#witness?.before(member, url);
  }

  /** Injects a request fault. Resolves when a matching request has arrived or the fault is canceled. */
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
