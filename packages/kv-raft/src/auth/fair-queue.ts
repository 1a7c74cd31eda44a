// A bounded, fair queue of jobs for one worker. It serves addresses round-robin, and users
// round-robin within each address, however many jobs each submits. When it is full, it drops a job
// of the heaviest requester.

/**
 * Identifies a requester, from the broadest group to the narrowest, such as [address, user]. All
 * keys have the same length.
 */
export type Asker = readonly string[];

export class FairQueue<Job> {
  readonly #most: number;
  readonly #all = new Circle<Job>();

  constructor(most: number) {
    this.#most = most;
  }

  /**
   * If the queue overflows, returns the evicted job. It belongs to the heaviest requester, and may
   * be `job` itself.
   */
  add(asker: Asker, job: Job): Job | undefined {
    this.#all.add(asker, job);
    return this.#all.size > this.#most ? this.#all.giveUp(asker) : undefined;
  }

  next(): Job | undefined {
    return this.#all.next();
  }
}

/** A node in the tree of requesters. Subgroups are kept in round-robin order, and removed when empty. */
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

  /** Removes the newest job of the largest subgroup. On a tie, prefers the requester's own subgroup. */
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
