// Runs random command sequences against both the store and a naive model. They must return the same
// results and deliver the same events to every watcher. Snapshots must capture the state at their
// start, whatever happens while they are written.
import assert from 'node:assert/strict';
import { Store } from '@corral/v2-store';
import type { Event, Listing, NodeView, WriteCommand } from '@corral/v2-store';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { takeSnapshot } from './support/commands.js';
import { NaiveStore } from './model/naive-store.js';
import type { NaiveResult, NaiveWatcher } from './model/naive-store.js';

type Step =
  | { readonly kind: 'write'; readonly command: WriteCommand }
  | { readonly kind: 'expire'; readonly now: number }
  | { readonly kind: 'get'; readonly path: string; readonly recursive: boolean }
  | {
      readonly kind: 'watch';
      readonly path: string;
      readonly recursive: boolean;
      readonly stream: boolean;
      readonly since: number;
    }
  | { readonly kind: 'closeWatcher'; readonly watcherIndex: number }
  | { readonly kind: 'beginSnapshot' }
  | { readonly kind: 'pullSnapshot'; readonly maxBytes: number }
  | { readonly kind: 'beginListing'; readonly path: string; readonly recursive: boolean }
  | { readonly kind: 'readListings'; readonly parts: number }
  | { readonly kind: 'restart' };

const path = fc.constantFrom(
  '/',
  '/0',
  '/1',
  '/1/a',
  '/1/ab',
  '/1/a/b',
  '/1/a/b/c',
  '/1/a/_h',
  '/1/a/_h/x',
  '/1/_h',
  '/1/_h/y',
  '/1/a/b/c/d',
  '/1/d',
  '/1/d/a',
  '/0/m',
);
const value = fc.constantFrom('', 'x', 'y', 'é😀');
const expiration = fc.option(fc.integer({ min: 1, max: 12 }), { nil: undefined });
const content = { path, value, dir: fc.boolean(), expiration, refresh: rarelyTrue() };
const compare = {
  prevValue: fc.option(value, { nil: undefined }),
  prevIndex: fc.integer({ min: 0, max: 20 }),
};

const command: fc.Arbitrary<WriteCommand> = fc.oneof(
  weightedKind(6, 'set', content),
  weightedKind(3, 'create', { unique: rarelyTrue(), ...content }),
  weightedKind(3, 'update', content),
  weightedKind(3, 'compareAndSwap', { ...content, ...compare }),
  weightedKind(3, 'delete', { path, dir: fc.boolean(), recursive: fc.boolean() }),
  weightedKind(1, 'compareAndDelete', { path, ...compare }),
);

const stepArbitrary: fc.Arbitrary<Step> = fc.oneof(
  weightedKind(12, 'write', { command }),
  weightedKind(2, 'expire', { now: fc.integer({ min: 1, max: 12 }) }),
  weightedKind(1, 'get', { path, recursive: fc.boolean() }),
  weightedKind(3, 'watch', {
    path,
    recursive: fc.boolean(),
    stream: fc.boolean(),
    since: fc.integer({ min: 0, max: 30 }),
  }),
  weightedKind(1, 'closeWatcher', { watcherIndex: fc.integer({ min: 0, max: 5 }) }),
  weightedKind(1, 'beginSnapshot', {}),
  weightedKind(4, 'pullSnapshot', { maxBytes: fc.integer({ min: 1, max: 200 }) }),
  weightedKind(2, 'beginListing', { path, recursive: fc.boolean() }),
  weightedKind(3, 'readListings', { parts: fc.integer({ min: 1, max: 5 }) }),
  weightedKind(1, 'restart', {}),
);

describe('Store against the naive model', () => {
  it('agrees at every step of any command sequence', async () => {
    const seed = Number(process.env['STORE_SEED'] ?? Math.floor(Math.random() * 2 ** 31));
    console.info(`store model property: STORE_SEED=${seed}`);

    await fc.assert(
      fc.property(
        fc.array(stepArbitrary, { minLength: 1, maxLength: 60, size: 'max' }),
        (steps) => {
          const stores = new StoreAndModel();
          for (const step of steps) stores.applyStep(step);
          stores.finish();
        },
      ),
      { seed, numRuns: 2_500 },
    );
  });
});

