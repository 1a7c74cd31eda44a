// Jobs that wait for one worker: each address has its turn, and for an address each user, however
// much the others want. There is an end to what waits; who wants most makes room.

/** Who asks, from the widest circle to the narrowest. All have the same depth. */
export type Asker = readonly string[];

export class FairQueue<Job> {
  readonly #most: number;
  readonly #all = new Circle<Job>();

  constructor(most: number) {
    this.#most = most;
  }

  /** Gives back what there is no room for: a job of who wants most, perhaps this one. */
  add(asker: Asker, job: Job): Job | undefined {
    this.#all.add(asker, job);
    return this.#all.size > this.#most ? this.#all.giveUp(asker) : undefined;
  }

  next(): Job | undefined {
    return this.#all.next();
  }
}

/** Whose turn comes next stands first; a circle without jobs is not kept. */
class Circle<Job> {
  readonly #circles = new Map<string, Circle<Job>>();
  readonly #jobs: Job[] = [];
  size = 0;

  add([name, ...rest]: Asker, job: Job): void {
    this.size += 1;
    if (name === undefined) {
      this.#jobs.push(job);
      return;
    }
    const circle = this.#circles.get(name) ?? new Circle<Job>();
    this.#circles.set(name, circle);
    circle.add(rest, job);
  }

  next(): Job | undefined {
    if (this.size > 0) this.size -= 1;
    for (const [name, circle] of this.#circles) {
      const job = circle.next();
      this.#circles.delete(name);
      if (circle.size > 0) this.#circles.set(name, circle);
      return job;
    }
    return this.#jobs.shift();
  }

  /** The last job of the largest circle; among equals of the one that `requester` is in. */
  giveUp([own = '', ...rest]: Asker): Job | undefined {
    this.size -= 1;
    let largest = own;
    const sizeOf = (name: string): number => this.#circles.get(name)?.size ?? 0;
    for (const name of this.#circles.keys()) if (sizeOf(name) > sizeOf(largest)) largest = name;
    const circle = this.#circles.get(largest);
    if (circle === undefined) return this.#jobs.pop();
    const job = circle.giveUp(rest);
    if (circle.size === 0) this.#circles.delete(largest);
    return job;
  }
}
