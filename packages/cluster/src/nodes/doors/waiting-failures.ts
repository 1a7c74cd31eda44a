// Failures that a witness was asked for, until their requests have come or they are undone.
import type { LinkWitness, Seen } from '@corral/witness';
import type { FailureOrder, FailureOutcome } from '../../model/runtime/request-failures.js';

export type FailsNext = Pick<LinkWitness, 'failNext'>;

const undone = 'the fault was healed before a matching request arrived';

export class WaitingFailures {
  /** Each ends the wait of one failure. */
  readonly #waiting = new Set<() => void>();

  /** Resolves when its request has come, or is not waited for any more. */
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
