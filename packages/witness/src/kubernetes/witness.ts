// Stands before API servers of Kubernetes, and knows which run of the operator it serves.
import type { Clock } from '@corral/kit';
import type { FailureKind, Seen } from '../names/seen.js';
import type { NextFailure } from '../run/awaited-failures.js';
import { Front } from './links/front.js';
import type { FrontOptions } from './links/front.js';
import { KubernetesRun } from './run/run.js';
import type { KubernetesRunOptions } from './run/run.js';

/** A port before one API server. */
export type OpenFront = { readonly url: string; close(): void };

export class KubernetesWitness {
  readonly #clock: Clock;
  readonly #fronts = new Set<Front>();
  #run: KubernetesRun;
  #isReached = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#run = new KubernetesRun(clock, { isNoted: false });
  }

  /** Resolves when it listens. All its ports serve the same run. */
  async standBefore(options: FrontOptions): Promise<OpenFront> {
    const front = new Front(
      options,
      this.#clock,
      () => this.#run,
      () => (this.#isReached = true),
    );
    await front.listen();
    this.#fronts.add(front);
    const close = (): void => {
      this.#fronts.delete(front);
      front.close();
    };
    return { url: front.url, close };
  }

  /** What has passed since `begin`, but for what the test reads. It grows, and answers come later. Throws WitnessError. */
  get seen(): readonly Seen[] {
    return this.#run.seen;
  }

  /** Since `begin`, a request of any kind has come to any of its ports. */
  get isReached(): boolean {
    return this.#isReached;
  }

  /** Since `begin`, somebody has asked where nothing fails. */
  get usesDirect(): boolean {
    return this.#run.usesDirect;
  }

  /** See `KubernetesRun.fixedPorts`. */
  get fixedPorts(): readonly number[] {
    return [...this.#run.fixedPorts];
  }

  /**
   * A new run begins: connections of the last one end, `seen` is empty, and `failure` hits once. Resolves when no write of the
   * last one is under way.
   */
  async begin(run: KubernetesRunOptions = {}): Promise<void> {
    this.#run = new KubernetesRun(this.#clock, run);
    this.#isReached = false;
    for (const front of this.#fronts) front.clear();
    await Promise.all([...this.#fronts].flatMap((front) => [front.drained(), front.listen()]));
  }

  /** In the present run the `count`th request of that name from now on fails; a star in it stands for any text. */
  failNext(name: string, kind: FailureKind, count = 1): NextFailure {
    return this.#run.failNext(name, kind, count);
  }

  close(): void {
    for (const front of this.#fronts) front.close();
    this.#fronts.clear();
  }
}
