// Runs random requests against both the store and a naive model. Responses, errors and watch events
// must match, whenever watchers pause and however compaction proceeds. A second, lagging member
// occasionally restores a snapshot. It must end up equal, and its watchers must miss nothing.
// Incremental reads are interleaved with all of this, and must return the state at their start.
import type { Result, SnapshotInProgress } from '@corral/mvcc';
import { NaiveStore } from '@corral/mvcc/testing';
import { MvccStore, checkTxn } from '@corral/mvcc';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Watched } from './model/watched.js';
import * as arbitrary from './support/arbitraries.js';
import { range } from './support/requests.js';

const lease = fc.constantFrom(7n, -8n, 9n);
const which = fc.nat({ max: 5 });
const onSecond = fc.boolean();
const kinds = {
  put: arbitrary.put,
  deleteRange: arbitrary.deleteRange,
  txn: fc.oneof(
    { weight: 7, arbitrary: arbitrary.txn.filter((one) => checkTxn(one, 128) === undefined) },
    { weight: 4, arbitrary: arbitrary.shortTxn.filter((one) => checkTxn(one, 128) === undefined) },
    { weight: 1, arbitrary: arbitrary.neighbours },
  ),
  range: arbitrary.range,
  beginRange: fc.record({ request: arbitrary.range, stepsMax: fc.integer({ min: 1, max: 4 }) }),
  beginReadTxn: fc.record({
    request: arbitrary.readTxn.filter((request) => checkTxn(request, 128) === undefined),
    stepsMax: fc.integer({ min: 1, max: 4 }),
  }),
  /** The number of batches by which each pending read advances. */
  continueReads: fc.integer({ min: 1, max: 3 }),
  /** The distance from the current revision. */
  compact: fc.integer({ min: -1, max: 6 }),
  continueCompaction: fc.record({ versionsMax: fc.integer({ min: 1, max: 5 }), onSecond }),
  grant: lease,
  revoke: fc.array(lease, { maxLength: 2 }),
  renew: lease,
  watch: fc.record({
    options: arbitrary.watch,
    pausesAll: fc.boolean(),
    onSecond,
    fromOldest: fc.boolean(),
  }),
  pause: which,
  read: fc.record({ which, maxBytes: fc.constantFrom(1, 300, 5000) }),
  close: which,
  beginSnapshot: fc.constant(undefined),
  pullSnapshot: fc.record({ chunks: fc.nat({ max: 9 }), maxBytes: fc.constantFrom(1, 60, 500) }),
  applyOnSecond: fc.nat({ max: 9 }),
};
type Kinds = typeof kinds;
type Steps = { [K in keyof Kinds]: [K, Kinds[K] extends fc.Arbitrary<infer T> ? T : never] };
type Step = Steps[keyof Kinds];
const of = (kind: keyof Kinds): fc.Arbitrary<Step> =>
  (kinds[kind] as fc.Arbitrary<Step[1]>).map((request) => [kind, request] as Step);

const plain = (result: Result<unknown>): unknown => (result.ok ? result.response : result.error);

/** An incremental read in progress, and the model's result from when it started. */
type Reading = { readonly parts: Iterator<undefined, Result<unknown>>; readonly expected: unknown };

class World {
  readonly #store = new MvccStore();
  readonly #model = new NaiveStore();
  readonly #watched: Watched[] = [];
  /** All applied steps. `#applied` counts how many of them the follower has. */
  readonly #log: Step[] = [];
  readonly #second = new MvccStore();
  #applied = 0;
  #readings: Reading[] = [];
  #snapshot: { pull: SnapshotInProgress; at: number; chunks: Uint8Array[] } | undefined;

