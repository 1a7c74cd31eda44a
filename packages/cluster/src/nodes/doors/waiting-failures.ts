// Tracks injected request faults until a matching request arrives or they are canceled.
import type { LinkWitness, Seen } from '@corral/witness';
import type { FailureOrder, FailureOutcome } from '../../model/runtime/request-failures.js';

export type FailsNext = Pick<LinkWitness, 'failNext'>;

const undone = 'the fault was healed before a matching request arrived';

export class WaitingFailures {
  /** One cancel function for each pending fault. */
  readonly #waiting = new Set<() => void>();

  /** Injects a request fault. Resolves when a matching request has arrived or the fault is canceled. */
  ask(witness: FailsNext, { name, kind, count }: FailureOrder): Promise<FailureOutcome> {
    return new Promise((resolve) => {
      const next = witness.failNext(name, kind, count);
      const forget = (): void => {
        if (next.cancel()) resolve({ hit: null, problem: undone });
      };
      this.#waiting.add(forget);
      void next.came.then((seen) => {
        this.#waiting.delete(forget);
        resolve(outcomeOf(seen));
      });
    });
  }

  forget(): void {
    for (const forget of this.#waiting) forget();
    this.#waiting.clear();
  }
}

function outcomeOf({ text, answer, failure, problem }: Seen): FailureOutcome {
  const hit = failure === undefined ? null : { request: text, answer: answer ?? null };
  return { hit, problem: problem ?? null };
}
