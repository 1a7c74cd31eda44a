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
  readonly #memberUrls: () => readonly string[];
  readonly #killLeader: KillLeader;
  #faultProxy: LinkWitness | undefined;
  readonly #pendingFaults = new WaitingFailures();

  /** `memberUrls` returns the URLs that the client proxies forward to. */
  constructor(memberUrls: () => readonly string[], killLeader: KillLeader) {
    this.#memberUrls = memberUrls;
    this.#killLeader = killLeader;
  }

  async load(): Promise<void> {
    const { LinkWitness } = await import('@corral/witness');
    this.#faultProxy ??= new LinkWitness({
      clock: systemClock,
      members: this.#memberUrls,
      killLeader: this.#killLeader,
    });
  }

  /**
   * Puts the fault proxy in front of a connection to a member, and returns the endpoint for the
   * client. Returns undefined if the fault proxy is not loaded yet.
   */
  before(member: Socket, url: string): LocalEnd | undefined {
    return this.#faultProxy?.before(member, url);
  }

  /** Injects a request fault. Resolves when a matching request has arrived or the fault is canceled. */
  failNext(fault: FailureOrder): Promise<FailureOutcome> {
    if (this.#faultProxy !== undefined) return this.#pendingFaults.ask(this.#faultProxy, fault);
    return Promise.reject(
      new Error('cannot inject a request fault: the fault-injection proxy has not been started'),
    );
  }

  forget(): void {
    this.#pendingFaults.forget();
  }
}
