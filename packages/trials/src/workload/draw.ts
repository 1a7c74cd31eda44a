// Generates each client's requests from a seed. The same seed gives the same requests, regardless
// of timing. Only the expected value of a compare depends on earlier responses.
import type { Action, KeyVersion } from '@corral/checker';
import type { Prng } from '@corral/kit';
import { ClusterError } from '@corral/kit';

const kinds = ['set', 'create', 'update', 'cas', 'delete', 'cad', 'get', 'localGet'] as const;

/**
 * `cas` is compare-and-swap and `cad` is compare-and-delete. Both compare by value or by index at
 * random. `get` is linearizable, whereas `localGet` is served from any member's local data.
 */
export type WorkKind = (typeof kinds)[number];

/** The relative weight of each operation. */
export type Mix = Readonly<Partial<Record<WorkKind, number>>>;

/** The number of shared keys, or `fresh` to write each key only once and read earlier ones. */
export type KeyCount = number | 'fresh';

export type Task = { readonly key: string; readonly action: Action };

/** Limits the size of a directory, because each one is listed in a single request when the workload ends. */
const folderKeysMax = 1_000;

export type Place = { readonly folder: string; readonly key: string };

/** The numbered keys of one workload. */
export class KeySpace {
  readonly count: KeyCount;
  readonly #directory: string;
  #used: number;

  constructor(directory: string, count: KeyCount) {
    this.#directory = directory;
    this.count = count;
    this.#used = count === 'fresh' ? 0 : count;
  }

  /** The number of keys that operations may have touched. */
  get used(): number {
    return this.#used;
  }

  fresh(): string {
    this.#used += 1;
    return this.key(this.#used - 1);
  }

  key(i: number): string {
    return `${this.#folder(i)}/k${i}`;
  }

  /** Yields every key that operations may have touched, grouped by directory. */
  *all(): Generator<Place> {
    for (let i = 0; i < this.#used; i += 1) yield { folder: this.#folder(i), key: this.key(i) };
  }

  #folder(i: number): string {
    if (this.count !== 'fresh') return this.#directory;
    return `${this.#directory}/${Math.floor(i / folderKeysMax)}`;
  }
}

/** Generates the requests of one client. */
export class Draws {
  readonly #keys: KeySpace;
  readonly #prng: Prng;
  readonly #table: readonly { readonly kind: WorkKind; readonly below: number }[];
  readonly #latest: (key: string) => KeyVersion | undefined;
  readonly #value: () => string;

  constructor(options: {
    readonly keys: KeySpace;
    readonly mix: Mix;
    readonly prng: Prng;
    /** Returns the newest version of a key that any client has seen. */
    readonly latest: (key: string) => KeyVersion | undefined;
    /** Returns a value that no other write uses. */
    readonly value: () => string;
  }) {
    this.#keys = options.keys;
    this.#prng = options.prng;
    this.#latest = options.latest;
    this.#value = options.value;
    let sum = 0;
    this.#table = kinds.flatMap((kind) => {
      const weight = options.mix[kind] ?? 0;
      sum += weight;
      return weight > 0 ? [{ kind, below: sum }] : [];
    });
  }

  next(): Task {
    const total = this.#table.at(-1)?.below ?? 0;
    const at = this.#prng.next() * total;
    const kind = this.#table.find(({ below }) => at < below)?.kind ?? 'get';
    const chance = this.#prng.next();
    if (this.#keys.count !== 'fresh') return this.#on(this.#keys.key(this.#index(chance)), kind);
    const isRead = kind === 'get' || kind === 'localGet';
    if (isRead && this.#keys.used > 0) return this.#on(this.#keys.key(this.#index(chance)), kind);
    return this.#on(this.#keys.fresh(), isRead ? 'create' : kind);
  }

  #index(chance: number): number {
    return Math.floor(chance * this.#keys.used);
  }

  #on(key: string, kind: WorkKind): Task {
    return { key, action: this.#action(key, kind) };
  }

  #action(key: string, kind: WorkKind): Action {
    switch (kind) {
      case 'get':
      case 'localGet':
        return { kind: 'get', quorum: kind === 'get' };
      case 'set':
      case 'create':
      case 'update':
        return { kind, value: this.#value() };
      case 'delete':
        return { kind };
      case 'cas':
      case 'cad': {
        const byIndex = this.#prng.next() < 0.5;
        const latest = this.#latest(key);
        // With no version to compare against, `cas` becomes a create and `cad` an unconditional delete.
        if (latest === undefined) {
          return kind === 'cad' ? { kind: 'delete' } : { kind: 'create', value: this.#value() };
        }
        const { value, modifiedIndex } = latest;
        const previous = byIndex ? { modifiedIndex } : { value };
        if (kind === 'cad') return { kind: 'compareAndDelete', previous };
        return { kind: 'compareAndSwap', value: this.#value(), previous };
      }
      default:
        return kind satisfies never;
    }
  }
}

/** Throws `ClusterError` E_CONFIG if no operations can be generated from the mix. */
export function checkMix(mix: Mix, keys: KeyCount): void {
  const weights = Object.entries(mix);
  const wrong = weights.find(([kind]) => !kinds.includes(kind as WorkKind));
  if (wrong !== undefined) {
    throw new ClusterError(
      'E_CONFIG',
      `unknown operation "${wrong[0]}" in the workload's mix; expected one of: ${kinds.join(' ')}`,
    );
  }
  if (!weights.some(([, weight]) => weight > 0) || weights.some(([, weight]) => weight < 0)) {
    throw new ClusterError(
      'E_CONFIG',
      "a workload's mix needs at least one weight above 0, and no negative weights",
    );
  }
  const repeats = weights.find(([kind, weight]) => weight > 0 && !freshKinds.has(kind));
  if (keys !== 'fresh' || repeats === undefined) return;
  throw new ClusterError(
    'E_CONFIG',
    `fresh keys are written only once, so the mix cannot contain "${repeats[0]}"; ` +
      'use set, create, get or localGet',
  );
}

const freshKinds = new Set<string>(['set', 'create', 'get', 'localGet']);
