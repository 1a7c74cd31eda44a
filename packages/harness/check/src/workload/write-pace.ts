// Controls how fast a workload's clients write, so that the check itself does not flood a queue.

/** With fewer writes per second, a fault would rarely meet one. */
const rateMin = 4;

export class WritePace {
  /** The writes per second that the user has allowed. */
  readonly rateMax: number;
  #rate: number;
  #pause: PromiseWithResolvers<void> | undefined;

  constructor(rateMax = Infinity) {
    this.rateMax = rateMax;
    this.#rate = rateMax;
  }

  /** The current limit of writes per second. */
  get rate(): number {
    return this.#rate;
  }

  /** Resolves when the pause ends. Undefined if the clients may write. */
  get resumption(): Promise<void> | undefined {
    return this.#pause?.promise;
  }

  limit(rate: number): void {
    this.#rate = Math.min(this.rateMax, Math.max(rateMin, Math.round(rate)));
  }

  pause(): void {
    this.#pause ??= Promise.withResolvers();
  }

  resume(): void {
    this.#pause?.resolve();
    this.#pause = undefined;
  }
}