  constructor() {
    const everything = { key: '', rangeEnd: '\0', startRevision: 0, filters: [], prevKv: true };
    this.run(['grant', 7n]);
    for (const store of [this.#store, this.#second]) {
      this.#watched.push(new Watched(store, this.#model, everything, () => undefined));
    }
  }

  /** Applies the step to the model first, because watchers compare against the model during the store's write. */
  run([kind, request]: Step): void {
    const step: Step =
      kind === 'compact' ? [kind, this.#store.revision - request] : ([kind, request] as Step);
    const answer = this.#answerOfModel(step);
    const result = resultOf(this.#store, step);
    if (result !== undefined) {
      expect(plain(result)).toEqual(answer);
      this.#log.push(step);
    }
    this.#use(step);
    expect(this.#store.revision).toBe(this.#model.revision);
    expect(this.#store.compactRevision).toBe(this.#model.compactRevision);
    expect(this.#store.bytes).toBe(this.#model.bytes);
  }

  /** Checks that both members match the model at every revision, and that no watcher has missed an event. */
  check(): void {
    this.#continueReads(Infinity);
    while (this.#snapshot !== undefined) this.#pull(100);
    this.#applyOnSecond(Infinity);
    for (const store of [this.#store, this.#second]) {
      for (let revision = 1; revision <= this.#model.revision; revision += 1) {
        const request = range('\0', '\0', { revision });
        expect(plain(store.range(request))).toEqual(this.#model.range(request));
      }
      expect(store.leases().map((one) => ({ ...one, keys: [...one.keys].sort() }))).toEqual(
        [...this.#model.leases].map(([id, ttls]) => ({
          id,
          ...ttls,
          keys: this.#model.keysOf(id).map(({ key }) => key),
        })),
      );
    }
    for (const watched of this.#watched) watched.finish();
    expect(this.#second.bytes).toBe(this.#store.bytes);
    expect(this.#second.hash(0)).toEqual(this.#store.hash(0));
  }

  #answerOfModel([kind, request]: Step): unknown {
    const model = this.#model;
    switch (kind) {
      case 'put':
        return model.put(request);
      case 'deleteRange':
        return model.deleteRange(request);
      case 'txn':
        return model.txn(request);
      case 'range':
        return model.range(request);
      case 'compact':
        return model.compact(request) ?? this.#header();
      case 'grant':
        if (model.leases.has(request)) return 'leaseExists';
        model.leases.set(request, { grantedTtl: 60, renewedAt: 0 });
        return { ...this.#header(), id: request, ttl: 60 };
      case 'revoke':
        return request.filter((id) => model.revoke(id)).length > 0
          ? this.#header()
          : 'leaseNotFound';
      case 'renew':
        if (!model.leases.has(request)) return 'leaseNotFound';
        model.leases.set(request, { grantedTtl: 60, renewedAt: 30 });
        return this.#header();
      default:
        return undefined;
    }
  }

  #use([kind, request]: Step): void {
    switch (kind) {
      case 'continueCompaction':
        this.#storeOf(request).continueCompaction(request.versionsMax);
        break;
      case 'watch': {
        const pauseAll = (): void => this.#watched.forEach((one) => one.pause());
        const onTold = request.pausesAll ? pauseAll : () => undefined;
        const store = this.#storeOf(request);
        const oldest = Math.max(store.compactRevision, 0);
        const options = request.fromOldest
          ? { ...request.options, startRevision: oldest }
          : request.options;
        this.#watched.push(new Watched(store, this.#model, options, onTold));
        break;
      }
      case 'pause':
        this.#watched[request]?.pause();
        break;
      case 'read':
        this.#watched[request.which]?.read(request.maxBytes);
        break;
      case 'close':
        this.#watched[request]?.close();
        break;
      case 'beginRange':
        this.#readings.push({
          parts: this.#store.rangeInParts(request.request, request.stepsMax),
          expected: this.#model.range(request.request),
        });
        this.#continueReads(1);
        break;
      case 'beginReadTxn':
        this.#readings.push({
          parts: this.#store.readTxnInParts(request.request, request.stepsMax),
          expected: this.#model.txn(request.request),
        });
        this.#continueReads(1);
        break;
      case 'continueReads':
        this.#continueReads(request);
        break;
      case 'beginSnapshot':
        this.#snapshot ??= { pull: this.#store.beginSnapshot(), at: this.#log.length, chunks: [] };
        break;
      case 'pullSnapshot':
        for (let left = request.chunks; left > 0; left -= 1) this.#pull(request.maxBytes);
        break;
      case 'applyOnSecond':
        this.#applyOnSecond(request);
        break;
      default:
    }
  }

  #continueReads(partsMax: number): void {
    this.#readings = this.#readings.filter(({ parts, expected }) => {
      for (let left = partsMax; left > 0; left -= 1) {
        const part = parts.next();
        if (part.done !== true) continue;
        expect(plain(part.value)).toEqual(expected);
        return false;
      }
      return true;
    });
  }

  #storeOf(request: { onSecond: boolean }): MvccStore {
    return request.onSecond ? this.#second : this.#store;
  }

  /**
   * Writes the next chunk. A finished snapshot is restored on the follower, unless the follower is
   * already ahead of it.
   */
  #pull(maxBytes: number): void {
    const { pull, at, chunks } = this.#snapshot ?? {};
    if (pull === undefined || at === undefined || chunks === undefined) return;
    const chunk = pull.next(maxBytes);
    if (chunk !== undefined) {
      chunks.push(chunk);
      return;
    }
    this.#snapshot = undefined;
    if (at < this.#applied) return;
    this.#second.restore(chunks);
    this.#applied = at;
  }

  #applyOnSecond(steps: number): void {
    for (const step of this.#log.slice(this.#applied, this.#applied + steps)) {
      applyInParts(this.#second, step);
      this.#applied += 1;
    }
  }

  #header(): object {
    return { header: { revision: this.#model.revision } };
  }
}

/** Applies a step incrementally, and checks that reads in between never see a partial revision. */
function applyInParts(store: MvccStore, step: Step): void {
  const [kind, request] = step;
  const parts =
    kind === 'deleteRange'
      ? store.deleteRangeInParts(request, 1)
      : kind === 'revoke'
        ? store.revokeInParts(request, 1)
        : kind === 'txn'
          ? store.txnInParts(request, 1)
          : undefined;
  if (parts === undefined) {
    resultOf(store, step);
    return;
  }
  const picture = (): unknown => [
    store.keys,
    plain(store.range(range('\0', '\0'))),
    plain(store.hash(0)),
  ];
  const seen = new Map([[store.revision, picture()]]);
  for (let part = parts.next(); part.done !== true; part = parts.next()) {
    const before = seen.get(store.revision);
    if (before === undefined) seen.set(store.revision, picture());
    else expect(picture()).toEqual(before);
    store.continueCompaction(2);
  }
}

/** Returns undefined for steps that are not plain requests to the store. */
function resultOf(store: MvccStore, [kind, request]: Step): Result<unknown> | undefined {
  switch (kind) {
    case 'put':
      return store.put(request);
    case 'deleteRange':
      return store.deleteRange(request);
    case 'txn':
      return store.txn(request);
    case 'range':
      return store.range(request);
    case 'compact':
      return store.compact(request);
    case 'grant':
      return store.grant(request, 60);
    case 'revoke':
      return store.revoke(request);
    case 'renew':
      return store.renew(request, 30);
    default:
      return undefined;
  }
}

it('matches the naive model for any sequence of requests', () => {
  const writes = [of('put'), of('put'), of('put'), of('deleteRange'), of('txn'), of('txn')];
  const rest = (Object.keys(kinds) as (keyof Kinds)[]).map((kind) => of(kind));
  const step = fc.oneof(...writes, ...writes, ...rest);
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const world = new World();
      for (const one of steps) world.run(one);
      world.check();
    }),
    { numRuns: Number(process.env['CORRAL_RUNS'] ?? 120) },
  );
});
