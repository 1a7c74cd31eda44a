// Faults that are waiting for their target request: the planned fault of a run, and those added
// with `failNext`.
import type { Failure, FailureKind, Seen } from '../names/seen.js';

/** A fault that is waiting for its target request. */
export interface NextFailure {
  /**
   * Resolves with the target request, including its response if it gets one. If the fault was
   * injected, the request's `fault` is set. Otherwise `problem` gives the reason.
   */
  readonly came: Promise<Seen>;
  /** Cancels the fault. Returns false if its request has already arrived. */
  cancel(): boolean;
}

type FaultTrigger = Pick<Failure, 'name' | 'kind' | 'withinMs' | 'until'> & {
  isMeant(name: string, count: number): boolean;
  /** The number of injections left. */
  times: number;
  /** Called once the fault has been injected, or has turned out to be impossible. */
  readonly onEnd: (request: Seen) => void;
};

export class AwaitedFailures {
  readonly #triggers = new Set<FaultTrigger>();

  constructor(fault?: Failure) {
    if (fault === undefined) return;
    const matches = (name: string, count: number): boolean =>
      fault.name === name && fault.count <= count;
    this.#triggers.add({ times: 1, ...fault, isMeant: matches, onEnd: () => undefined });
  }

  get isEmpty(): boolean {
    return this.#triggers.size === 0;
  }

  /** Adds a fault for the `count`th request from now on that matches `name`, in which `*` matches any text. */
  next(name: string, kind: FailureKind, count: number): NextFailure {
    const pattern = globToRegExp(name);
    let remaining = count;
    const matches = (requestName: string): boolean => pattern.test(requestName) && --remaining <= 0;
    let cancel = (): boolean => false;
    const triggered = new Promise<Seen>((resolve) => {
      const trigger = { name, kind, isMeant: matches, times: 1, onEnd: resolve };
      this.#triggers.add(trigger);
      cancel = () => this.#triggers.delete(trigger);
    });
    return { came: triggered, cancel };
  }

  /** Returns the fault to inject into this request. If several match, the oldest wins. */
  take(request: Seen): Omit<FaultTrigger, 'matches'> | undefined {
    // Every trigger must count the request. A matching trigger that is not chosen fires on its next
    // match.
    const [first] = [...this.#triggers].filter((trigger) =>
      trigger.isMeant(request.name, request.count),
    );
    if (first === undefined) return undefined;
    first.times -= 1;
    if (first.times === 0) this.#triggers.delete(first);
    return first;
  }
}

function globToRegExp(name: string): RegExp {
  const parts = name.split('*').map((part) => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`, 's');
}