type RealWatcher = { readonly received: Event[]; close(): void };

class StoreAndModel {
  #real = new Store({ namespaces: ['/0', '/1'], historyMax: 12 });
  #model = new NaiveStore(12);
  #watchers: { readonly real: RealWatcher; readonly model: NaiveWatcher }[] = [];
  #snapshot:
    | { readonly writer: ReturnType<Store['beginSnapshot']>; readonly expected: NaiveStore }
    | undefined;
  #chunks: Uint8Array[] = [];
  #listings: { readonly collector: ListingCollector; readonly expected: NaiveResult }[] = [];

  applyStep(step: Step): void {
    switch (step.kind) {
      case 'write':
        assert.deepEqual(this.#real.apply(step.command), this.#model.apply(step.command));
        break;
      case 'expire':
        assert.deepEqual(this.#real.expire(step.now), this.#model.expire(step.now));
        break;
      case 'get':
        assert.deepEqual(
          this.#real.get(step.path, { recursive: step.recursive, sorted: true }),
          this.#model.get(step.path, step.recursive),
        );
        break;
      case 'watch':
        this.#watch(step);
        break;
      case 'closeWatcher': {
        const watcher = this.#watchers[step.watcherIndex];
        watcher?.real.close();
        if (watcher !== undefined) watcher.model.open = false;
        break;
      }
      case 'beginSnapshot':
        if (this.#snapshot !== undefined) break;
        this.#snapshot = { writer: this.#real.beginSnapshot(), expected: this.#model.copy() };
        this.#chunks = [];
        break;
      case 'pullSnapshot':
        this.#pullSnapshot(step.maxBytes);
        break;
      case 'beginListing':
        this.#beginListing(step.path, step.recursive);
        break;
      case 'readListings':
        this.#readListings(step.parts);
        break;
      case 'restart':
        this.#restart();
        break;
      default:
        step satisfies never;
    }
    this.#compareWatchers();
  }

  finish(): void {
    while (this.#snapshot !== undefined) this.#pullSnapshot(64);
    this.#readListings(Infinity);
    assert.equal(this.#listings.length, 0);
    expectSameState(this.#real, this.#model);
  }

  #watch(step: Extract<Step, { kind: 'watch' }>): void {
    const received: Event[] = [];
    const model = this.#model.watch(step.path, step);
    const { recursive, stream } = step;
    const options = { path: step.path, recursive, stream, sinceIndex: step.since };
    const real = this.#real.watch(options, (event) => received.push(event));
    if (typeof model === 'string') {
      const error = { code: 401, cause: model, index: this.#model.index };
      assert.deepEqual(real, { ok: false, error });
    } else if (real.ok) {
      const close = (): void => real.watcher.close();
      this.#watchers.push({ real: { received, close }, model });
    } else {
      expect(real).toMatchObject({ ok: true });
    }
  }

  #pullSnapshot(maxBytes: number): void {
    const snapshot = this.#snapshot;
    if (snapshot === undefined) return;
    const chunk = snapshot.writer.next(maxBytes);
    if (chunk !== undefined) {
      this.#chunks.push(chunk);
      return;
    }
    this.#snapshot = undefined;
    const restored = new Store({ namespaces: ['/0', '/1'], historyMax: 12 });
    restored.restore(this.#chunks);
    expectSameState(restored, snapshot.expected);
  }

  #beginListing(listedPath: string, recursive: boolean): void {
    const expected = this.#model.get(listedPath, recursive);
    const result = this.#real.list(listedPath, { recursive, sorted: true });
    if (!result.ok) {
      assert.deepEqual(result, expected);
      return;
    }
    if ('file' in result) {
      assert.deepEqual(result.file, expected.ok ? expected.event.node : undefined);
      return;
    }
    const collector = new ListingCollector(result.listing);
    // A caller may read part of a listing before it decides to hold it.
    collector.read(listedPath.length % 3);
    result.listing.hold(() => assert.fail('a listing this small must not be evicted'));
    this.#listings.push({ collector, expected });
  }

  #readListings(parts: number): void {
    this.#listings = this.#listings.filter(({ collector, expected }) => {
      if (!collector.read(parts)) return true;
      assert.deepEqual(collector.root, expected.ok ? expected.event.node : undefined);
      return false;
    });
  }

  /** Replaces the real store with one restored from its snapshot. Existing watchers are dropped. */
  #restart(): void {
    if (this.#snapshot !== undefined) return;
    const restarted = new Store({ namespaces: ['/0', '/1'], historyMax: 12 });
    restarted.restore(takeSnapshot(this.#real));
    assert.equal(restarted.hash(), this.#real.hash());
    this.#compareWatchers();
    this.#watchers = [];
    this.#model.watchers = [];
    this.#real = restarted;
  }

  #compareWatchers(): void {
    for (const { real, model } of this.#watchers) assert.deepEqual(real.received, model.received);
    const openCount = this.#watchers.filter(({ model }) => model.open).length;
    assert.equal(this.#real.stats().watchers, openCount);
  }
}

type ListedNode = Omit<NodeView, 'nodes'> & { nodes: ListedNode[] | undefined };

class ListingCollector {
  root: ListedNode | undefined;
  readonly #listing: Listing;
  readonly #stack: ListedNode[] = [];

  constructor(listing: Listing) {
    this.#listing = listing;
  }

  /** Reads up to `parts` parts. Returns true if the listing has finished. */
  read(parts: number): boolean {
    for (let remaining = parts; remaining > 0; remaining -= 1) {
      const part = this.#listing.next();
      if (part === undefined) return true;
      if (typeof part === 'number') continue;
      if (part.at === 'end') {
        this.#stack.pop();
        continue;
      }
      const node: ListedNode = { ...part.node, nodes: part.at === 'begin' ? [] : undefined };
      this.root ??= node;
      this.#stack.at(-1)?.nodes?.push(node);
      if (part.at === 'begin') this.#stack.push(node);
    }
    return false;
  }
}

/** Compares all observable state: every path, including hidden ones, and the remaining history. */
function expectSameState(real: Store, model: NaiveStore): void {
  assert.equal(real.index, model.index);
  for (const key of model.nodes.keys()) {
    const result = real.get(key, { recursive: false, sorted: true });
    assert.deepEqual(result, model.get(key, false));
  }
  const recursiveOptions = { recursive: true, sorted: true };
  assert.deepEqual(real.get('/', recursiveOptions), model.get('/', true));
  const expiring = [...model.nodes.values()].filter((node) => node.expiration !== undefined);
  assert.equal(real.expiringNodes, expiring.length);
  const received: Event[] = [];
  const since = Math.max(1, model.index - 11);
  const options = { path: '/', recursive: true, stream: true, sinceIndex: since };
  const watchResult = real.watch(options, (event) => received.push(event));
  const expected = model.copy().watch('/', { recursive: true, stream: true, since });
  assert.deepEqual(received, typeof expected === 'string' ? expected : expected.received);
  if (watchResult.ok) watchResult.watcher.close();
}

/** Returns an arbitrary for one kind of step or command, with its relative frequency. */
function weightedKind<Kind extends string, Fields extends object>(
  weight: number,
  kind: Kind,
  fields: { [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
): fc.WeightedArbitrary<{ readonly kind: Kind } & Fields> {
  return { weight, arbitrary: fc.record(fields).map((values) => ({ kind, ...values })) };
}

function rarelyTrue(): fc.Arbitrary<boolean> {
  return fc.integer({ min: 0, max: 5 }).map((n) => n === 0);
}
