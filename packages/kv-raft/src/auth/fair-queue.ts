// A bounded job queue for one worker, which is fair between requesters. Client addresses take
// turns, and so do the users within each address. When the queue is full, it drops a job of the
// requester with the most queued jobs.

/**
 * Identifies a requester, from the broadest group to the narrowest, such as [address, user]. All
 * keys have the same length.
 */
export type RequesterKey = readonly string[];

export class FairQueue<Job> {
  readonly #sizeMax: number;
  readonly #root = new RequesterGroup<Job>();

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  /**
   * Adds a job. If the queue overflows, evicts and returns a job of the requester with the most
   * queued jobs, which may be `job` itself.
   */
  add(requester: RequesterKey, job: Job): Job | undefined {
    this.#root.add(requester, job);
    return this.#root.size > this.#sizeMax ? this.#root.evict(requester) : undefined;
  }

  next(): Job | undefined {
    return this.#root.next();
  }
}

/** A node in the tree of requesters. Subgroups are kept in round-robin order, and removed when empty. */
class RequesterGroup<Job> {
  readonly #subgroups = new Map<string, RequesterGroup<Job>>();
  readonly #jobs: Job[] = [];
  size = 0;

  add([name, ...rest]: RequesterKey, job: Job): void {
    this.size += 1;
    if (name === undefined) {
      this.#jobs.push(job);
      return;
    }
    const subgroup = this.#subgroups.get(name) ?? new RequesterGroup<Job>();
    this.#subgroups.set(name, subgroup);
    subgroup.add(rest, job);
  }

  next(): Job | undefined {
    if (this.size > 0) this.size -= 1;
    for (const [name, subgroup] of this.#subgroups) {
      const job = subgroup.next();
      this.#subgroups.delete(name);
      if (subgroup.size > 0) this.#subgroups.set(name, subgroup);
      return job;
    }
    return this.#jobs.shift();
  }

  /** Removes the newest job of the largest subgroup. On a tie, prefers the requester's own subgroup. */
  evict([requesterGroup = '', ...rest]: RequesterKey): Job | undefined {
    this.size -= 1;
    let largest = requesterGroup;
    const sizeOf = (name: string): number => this.#subgroups.get(name)?.size ?? 0;
    for (const name of this.#subgroups.keys()) if (sizeOf(name) > sizeOf(largest)) largest = name;
    const subgroup = this.#subgroups.get(largest);
    if (subgroup === undefined) return this.#jobs.pop();
    const job = subgroup.evict(rest);
    if (subgroup.size === 0) this.#subgroups.delete(largest);
    return job;
  }
}
