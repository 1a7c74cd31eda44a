// Runs random requests against both the store and a naive model. Responses, errors and watch events
// must match, even as watchers pause and compaction proceeds.
// A lagging follower replays the same requests and occasionally restores a snapshot. It must end up
// with the same content, and its watchers must miss nothing. Incremental reads run in between, and
// must return the state from when they started.
import type { Result, SnapshotInProgress } from '@corral/mvcc';
import { NaiveStore } from '@corral/mvcc/testing';
import { MvccStore, checkTxn } from '@corral/mvcc';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { CheckedWatcher } from './model/checked-watcher.js';
import * as arbitrary from './support/arbitraries.js';
import { range } from './support/requests.js';

const lease = fc.constantFrom(7n, -8n, 9n);
const watcherIndex = fc.nat({ max: 5 });
const onFollower = fc.boolean();
const kinds = {
  put: arbitrary.put,
  deleteRange: arbitrary.deleteRange,
  txn: fc.oneof(
    {
      weight: 7,
      arbitrary: arbitrary.txn.filter((request) => checkTxn(request, 128) === undefined),
    },
    {
      weight: 4,
      arbitrary: arbitrary.shortTxn.filter((request) => checkTxn(request, 128) === undefined),
    },
    { weight: 1, arbitrary: arbitrary.bulkDeletableKeys },
  ),
  range: arbitrary.range,
  beginRange: fc.record({ request: arbitrary.range, stepsMax: fc.integer({ min: 1, max: 4 }) }),
  beginReadTxn: fc.record({
    request: arbitrary.readTxn.filter((request) => checkTxn(request, 128) === undefined),
    stepsMax: fc.integer({ min: 1, max: 4 }),
  }),
  /** The number of batches by which each pending read advances. */
  continueReads: fc.integer({ min: 1, max: 3 }),
  /** How many revisions before the current one to compact at. */
  compact: fc.integer({ min: -1, max: 6 }),
  continueCompaction: fc.record({ versionsMax: fc.integer({ min: 1, max: 5 }), onFollower }),
  grant: lease,
  revoke: fc.array(lease, { maxLength: 2 }),
  renew: lease,
  watch: fc.record({
    options: arbitrary.watch,
    pausesAll: fc.boolean(),
    onFollower,
    fromOldest: fc.boolean(),
  }),
  pause: watcherIndex,
  read: fc.record({ watcherIndex, maxBytes: fc.constantFrom(1, 300, 5000) }),
  close: watcherIndex,
  beginSnapshot: fc.constant(undefined),
  pullSnapshot: fc.record({ chunks: fc.nat({ max: 9 }), maxBytes: fc.constantFrom(1, 60, 500) }),
  applyOnFollower: fc.nat({ max: 9 }),
};
type Kinds = typeof kinds;
type Steps = { [K in keyof Kinds]: [K, Kinds[K] extends fc.Arbitrary<infer T> ? T : never] };
type Step = Steps[keyof Kinds];
const stepOfKind = (kind: keyof Kinds): fc.Arbitrary<Step> =>
  (kinds[kind] as fc.Arbitrary<Step[1]>).map((request) => [kind, request] as Step);

const unwrap = (result: Result<unknown>): unknown => (result.ok ? result.response : result.error);

/** An incremental read in progress, and the model's result from when it started. */
type PendingRead = {
  readonly task: Iterator<undefined, Result<unknown>>;
  readonly expected: unknown;
};

class Harness {
  readonly #store = new MvccStore();
  readonly #model = new NaiveStore();
  readonly #watchers: CheckedWatcher[] = [];
  /** The applied steps, which the follower replays. `#applied` is the number that it has replayed so far. */
  readonly #log: Step[] = [];
  readonly #follower = new MvccStore();
  #applied = 0;
  #pendingReads: PendingRead[] = [];
  #snapshot: { writer: SnapshotInProgress; logLength: number; chunks: Uint8Array[] } | undefined;

