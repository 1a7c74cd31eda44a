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

type Awaited = Pick<Failure, 'name' | 'kind' | 'withinMs' | 'until'> & {
  isMeant(name: string, count: number): boolean;
  /** The number of injections left. */
  times: number;
  /** Called once the fault has been injected, or has turned out to be impossible. */
  readonly onEnd: (seen: Seen) => void;
};

export class AwaitedFailures {
  readonly #waiting = new Set<Awaited>();

  constructor(failure?: Failure) {
    if (failure === undefined) return;
    const isMeant = (name: string, count: number): boolean =>
      failure.name === name && failure.count <= count;
    this.#waiting.add({ times: 1, ...failure, isMeant, onEnd: () => undefined });
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Adds a fault for the `count`th request from now on that matches `name`, in which `*` matches any text. */
  next(name: string, kind: FailureKind, count: number): NextFailure {
    const pattern = patternOf(name);
    let left = count;
    const isMeant = (other: string): boolean => pattern.test(other) && --left <= 0;
    let cancel = (): boolean => false;
    const came = new Promise<Seen>((resolve) => {
      const awaited = { name, kind, isMeant, times: 1, onEnd: resolve };
      this.#waiting.add(awaited);
      cancel = () => this.#waiting.delete(awaited);
    });
    return { came, cancel };
  }

  /** Returns the fault to inject into this request. If several match, the oldest wins. */
  take(seen: Seen): Omit<Awaited, 'matches'> | undefined {
    // Every trigger must count the request. A matching trigger that is not chosen fires on its next
    // match.
    const [first] = [...this.#waiting].filter((one) => one.isMeant(seen.name, seen.count));
    if (first === undefined) return undefined;
    first.times -= 1;
    if (first.times === 0) this.#waiting.delete(first);
    return first;
  }
}

function patternOf(name: string): RegExp {
  const parts = name.split('*').map((part) => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`, 's');
}
