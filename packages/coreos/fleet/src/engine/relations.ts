// Precomputes the `Conflicts=` and `Replaces=` relations between units. Thousands of instances may
// share one pattern, so each distinct pattern is evaluated only once, and only against names that
// start with its prefix.
import type { Pattern } from '../model/pattern.js';
import type { Job } from '../model/snapshot.js';

export class UnitRelations {
  readonly #names: readonly string[];
  readonly #matches = new Map<string, readonly string[]>();
  readonly #conflictPatterns = new Map<string, string[]>();
  readonly #replaced = new Map<string, ReadonlySet<string>>();
  readonly #replacers = new Map<string, string[]>();
  /** Maps a unit to a MachineOf= peer that it also conflicts with, which makes it impossible to place. */
  readonly #conflictingPeers = new Map<string, string>();

  constructor(jobs: readonly Job[]) {
    this.#names = jobs.map(({ name }) => name).sort();
    const conflicts = new Map(
      jobs.flatMap(({ requirements }) =>
        requirements.conflicts.map((pattern) => [pattern.text, pattern] as const),
      ),
    );
    for (const [text, pattern] of conflicts) {
      for (const name of this.#matchingNames(pattern)) addTo(this.#conflictPatterns, name, text);
    }
    const replacing = jobs.filter(({ requirements }) => requirements.replaces.length > 0);
    for (const { name, requirements } of replacing) {
      this.#replaced.set(
        name,
        new Set(requirements.replaces.flatMap((pattern) => this.#matchingNames(pattern))),
      );
    }
    const peers = new Map(jobs.map(({ name, requirements }) => [name, requirements.peers]));
    const byName = new Map(jobs.map((job) => [job.name, job]));
    for (const job of jobs) {
      if (job.requirements.peers.length === 0) continue;
      const needed = [...reachable(job.name, peers)].flatMap((name) => byName.get(name) ?? []);
      const conflictingPeer = needed.find(
        (peer) => peer !== job && (conflictsWith(job, peer) || conflictsWith(peer, job)),
      );
      if (conflictingPeer !== undefined) this.#conflictingPeers.set(job.name, conflictingPeer.name);
    }
    for (const [name, replaced] of this.#replaced) {
      const needed = reachable(name, peers);
      const displaced = [...replaced].filter(
        (other) => !needed.has(other) && !reachable(other, this.#replaced).has(name),
      );
      for (const other of displaced) addTo(this.#replacers, other, name);
    }
  }

  /** Returns a direct or indirect MachineOf= peer of `name` that also conflicts with it, if there is one. */
  findConflictingPeer(name: string): string | undefined {
    return this.#conflictingPeers.get(name);
  }

  /** Returns the `Conflicts=` patterns that match `name`, regardless of which unit declares them. */
  conflictPatterns(name: string): readonly string[] {
    return this.#conflictPatterns.get(name) ?? [];
  }

  /**
   * Returns the units that evict `name` from their machine through `Replaces=`. Omits a unit that
   * is in a replacement cycle with `name`, or that needs `name` as a peer. Otherwise the two would
   * keep moving forever.
   */
  replacers(name: string): readonly string[] {
    return this.#replacers.get(name) ?? [];
  }

  #matchingNames(pattern: Pattern): readonly string[] {
    const cached = this.#matches.get(pattern.text);
    if (cached !== undefined) return cached;
    const matches: string[] = [];
    for (let index = this.#lowerBound(pattern.prefix); index < this.#names.length; index += 1) {
      const name = this.#names[index] ?? '';
      if (!name.startsWith(pattern.prefix)) break;
      if (pattern.matches(name)) matches.push(name);
    }
    this.#matches.set(pattern.text, matches);
    return matches;
  }

  /** Returns the index of the first name that does not sort before `prefix`. */
  #lowerBound(prefix: string): number {
    let [low, high] = [0, this.#names.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#names[middle] ?? '') < prefix) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function conflictsWith({ requirements }: Job, { name }: Job): boolean {
  return requirements.conflicts.some((pattern) => pattern.matches(name));
}

/** Returns `from` and every name that is reachable from it by following the edges in `next`. */
function reachable(from: string, next: ReadonlyMap<string, Iterable<string>>): ReadonlySet<string> {
  const seen = new Set([from]);
  for (const name of seen) for (const successor of next.get(name) ?? []) seen.add(successor);
  return seen;
}

function addTo(map: Map<string, string[]>, key: string, value: string): void {
  const values = map.get(key);
  if (values === undefined) map.set(key, [value]);
  else values.push(value);
}
