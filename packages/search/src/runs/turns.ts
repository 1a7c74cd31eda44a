// Lets runs go side by side, and gives a run that asks for it the machine to itself.

export class Turns {
  #sharing = 0;
  /** Counts the runs that have begun, so that a run knows whether another came and went. */
  #begun = 0;
  /** Resolves when all who asked to be alone have had their turn. */
  #queue: Promise<unknown> = Promise.resolve();
  #onEmpty: (() => void) | undefined;

  /** `hadCompany`: another run was under way at some time. */
  async share<T>(work: () => Promise<T>): Promise<{ result: T; hadCompany: boolean }> {
    const entered = this.#queue.then(() => {
      this.#sharing += 1;
      this.#begun += 1;
      return { place: this.#begun, others: this.#sharing - 1 };
    });
    this.#queue = entered;
    const { place, others } = await entered;
    try {
      return { result: await work(), hadCompany: others > 0 || this.#begun > place };
    } finally {
      this.#sharing -= 1;
      if (this.#sharing === 0) this.#onEmpty?.();
    }
  }

  alone<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(async () => {
      if (this.#sharing > 0) await new Promise<void>((resolve) => (this.#onEmpty = resolve));
      return work();
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }
}
