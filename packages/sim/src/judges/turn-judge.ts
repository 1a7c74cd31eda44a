// How much a member does in one turn of its event loop, while all others wait. Steps are counted, not time: a step
// is a version of a key that the store looks at, changes or frees. So the rule holds on a machine of any speed.
import { countVisits } from '@corral/mvcc/testing';
import type { CheckResults } from '@corral/raft/testing';
import type { SimProcess } from '../time/process.js';

/** Long work pauses after 5,000 steps. What comes beside it in the same turn is short. */
const stepsMax = 12_000;
/** Of answers; long ones leave in pieces. */
const bytesMax = 1024 * 1024;

export class TurnJudge implements Disposable {
  readonly #verdicts: CheckResults;
  readonly #end: () => void;
  #steps = 0;

  constructor(verdicts: CheckResults) {
    this.#verdicts = verdicts;
    this.#end = countVisits(() => (this.#steps += 1));
  }

  /** A turn begins, or somebody else looks at the stores. */
  begin(): void {
    this.#steps = 0;
  }

  /** The turn of a member is over. */
  ended(host: string, process: SimProcess): void {
    const steps = this.#steps;
    const bytes = process.answeredBytes;
    process.answeredBytes = 0;
    this.#verdicts.expect(steps <= stepsMax, 'turns of a member are short', () => {
      return `${host} processed ${steps} key versions in one event-loop tick; the limit is ${stepsMax}`;
    });
    this.#verdicts.expect(bytes <= bytesMax, 'turns of a member are short', () => {
      return `${host} sent ${bytes} response bytes in one event-loop tick; the limit is ${bytesMax}`;
    });
  }

  [Symbol.dispose](): void {
    this.#end();
  }
}
