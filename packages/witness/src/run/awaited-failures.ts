// Failures that wait for a request: one of a run that is repeated, or the next one that comes.
import type { Failure, FailureKind, Seen } from '../names/seen.js';

/** Its request has not come, or not as often as was asked for. */
export interface NextFailure {
  /**
   * The request that came for it, with its answer where it gets one. Its `fault` is set when it has hit; else
   * `problem` says why not.
   */
  readonly came: Promise<Seen>;
  /** It waits no longer; false when its request has come already. */
  cancel(): boolean;
}

type Awaited = Pick<Failure, 'name' | 'kind' | 'withinMs' | 'until'> & {
  isMeant(name: string, count: number): boolean;
  /** How often it still hits. */
  times: number;
  /** It has hit, or could not. */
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

  /** The `count`th request of that name from now on; a star in it stands for any text. */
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

  /** What hits this request: the one that was asked for first. */
  take(seen: Seen): Omit<Awaited, 'isMeant'> | undefined {
    // Each counts the request. One that comes too late for it hits the next one.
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
