// The sequence of changes to one directory of the store, as its watches have reported them. The audited clients
// compare every response with it. It need not be trusted: a difference proves that one of the two is wrong.
import { crc32 } from 'node:zlib';

/** A version of a key. With the v2 API, `version` and `lease` are always 0. */
export type Entry = {
  readonly key: string;
  /** A digest from `toDigest`. */
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
};

export type Change = {
  readonly revision: number;
  readonly key: string;
  /** Undefined for a deletion. */
  readonly entry: Entry | undefined;
  readonly previous: Entry | undefined;
  /** The keys that the deletion of a v2 directory has removed. */
  readonly children?: readonly string[];
};

export type State = ReadonlyMap<string, Entry>;

type Expectation = {
  readonly from: number;
  readonly to: number;
  readonly findViolation: () => string | undefined;
};

export class Ledger {
  /** The ledger has all changes up to this revision. */
  revision = 0;
  /** The highest revision in any response so far. Every later linearizable request must see it. */
  newest = 0;
  /** The number of responses that have been compared with the ledger. */
  verifiedCount = 0;
  /** Receives the changes of each new revision. */
  onRevision: (changes: readonly Change[]) => void = () => undefined;
  readonly #onViolation: (reason: string) => void;
  #firstRevision = 0;
  #changes: Change[] = [];
  readonly #versions = new Map<string, Pick<Change, 'revision' | 'entry'>[]>();
  /** The values that clients have sent, and that no change has stored yet. */
  readonly #unusedValues = new Set<string>();
  #expectations: Expectation[] = [];

  constructor(onViolation: (reason: string) => void) {
    this.#onViolation = onViolation;
  }

  /** The oldest revision whose state is known. */
  get firstRevision(): number {
    return this.#firstRevision;
  }

  /** Starts again from a listing, if the ledger is behind it. Responses from before it are no longer verified. */
  restart(revision: number, entries: readonly Entry[]): void {
    if (revision <= this.revision) return;
    this.#firstRevision = revision;
    this.#changes = [];
    this.#versions.clear();
    for (const entry of entries) this.#versions.set(entry.key, [{ revision, entry }]);
    this.#advance(revision);
  }

  observe(revision: number): void {
    this.newest = Math.max(this.newest, revision);
  }

  /** Allows one change to store `value`. */
  allowValue(value: string): void {
    this.#unusedValues.add(toDigest(value));
  }

  /** Appends the new ones of `events`, which must have all changes from `this.revision` + 1 to `to`. */
  append(events: readonly Change[], to: number): void {
    const added = events.filter(({ revision }) => revision > this.revision);
    for (const revision of new Set(added.map((event) => event.revision))) {
      const changes = added
        .filter((event) => event.revision === revision)
        .map((event) => this.#apply(event));
      this.onRevision(changes);
    }
    this.#advance(to);
  }

  /** Calls `findViolation` as soon as the ledger has the states of the revisions `from` to `to`. */
  expect(from: number, to: number, findViolation: Expectation['findViolation']): void {
    this.observe(to);
    if (to > this.revision) this.#expectations.push({ from, to, findViolation });
    else this.#verify({ from, to, findViolation });
  }

  getState(revision = Infinity): State {
    const state = new Map<string, Entry>();
    for (const [key, versions] of this.#versions) {
      const entry = versions.findLast((version) => version.revision <= revision)?.entry;
      if (entry !== undefined) state.set(key, entry);
    }
    return state;
  }

  listChanges(from: number, to = Infinity): readonly Change[] {
    const findEnd = (last: number): number =>
      this.#changes.findLastIndex(({ revision }) => revision <= last) + 1;
    return this.#changes.slice(findEnd(from - 1), findEnd(to));
  }

  #apply({ revision, key, entry }: Change): Change {
    if (entry !== undefined && !this.#unusedValues.delete(entry.value))
      this.#onViolation(
        `a watch reported ${describeEntry(entry)}, but that write had already been applied, or was never sent`,
      );
    const findLatest = (name: string) => this.#versions.get(name)?.at(-1)?.entry;
    const previous = findLatest(key);
    const children =
      entry === undefined
        ? [...this.#versions.keys()].filter(
            (other) => other.startsWith(`${key}/`) && findLatest(other) !== undefined,
          )
        : [];
    for (const changedKey of [key, ...children]) {
      const versions = this.#versions.get(changedKey) ?? [];
      versions.push({ revision, entry });
      this.#versions.set(changedKey, versions);
    }
    const change = { revision, key, entry, previous, children };
    this.#changes.push(change);
    return change;
  }

  #advance(revision: number): void {
    if (revision <= this.revision) return;
    this.revision = revision;
    this.observe(revision);
    const due = this.#expectations.filter(({ to }) => to <= revision);
    this.#expectations = this.#expectations.filter(({ to }) => to > revision);
    for (const expectation of due) this.#verify(expectation);
  }

  #verify({ from, findViolation }: Expectation): void {
    if (from < this.#firstRevision) return;
    this.verifiedCount += 1;
    const violation = findViolation();
    if (violation !== undefined) this.#onViolation(violation);
  }
}

const digestPrefixLength = 12;

/** Shortens a long value. The digests of the clients' values sort like those values, whose beginnings differ. */
export function toDigest(value: string): string {
  return value.length <= digestPrefixLength
    ? value
    : `${value.slice(0, digestPrefixLength)}... (${value.length} bytes, CRC ${crc32(value).toString(16)})`;
}

export function describeEntry(entry: Entry): string {
  const { key, value, createRevision, modRevision, version, lease } = entry;
  const details = [
    `created at ${createRevision}`,
    `modified at ${modRevision}`,
    ...(version === 0 ? [] : [`version ${version}`]),
    ...(lease === 0n ? [] : [`lease ${lease.toString(16)}`]),
  ];
  return `${key} = "${value}" (${details.join(', ')})`;
}

export function describeChange({ revision, key, entry }: Change): string {
  return entry === undefined ? `the deletion of ${key} at ${revision}` : describeEntry(entry);
}

/** Returns a text such as "A instead of B" for the first position at which the lists differ. */
export function findDifference(
  actual: readonly string[],
  expected: readonly string[],
): string | undefined {
  for (let i = 0; i < Math.max(actual.length, expected.length); i += 1) {
    if (actual[i] !== expected[i])
      return `${actual[i] ?? 'nothing'} instead of ${expected[i] ?? 'nothing'}`;
  }
  return undefined;
}
