// Generates each client's requests from a seed. With shared keys, the seed fixes the sequence of
// keys and operation kinds. Written and expected values depend on timing.
import type { Action, KeyVersion } from '@corral/history-checker';
import type { Prng } from '@corral/kit';
import { ClusterError } from '@corral/kit';

const operationKinds = [
  'set',
  'create',
  'update',
  'cas',
  'delete',
  'cad',
  'get',
  'localGet',
] as const;

/**
 * `cas` is compare-and-swap and `cad` is compare-and-delete. Both compare by value or by index at
 * random. `get` is linearizable, whereas `localGet` is served from any member's local data.
 */
export type OperationKind = (typeof operationKinds)[number];

/** The relative weight of each operation. */
export type OperationMix = Readonly<Partial<Record<OperationKind, number>>>;

/** The number of keys that clients share, or `fresh` to write a new key each time and read earlier ones. */
export type KeyCount = number | 'fresh';

type Task = { readonly key: string; readonly action: Action };

/**
 * The maximum number of `fresh` keys in one directory. Each directory is listed in a single request when the
 * workload ends.
 */
const keysPerDirMax = 1_000;

export type KeyLocation = { readonly dir: string; readonly key: string };

export class KeySpace {
  readonly count: KeyCount;
  readonly #directory: string;
  #usedCount: number;

  constructor(directory: string, count: KeyCount) {
    this.#directory = directory;
    this.count = count;
    this.#usedCount = count === 'fresh' ? 0 : count;
  }

  /** The number of keys that operations may have touched. */
  get usedCount(): number {
    return this.#usedCount;
  }

  nextFreshKey(): string {
    this.#usedCount += 1;
    return this.key(this.#usedCount - 1);
  }

  key(i: number): string {
    return `${this.#getDir(i)}/k${i}`;
  }

  *all(): Generator<KeyLocation> {
    for (let i = 0; i < this.#usedCount; i += 1) yield { dir: this.#getDir(i), key: this.key(i) };
  }

  #getDir(i: number): string {
    if (this.count !== 'fresh') return this.#directory;
    return `${this.#directory}/${Math.floor(i / keysPerDirMax)}`;
  }
}

export class TaskGenerator {
  readonly #keys: KeySpace;
  readonly #prng: Prng;
  readonly #cumulativeWeights: readonly {
    readonly kind: OperationKind;
    readonly upperBound: number;
  }[];
  readonly #getLatest: (key: string) => KeyVersion | undefined;
  readonly #nextValue: () => string;

  constructor(options: {
    readonly keys: KeySpace;
    readonly mix: OperationMix;
    readonly prng: Prng;
    /** Returns the newest version of a key that any client has seen. */
    readonly latest: (key: string) => KeyVersion | undefined;
    /** Returns a value that no other write uses. */
    readonly value: () => string;
  }) {
    this.#keys = options.keys;
    this.#prng = options.prng;
    this.#getLatest = options.latest;
    this.#nextValue = options.value;
    let sum = 0;
    this.#cumulativeWeights = operationKinds.flatMap((kind) => {
      const weight = options.mix[kind] ?? 0;
      sum += weight;
      return weight > 0 ? [{ kind, upperBound: sum }] : [];
    });
  }

  next(): Task {
    const total = this.#cumulativeWeights.at(-1)?.upperBound ?? 0;
    const sample = this.#prng.next() * total;
    const kind =
      this.#cumulativeWeights.find(({ upperBound }) => sample < upperBound)?.kind ?? 'get';
    const keySample = this.#prng.next();
    if (this.#keys.count !== 'fresh')
      return this.#createTask(this.#keys.key(this.#pickIndex(keySample)), kind);
    const isRead = kind === 'get' || kind === 'localGet';
    if (isRead && this.#keys.usedCount > 0)
      return this.#createTask(this.#keys.key(this.#pickIndex(keySample)), kind);
    return this.#createTask(this.#keys.nextFreshKey(), isRead ? 'create' : kind);
  }

  #pickIndex(keySample: number): number {
    return Math.floor(keySample * this.#keys.usedCount);
  }

  #createTask(key: string, kind: OperationKind): Task {
    return { key, action: this.#createAction(key, kind) };
  }

  #createAction(key: string, kind: OperationKind): Action {
    switch (kind) {
      case 'get':
      case 'localGet':
        return { kind: 'get', quorum: kind === 'get' };
      case 'set':
      case 'create':
      case 'update':
        return { kind, value: this.#nextValue() };
      case 'delete':
        return { kind };
      case 'cas':
      case 'cad': {
        const byIndex = this.#prng.next() < 0.5;
        const latest = this.#getLatest(key);
        // With no version to compare against, `cas` becomes a create and `cad` an unconditional delete.
        if (latest === undefined) {
          return kind === 'cad' ? { kind: 'delete' } : { kind: 'create', value: this.#nextValue() };
        }
        const { value, modifiedIndex } = latest;
        const previous = byIndex ? { modifiedIndex } : { value };
        if (kind === 'cad') return { kind: 'compareAndDelete', previous };
        return { kind: 'compareAndSwap', value: this.#nextValue(), previous };
      }
      default:
        return kind satisfies never;
    }
  }
}

/** Throws `ClusterError` E_CONFIG if no operations can be generated from the mix. */
export function validateMix(mix: OperationMix, keys: KeyCount): void {
  const weights = Object.entries(mix);
  const unknownEntry = weights.find(([kind]) => !operationKinds.includes(kind as OperationKind));
  if (unknownEntry !== undefined) {
    throw new ClusterError(
      'E_CONFIG',
      `unknown operation "${unknownEntry[0]}" in the workload's mix; expected one of: ${operationKinds.join(' ')}`,
    );
  }
  if (!weights.some(([, weight]) => weight > 0) || weights.some(([, weight]) => weight < 0)) {
    throw new ClusterError(
      'E_CONFIG',
      "a workload's mix needs at least one weight above 0, and no negative weights",
    );
  }
  const disallowedEntry = weights.find(([kind, weight]) => weight > 0 && !freshKeyKinds.has(kind));
  if (keys !== 'fresh' || disallowedEntry === undefined) return;
  throw new ClusterError(
    'E_CONFIG',
    `fresh keys are written only once, so the mix cannot contain "${disallowedEntry[0]}"; ` +
      'use set, create, get or localGet',
  );
}

const freshKeyKinds = new Set<string>(['set', 'create', 'get', 'localGet']);
