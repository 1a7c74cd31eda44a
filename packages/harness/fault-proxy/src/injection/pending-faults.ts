// Faults that are waiting for their target request: the planned fault of a run, and those added
// with `failNext`.
import type { RequestFault, RequestFaultKind, RecordedRequest } from '../requests/types.js';

export interface PendingFault {
  /**
   * Resolves with the target request, including its response if it gets one. If the fault was
   * injected, `request.failure` is its kind. Otherwise `request.problem` says why it was not.
   */
  readonly came: Promise<RecordedRequest>;
  /** Cancels the fault. Returns false if its request has already arrived. */
  cancel(): boolean;
}

type FaultTrigger = Pick<RequestFault, 'name' | 'kind' | 'withinMs' | 'until'> & {
  matches(name: string, count: number): boolean;
  /** The number of injections left. */
  times: number;
  /** Called once the fault has been injected, or has turned out to be impossible. */
  readonly onEnd: (request: RecordedRequest) => void;
};

export class PendingFaults {
  readonly #triggers = new Set<FaultTrigger>();

  constructor(fault?: RequestFault) {
    if (fault === undefined) return;
    const matches = (name: string, count: number): boolean =>
      fault.name === name && fault.count <= count;
    this.#triggers.add({ times: 1, ...fault, matches, onEnd: () => undefined });
  }

  get isEmpty(): boolean {
    return this.#triggers.size === 0;
  }

  /** Adds a fault for the `count`th upcoming request that matches `name`. A `*` in `name` matches any text. */
  add(name: string, kind: RequestFaultKind, count: number): PendingFault {
    const pattern = globToRegExp(name);
    let remaining = count;
    const matches = (requestName: string): boolean => pattern.test(requestName) && --remaining <= 0;
    const { promise: triggered, resolve: onEnd } = Promise.withResolvers<RecordedRequest>();
    const trigger = { name, kind, matches, times: 1, onEnd };
    this.#triggers.add(trigger);
    return { came: triggered, cancel: () => this.#triggers.delete(trigger) };
  }

  /**
   * Returns the fault to inject into this request, if any, and uses up one of its injections. If several faults
   * match the request, the oldest wins.
   */
  take(request: RecordedRequest): Omit<FaultTrigger, 'matches'> | undefined {
    // Call `matches` on every trigger, because each one counts the request. A trigger that matches
    // but is not chosen fires on its next match.
    const [first] = [...this.#triggers].filter((trigger) =>
      trigger.matches(request.name, request.count),
    );
    if (first === undefined) return undefined;
    first.times -= 1;
    if (first.times === 0) this.#triggers.delete(first);
    return first;
  }
}

function globToRegExp(name: string): RegExp {
  return new RegExp(
    `^${name
      .split('*')
      .map((text) => RegExp.escape(text))
      .join('.*')}$`,
    's',
  );
}
