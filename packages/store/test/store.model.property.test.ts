// Runs random command sequences against both the store and a naive model. They must return the same
// results and deliver the same events to every watcher. Snapshots must capture the state at their
// start, whatever happens while they are written.
import assert from 'node:assert/strict';
import { Store } from '@corral/store';
import type { Event, Listing, NodeView, WriteCommand } from '@corral/store';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { snapshotOf } from './commands.js';
import { NaiveStore } from './model/naive-store.js';
import type { NaiveAnswer, NaiveWatcher } from './model/naive-store.js';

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
  | { readonly kind: 'closeWatcher'; readonly which: number }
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
const content = { path, value, dir: fc.boolean(), expiration, refresh: rarely() };
const compare = {
  prevValue: fc.option(value, { nil: undefined }),
  prevIndex: fc.integer({ min: 0, max: 20 }),
};

const command: fc.Arbitrary<WriteCommand> = fc.oneof(
  ofKind(6, 'set', content),
  ofKind(3, 'create', { unique: rarely(), ...content }),
  ofKind(3, 'update', content),
  ofKind(3, 'compareAndSwap', { ...content, ...compare }),
  ofKind(3, 'delete', { path, dir: fc.boolean(), recursive: fc.boolean() }),
  ofKind(1, 'compareAndDelete', { path, ...compare }),
);

const step: fc.Arbitrary<Step> = fc.oneof(
  ofKind(12, 'write', { command }),
  ofKind(2, 'expire', { now: fc.integer({ min: 1, max: 12 }) }),
  ofKind(1, 'get', { path, recursive: fc.boolean() }),
  ofKind(3, 'watch', {
    path,
    recursive: fc.boolean(),
    stream: fc.boolean(),
    since: fc.integer({ min: 0, max: 30 }),
  }),
  ofKind(1, 'closeWatcher', { which: fc.integer({ min: 0, max: 5 }) }),
  ofKind(1, 'beginSnapshot', {}),
  ofKind(4, 'pullSnapshot', { maxBytes: fc.integer({ min: 1, max: 200 }) }),
  ofKind(2, 'beginListing', { path, recursive: fc.boolean() }),
  ofKind(3, 'readListings', { parts: fc.integer({ min: 1, max: 5 }) }),
  ofKind(1, 'restart', {}),
);

describe('Store against the naive model', () => {
  it('agrees at every step of any command sequence', () => {
    const seed = Number(process.env['STORE_SEED'] ?? Math.floor(Math.random() * 2 ** 31));
    console.info(`store model property: STORE_SEED=${seed}`);

    fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 60, size: 'max' }), (steps) => {
        const pair = new Pair();
        for (const each of steps) pair.take(each);
        pair.finish();
      }),
      { seed, numRuns: 2_500 },
    );
  });
});

type RealWatcher = { readonly heard: Event[]; close(): void };

class Pair {
  #real = new Store({ namespaces: ['/0', '/1'], historyMax: 12 });
  #model = new NaiveStore(12);
  #watchers: { readonly real: RealWatcher; readonly model: NaiveWatcher }[] = [];
  #snapshot:
    | { readonly pull: ReturnType<Store['beginSnapshot']>; readonly of: NaiveStore }
    | undefined;
  #chunks: Uint8Array[] = [];
  #listings: { readonly reading: Reading; readonly expected: NaiveAnswer }[] = [];

