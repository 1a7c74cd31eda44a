// Tracks injected request faults until a matching request arrives or they are canceled.
import type { LinkWitness, Seen } from '@corral/witness';
import type { FailureOrder, FailureOutcome } from '../../model/runtime/request-failures.js';

export type FailsNext = Pick<LinkWitness, 'failNext'>;

const canceledMessage = 'the fault was healed before a matching request arrived';

export class WaitingFailures {
  /** One cancel function for each pending fault. */
  readonly #cancelCallbacks = new Set<() => void>();

  /** Injects a request fault. Resolves when a matching request has arrived or the fault is canceled. */
  ask(injector: FailsNext, { name, kind, count }: FailureOrder): Promise<FailureOutcome> {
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

  forget(): void {
    for (const cancel of this.#cancelCallbacks) cancel();
    this.#cancelCallbacks.clear();
  }
}

function toOutcome({ text, answer: response, failure: fault, problem }: Seen): FailureOutcome {
  const hit = fault === undefined ? null : { request: text, answer: response ?? null };
  return { hit, problem: problem ?? null };
}
