// Tracks injected request faults until a matching request arrives or they are canceled.
import type { InlineFaultProxy, RecordedRequest } from '@corral/fault-proxy';
import type { RequestFaultSpec, RequestFaultOutcome } from '../../model/runtime/request-faults.js';

export type FaultInjector = Pick<InlineFaultProxy, 'failNext'>;

const canceledMessage = 'the fault was healed before a matching request arrived';

export class PendingFaults {
  readonly #cancelCallbacks = new Set<() => void>();

  /** Resolves when a matching request has arrived or the fault is canceled. */
  inject(
    injector: FaultInjector,
    { name, kind, count }: RequestFaultSpec,
  ): Promise<RequestFaultOutcome> {
    return new Promise((resolve) => {
      const pending = injector.failNext(name, kind, count);
      const cancel = (): void => {
        if (pending.cancel()) resolve({ hit: null, problem: canceledMessage });
      };
      this.#cancelCallbacks.add(cancel);
      void pending.came.then((request) => {
        this.#cancelCallbacks.delete(cancel);
        resolve(toOutcome(request));
      });
    });
  }

  cancelAll(): void {
    for (const cancel of this.#cancelCallbacks) cancel();
    this.#cancelCallbacks.clear();
  }
}

function toOutcome({
  text,
  answer: response,
  failure: fault,
  problem,
}: RecordedRequest): RequestFaultOutcome {
  const hit = fault === undefined ? null : { request: text, answer: response ?? null };
  return { hit, problem: problem ?? null };
}