  take(each: Step): void {
    switch (each.kind) {
      case 'write':
        assert.deepEqual(this.#real.apply(each.command), this.#model.apply(each.command));
        break;
      case 'expire':
        assert.deepEqual(this.#real.expire(each.now), this.#model.expire(each.now));
        break;
      case 'get':
        assert.deepEqual(
          this.#real.get(each.path, { recursive: each.recursive, sorted: true }),
          this.#model.get(each.path, each.recursive),
        );
        break;
      case 'watch':
        this.#watch(each);
        break;
      case 'closeWatcher': {
        const watcher = this.#watchers[each.which];
        watcher?.real.close();
        if (watcher !== undefined) watcher.model.open = false;
        break;
      }
      case 'beginSnapshot':
        if (this.#snapshot !== undefined) break;
        this.#snapshot = { pull: this.#real.beginSnapshot(), of: this.#model.copy() };
        this.#chunks = [];
        break;
      case 'pullSnapshot':
        this.#pull(each.maxBytes);
        break;
      case 'beginListing':
        this.#beginListing(each.path, each.recursive);
        break;
      case 'readListings':
        this.#readListings(each.parts);
        break;
      case 'restart':
        this.#restart();
        break;
      default:
        each satisfies never;
    }
    this.#compareNews();
  }

  finish(): void {
    while (this.#snapshot !== undefined) this.#pull(64);
    this.#readListings(Infinity);
    assert.equal(this.#listings.length, 0);
    expectSame(this.#real, this.#model);
  }

  #watch(each: Extract<Step, { kind: 'watch' }>): void {
    const heard: Event[] = [];
    const model = this.#model.watch(each.path, each);
    const { recursive, stream } = each;
    const options = { path: each.path, recursive, stream, sinceIndex: each.since };
    const real = this.#real.watch(options, (event) => heard.push(event));
    if (typeof model === 'string') {
      const error = { code: 401, cause: model, index: this.#model.index };
      assert.deepEqual(real, { ok: false, error });
    } else if (real.ok) {
      const close = (): void => real.watcher.close();
      this.#watchers.push({ real: { heard, close }, model });
    } else {
      expect(real).toMatchObject({ ok: true });
    }
  }

  #pull(maxBytes: number): void {
    const running = this.#snapshot;
    if (running === undefined) return;
    const chunk = running.pull.next(maxBytes);
    if (chunk !== undefined) {
      this.#chunks.push(chunk);
      return;
    }
    this.#snapshot = undefined;
    const restored = new Store({ namespaces: ['/0', '/1'], historyMax: 12 });
    restored.restore(this.#chunks);
    expectSame(restored, running.of);
  }

  #beginListing(from: string, recursive: boolean): void {
    const expected = this.#model.get(from, recursive);
    const result = this.#real.list(from, { recursive, sorted: true });
    if (!result.ok) {
      assert.deepEqual(result, expected);
      return;
    }
    if ('file' in result) {
      assert.deepEqual(result.file, expected.ok ? expected.event.node : undefined);
      return;
    }
    const reading = new Reading(result.listing);
    // A caller may read part of a listing before it decides to hold it.
    reading.read(from.length % 3);
    result.listing.hold(() => assert.fail('a listing this small must not be evicted'));
    this.#listings.push({ reading, expected });
  }

  #readListings(parts: number): void {
    this.#listings = this.#listings.filter(({ reading, expected }) => {
      if (!reading.read(parts)) return true;
      assert.deepEqual(reading.top, expected.ok ? expected.event.node : undefined);
      return false;
    });
  }

  /** Replaces the real store with one restored from its snapshot. Existing watchers are dropped. */
  #restart(): void {
    if (this.#snapshot !== undefined) return;
    const fresh = new Store({ namespaces: ['/0', '/1'], historyMax: 12 });
    fresh.restore(snapshotOf(this.#real));
    assert.equal(fresh.hash(), this.#real.hash());
    this.#compareNews();
    this.#watchers = [];
    this.#model.watchers = [];
    this.#real = fresh;
  }

  #compareNews(): void {
    for (const { real, model } of this.#watchers) assert.deepEqual(real.heard, model.heard);
    const open = this.#watchers.filter(({ model }) => model.open).length;
    assert.equal(this.#real.stats().watchers, open);
  }
}

type Shown = Omit<NodeView, 'nodes'> & { nodes: Shown[] | undefined };

/** Assembles the parts of a listing into a tree. */
class Reading {
  top: Shown | undefined;
  readonly #listing: Listing;
  readonly #open: Shown[] = [];

  constructor(listing: Listing) {
    this.#listing = listing;
  }

  /** Reads up to `parts` parts. Returns true if the listing has finished. */
  read(parts: number): boolean {
    for (let left = parts; left > 0; left -= 1) {
      const part = this.#listing.next();
      if (part === undefined) return true;
      if (typeof part === 'number') continue;
      if (part.at === 'end') {
        this.#open.pop();
        continue;
      }
      const shown: Shown = { ...part.node, nodes: part.at === 'begin' ? [] : undefined };
      this.top ??= shown;
      this.#open.at(-1)?.nodes?.push(shown);
      if (part.at === 'begin') this.#open.push(shown);
    }
    return false;
  }
}

/** Compares all observable state: every path, including hidden ones, and the remaining history. */
function expectSame(real: Store, model: NaiveStore): void {
  assert.equal(real.index, model.index);
  for (const key of model.nodes.keys()) {
    const answer = real.get(key, { recursive: false, sorted: true });
    assert.deepEqual(answer, model.get(key, false));
  }
  const recursive = { recursive: true, sorted: true };
  assert.deepEqual(real.get('/', recursive), model.get('/', true));
  const expiring = [...model.nodes.values()].filter((node) => node.expiration !== undefined);
  assert.equal(real.expiringNodes, expiring.length);
  const heard: Event[] = [];
  const since = Math.max(1, model.index - 11);
  const options = { path: '/', recursive: true, stream: true, sinceIndex: since };
  const watching = real.watch(options, (event) => heard.push(event));
  const expected = model.copy().watch('/', { recursive: true, stream: true, since });
  assert.deepEqual(heard, typeof expected === 'string' ? expected : expected.heard);
  if (watching.ok) watching.watcher.close();
}

/** Returns an arbitrary for one kind of step or command, with its relative frequency. */
function ofKind<Kind extends string, Fields extends object>(
  weight: number,
  kind: Kind,
  fields: { [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
): fc.WeightedArbitrary<{ readonly kind: Kind } & Fields> {
  return { weight, arbitrary: fc.record(fields).map((values) => ({ kind, ...values })) };
}

function rarely(): fc.Arbitrary<boolean> {
  return fc.integer({ min: 0, max: 5 }).map((number) => number === 0);
}