  constructor() {
    const watchAll = { key: '', rangeEnd: '\0', startRevision: 0, filters: [], prevKv: true };
    this.run(['grant', 7n]);
    for (const store of [this.#store, this.#follower]) {
      this.#watchers.push(new CheckedWatcher(store, this.#model, watchAll, () => undefined));
    }
  }

  /** Applies the step to the model first, because watchers compare against the model during the store's write. */
  run([kind, request]: Step): void {
    const step: Step =
      kind === 'compact' ? [kind, this.#store.revision - request] : ([kind, request] as Step);
    const expected = this.#applyToModel(step);
    const result = applyStep(this.#store, step);
    if (result !== undefined) {
      expect(unwrap(result)).toEqual(expected);
      this.#log.push(step);
    }
    this.#runAuxiliaryStep(step);
    expect(this.#store.revision).toBe(this.#model.revision);
    expect(this.#store.compactRevision).toBe(this.#model.compactRevision);
    expect(this.#store.bytes).toBe(this.#model.bytes);
  }

  /** Checks that both members match the model at every revision, and that no watcher has missed an event. */
  check(): void {
    this.#continueReads(Infinity);
    while (this.#snapshot !== undefined) this.#pullSnapshot(100);
    this.#applyOnFollower(Infinity);
    for (const store of [this.#store, this.#follower]) {
      for (let revision = 1; revision <= this.#model.revision; revision += 1) {
        const request = range('\0', '\0', { revision });
        expect(unwrap(store.range(request))).toEqual(this.#model.range(request));
      }
      expect(
        store
          .leases()
          .map((storedLease) => ({ ...storedLease, keys: [...storedLease.keys].sort() })),
      ).toEqual(
        [...this.#model.leases].map(([id, fields]) => ({
          id,
          ...fields,
          keys: this.#model.keysOf(id).map(({ key }) => key),
        })),
      );
    }
    for (const watcher of this.#watchers) watcher.finish();
    expect(this.#follower.bytes).toBe(this.#store.bytes);
    expect(this.#follower.hash(0)).toEqual(this.#store.hash(0));
  }

  #applyToModel([kind, request]: Step): unknown {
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

  #runAuxiliaryStep([kind, request]: Step): void {
    switch (kind) {
      case 'continueCompaction':
        this.#targetStore(request).continueCompaction(request.versionsMax);
        break;
      case 'watch': {
        const pauseAll = (): void => this.#watchers.forEach((watcher) => watcher.pause());
        const onEvents = request.pausesAll ? pauseAll : () => undefined;
        const store = this.#targetStore(request);
        const oldest = Math.max(store.compactRevision, 0);
        const options = request.fromOldest
          ? { ...request.options, startRevision: oldest }
          : request.options;
        this.#watchers.push(new CheckedWatcher(store, this.#model, options, onEvents));
        break;
      }
      case 'pause':
        this.#watchers[request]?.pause();
        break;
      case 'read':
        this.#watchers[request.watcherIndex]?.read(request.maxBytes);
        break;
      case 'close':
        this.#watchers[request]?.close();
        break;
      case 'beginRange':
        this.#pendingReads.push({
          task: this.#store.rangeInParts(request.request, request.stepsMax),
          expected: this.#model.range(request.request),
        });
        this.#continueReads(1);
        break;
      case 'beginReadTxn':
        this.#pendingReads.push({
          task: this.#store.readTxnInParts(request.request, request.stepsMax),
          expected: this.#model.txn(request.request),
        });
        this.#continueReads(1);
        break;
      case 'continueReads':
        this.#continueReads(request);
        break;
      case 'beginSnapshot':
        this.#snapshot ??= {
          writer: this.#store.beginSnapshot(),
          logLength: this.#log.length,
          chunks: [],
        };
        break;
      case 'pullSnapshot':
        for (let remaining = request.chunks; remaining > 0; remaining -= 1)
          this.#pullSnapshot(request.maxBytes);
        break;
      case 'applyOnFollower':
        this.#applyOnFollower(request);
        break;
      default:
    }
  }

  #continueReads(partsMax: number): void {
    this.#pendingReads = this.#pendingReads.filter(({ task, expected }) => {
      for (let remaining = partsMax; remaining > 0; remaining -= 1) {
        const progress = task.next();
        if (progress.done !== true) continue;
        expect(unwrap(progress.value)).toEqual(expected);
        return false;
      }
      return true;
    });
  }

  #targetStore(request: { onFollower: boolean }): MvccStore {
    return request.onFollower ? this.#follower : this.#store;
  }

  /**
   * Writes the next chunk. A finished snapshot is restored on the follower, unless the follower is
   * already ahead of it.
   */
  #pullSnapshot(maxBytes: number): void {
    const { writer, logLength, chunks } = this.#snapshot ?? {};
    if (writer === undefined || logLength === undefined || chunks === undefined) return;
    const chunk = writer.next(maxBytes);
    if (chunk !== undefined) {
      chunks.push(chunk);
      return;
    }
    this.#snapshot = undefined;
    if (logLength < this.#applied) return;
    this.#follower.restore(chunks);
    this.#applied = logLength;
  }

  #applyOnFollower(steps: number): void {
    for (const step of this.#log.slice(this.#applied, this.#applied + steps)) {
      applyInParts(this.#follower, step);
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
  const task =
    kind === 'deleteRange'
      ? store.deleteRangeInParts(request, 1)
      : kind === 'revoke'
        ? store.revokeInParts(request, 1)
        : kind === 'txn'
          ? store.txnInParts(request, 1)
          : undefined;
  if (task === undefined) {
    applyStep(store, step);
    return;
  }
  const readState = (): unknown => [
    store.keys,
    unwrap(store.range(range('\0', '\0'))),
    unwrap(store.hash(0)),
  ];
  const stateByRevision = new Map([[store.revision, readState()]]);
  for (let progress = task.next(); progress.done !== true; progress = task.next()) {
    const before = stateByRevision.get(store.revision);
    if (before === undefined) stateByRevision.set(store.revision, readState());
    else expect(readState()).toEqual(before);
    store.continueCompaction(2);
  }
}

/**
 * Applies a request to the store and returns its result. Returns undefined for other kinds of
 * steps, such as those of watchers and snapshots.
 */
function applyStep(store: MvccStore, [kind, request]: Step): Result<unknown> | undefined {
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

it('matches the naive model for any sequence of requests', async () => {
  const writes = [
    stepOfKind('put'),
    stepOfKind('put'),
    stepOfKind('put'),
    stepOfKind('deleteRange'),
    stepOfKind('txn'),
    stepOfKind('txn'),
  ];
  const allKinds = (Object.keys(kinds) as (keyof Kinds)[]).map((kind) => stepOfKind(kind));
  const step = fc.oneof(...writes, ...writes, ...allKinds);
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const harness = new Harness();
      for (const nextStep of steps) harness.run(nextStep);
      harness.check();
    }),
    { numRuns: Number(process.env['CORRAL_RUNS'] ?? 120) },
  );
});
