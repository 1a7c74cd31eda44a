// Limits the work that a member does in one event-loop iteration, during which everything else
// waits. It counts steps instead of time, so the result does not depend on the host's speed. A step
// is one key version that the store reads, changes or frees.
import { countVisits } from '@corral/mvcc/testing';
import type { CheckResults } from '@corral/raft/testing';
import type { SimProcess } from '../time/process.js';

/**
 * The limit per event-loop iteration. Long operations yield after 5,000 steps, and the rest is a
 * margin for short ones.
 */
const stepsMax = 12_000;
/** The limit on response bytes per iteration. Long responses are sent in chunks. */
const responseBytesMax = 1024 * 1024;

export class EventLoopChecker implements Disposable {
  readonly #verdicts: CheckResults;
  readonly #stopCounting: () => void;
  #steps = 0;

  constructor(verdicts: CheckResults) {
    this.#verdicts = verdicts;
    this.#stopCounting = countVisits(() => (this.#steps += 1));
  }

  /**
   * Call this before each iteration, and after a checker has read the stores, so that those reads
   * do not count as steps.
   */
  reset(): void {
    this.#steps = 0;
  }

  checkIteration(host: string, process: SimProcess): void {
    const steps = this.#steps;
    const bytes = process.responseBytes;
    process.responseBytes = 0;
    this.#verdicts.expect(steps <= stepsMax, 'turns of a member are short', () => {
      return `${host} processed ${steps} key versions in one event-loop tick; the limit is ${stepsMax}`;
    });
    this.#verdicts.expect(bytes <= responseBytesMax, 'turns of a member are short', () => {
      return `${host} sent ${bytes} response bytes in one event-loop tick; the limit is ${responseBytesMax}`;
    });
  }

  [Symbol.dispose](): void {
    this.#stopCounting();
  }
}
