// The fault proxy that all client proxies of a cluster share. It is loaded when the daemon starts
// watching requests.
import type { Socket } from 'node:net';
import { systemClock } from '@corral/kit';
import type { InlineFaultProxy, InMemorySocket } from '@corral/fault-proxy';
import type {
  RequestFaultSpec,
  RequestFaultOutcome,
  KillLeader,
} from '../../model/runtime/request-faults.js';
import { PendingFaults } from './pending-faults.js';

export class LazyFaultProxy {
  readonly #memberUrls: () => readonly string[];
  readonly #killLeader: KillLeader;
  #faultProxy: InlineFaultProxy | undefined;
  readonly #pendingFaults = new PendingFaults();

  constructor(memberUrls: () => readonly string[], killLeader: KillLeader) {
    this.#memberUrls = memberUrls;
    this.#killLeader = killLeader;
  }

  async load(): Promise<void> {
    const { InlineFaultProxy } = await import('@corral/fault-proxy');
    this.#faultProxy ??= new InlineFaultProxy({
      clock: systemClock,
      members: this.#memberUrls,
      killLeader: this.#killLeader,
    });
  }

  /**
   * Puts the fault proxy in front of a connection to a member, and returns the endpoint for the
   * client. Returns undefined if the fault proxy is not loaded yet.
   */
  intercept(member: Socket, url: string): InMemorySocket | undefined {
    return this.#faultProxy?.before(member, url);
  }

  /** Resolves when a matching request has arrived or the fault is canceled. */
  failNext(fault: RequestFaultSpec): Promise<RequestFaultOutcome> {
    if (this.#faultProxy !== undefined) return this.#pendingFaults.inject(this.#faultProxy, fault);
    return Promise.reject(
      new Error('cannot inject a request fault: the fault-injection proxy has not been started'),
    );
  }

  cancelAll(): void {
    this.#pendingFaults.cancelAll();
    this.#faultProxy?.endOngoingFaults();
  }
}
