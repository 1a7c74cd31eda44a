// An etcd client transport over the simulated network. As with TCP, a connection can be refused,
// time out or be reset. Data that a partition holds back arrives when the partition ends.
import type { Transport, HttpFailure, HttpRequest, HttpResult } from '@corral/etcd-client';
import type { Timer } from '@corral/kit';
import type { SimContext, Machine } from '../machine/machine.js';
import { request as dispatchRequest } from '../network/http.js';
import type { SimProcess } from '../time/process.js';

const dialTimeoutMs = 1_000;
const resendMs = 200;

export type ResponseRecord = {
  readonly method: string;
  readonly path: string;
  /** The length of the response body, in characters. */
  readonly size: number;
};

export interface ClientContext extends SimContext {
  /** Called for each response that a member sends to such a client. */
  recordResponse(response: ResponseRecord): void;
}

export class SimClientTransport implements Transport {
  readonly #sim: ClientContext;
  readonly #host: string;
  readonly #process: SimProcess;
  readonly #isFirewalled: () => boolean;

  constructor(
    sim: ClientContext,
    from: {
      readonly host: string;
      readonly process: SimProcess;
      /** Whether a firewall refuses the client's new connections. */
      readonly isFirewalled?: () => boolean;
    },
  ) {
    this.#isFirewalled = from.isFirewalled ?? (() => false);
    this.#sim = sim;
    this.#host = from.host;
    this.#process = from.process;
  }

  exchange(endpoint: string, request: HttpRequest): Promise<HttpResult> {
    const member = this.#sim.machine(new URL(endpoint).hostname);
    return new Promise((resolve) => {
      const pending = new PendingRequest(this.#process, request, resolve);
      if (request.signal?.aborted === true) return;
      const dialResult = this.#dial(member);
      if (dialResult === 'timeout') pending.waitForDial();
      else if (dialResult === 'refused')
        this.#deliver(member, () => pending.fail(connectionRefusedError(endpoint)));
      else this.#send(member, dialResult, request, pending);
    });
  }

  close(): void {
    // There are no pooled connections to close.
  }

  #dial(member: Machine): SimProcess | 'refused' | 'timeout' {
    const { network } = this.#sim;
    const { process, app, host } = member;
    if (this.#isFirewalled()) return 'refused';
    const isReachable = network.isLinkUp(this.#host, host) && network.isLinkUp(host, this.#host);
    if (!isReachable || (process === undefined && member.isOff)) return 'timeout';
    return process === undefined || app === undefined ? 'refused' : process;
  }

  #send(member: Machine, process: SimProcess, request: HttpRequest, pending: PendingRequest): void {
    const { method, path, body } = request;
    pending.isSent = true;
    const onReset = (): void =>
      this.#deliver(member, () => pending.fail(new Error('socket hang up')));
    pending.cleanUp = process.onDeath(() => {
      // `isOff` is set just after the process dies, so check it in a later event.
      this.#sim.schedule(0, () => {
        if (!member.isOff) onReset();
      });
    });
    process.after(this.#sim.network.delay(), () => {
      if (member.app === undefined) {
        onReset();
        return;
      }
      const httpRequest = { method, url: path, body };
      pending.hangUp = dispatchRequest(member.app, process, httpRequest, {
        onEnd: ({ status, headers }, text) => {
          this.#sim.recordResponse({ method, path, size: text.length });
          const response = { status, headers: Object.fromEntries(headers), body: text };
          this.#deliver(member, () => pending.finish({ ok: true, answer: response }));
        },
        onReset,
      });
    });
  }

  /** Delivers data from a member to the client, retrying until any partition between them has healed. */
  #deliver(member: Machine, run: () => void): void {
    const { network } = this.#sim;
    if (network.isLinkUp(member.host, this.#host)) this.#process.after(network.delay(), run);
    else this.#sim.schedule(resendMs, () => this.#deliver(member, run));
  }
}

class PendingRequest {
  /** Whether a member may have received the request. */
  isSent = false;
  /** Called when the request finishes. Cancels the dial timer, or stops listening for the member's exit. */
  cleanUp = (): void => undefined;
  hangUp = (): void => undefined;
  readonly #process: SimProcess;
  readonly #signal: AbortSignal | undefined;
  readonly #timeout: Timer;
  readonly #resolve: (result: HttpResult) => void;

  constructor(
    process: SimProcess,
    { signal, timeoutMs = Infinity }: HttpRequest,
    resolve: (result: HttpResult) => void,
  ) {
    this.#process = process;
    this.#signal = signal;
    this.#resolve = resolve;
    this.#timeout = process.setTimer(Math.min(timeoutMs, 2 ** 31), () =>
      this.fail(new Error('request timed out')),
    );
    signal?.addEventListener('abort', this.#onAbort, { once: true });
    if (signal?.aborted === true) this.#onAbort();
  }

  waitForDial(): void {
    const dial = this.#process.setTimer(dialTimeoutMs, () =>
      this.fail(new Error('dial timed out')),
    );
    this.cleanUp = () => dial.cancel();
  }

  finish(result: HttpResult): void {
    this.#timeout.cancel();
    this.#signal?.removeEventListener('abort', this.#onAbort);
    this.cleanUp();
    this.hangUp();
    this.#resolve(result);
  }

  fail(error: Error, kindIfUnsent: HttpFailure['kind'] = 'not-sent'): void {
    this.finish({ ok: false, failure: { kind: this.isSent ? 'unknown' : kindIfUnsent, error } });
  }

  readonly #onAbort = (): void => this.fail(new Error('aborted'), 'aborted');
}

function connectionRefusedError(endpoint: string): Error {
  return Object.assign(new Error(`connect ECONNREFUSED ${endpoint}`), { code: 'ECONNREFUSED' });
}
