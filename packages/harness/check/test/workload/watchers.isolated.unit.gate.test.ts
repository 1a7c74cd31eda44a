// Tests where a workload's watchers resume, and what they record, on a fake clock.
import { once } from 'node:events';
import { Etcd3ApiError } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { StoreApi, StoreClientOptions } from '../../src/store/store-api.js';
import { WatcherGroup } from '../../src/workload/watchers.js';
import { installFakeClock } from '../support/fake-clock.js';

/** With this generator, a watcher switches members every 1,500 ms. */
const prng: Prng = { next: () => 0.5, below: () => 0, fork: () => prng };
const compacted = new Etcd3ApiError(11, 'compacted', 'a');

type WatchOptions = { readonly fromRevision: number; readonly signal: AbortSignal };

/**
 * Starts watchers at revision 5. The store delivers one change every 20 ms, up to `revision`. Its
 * first watches fail with `errors`.
 */
function startWatchers({ count = 1, revision = 6, errors = [] as Error[] } = {}) {
  const clock = installFakeClock();
  const store = { watches: [] as string[], openConnections: 0, readRevisions: [] as number[] };
  const connect = ({ endpoints }: StoreClientOptions) => {
    store.openConnections += 1;
    const etcd3 = {
      async *watch(_: unknown, { fromRevision, signal }: WatchOptions) {
        store.watches.push(`${clock.now()} ms: ${endpoints.join('')} from ${fromRevision}`);
        const error = errors.shift();
        if (error !== undefined) throw error;
        for (let modRevision = fromRevision; modRevision <= revision; modRevision += 1) {
          await systemClock.sleep(20, { signal });
          yield { type: 'put', kv: { key: '/d/k', value: 'v', modRevision } };
        }
        if (!signal.aborted) await once(signal, 'abort');
      },
      list(_: unknown, options: { readonly revision?: number }) {
        if (options.revision === undefined) return Promise.resolve({ revision });
        store.readRevisions.push(options.revision);
        return Promise.reject(compacted);
      },
    };
    return { etcd3, close: () => (store.openConnections -= 1) };
  };
  const api = { connect } as unknown as StoreApi;
  const options = { api, directory: '/d', endpoints: () => ['a', 'b', 'c'], prng };
  return { ...clock, store, watchers: new WatcherGroup(count, 5, options) };
}

describe('a watcher', () => {
  it('moves from member to member, and resumes after its last change', async () => {
    const { watchers, store, advance, settle } = startWatchers({ count: 2 });

    await advance(4_500);
    const openConnections = await settle(watchers.stop().then(() => store.openConnections));

    expect(store.watches).toEqual([
      '0 ms: abc from 5',
      '0 ms: bca from 5',
      '1500 ms: bca from 7',
      '1500 ms: cab from 7',
      '3000 ms: cab from 7',
      '3000 ms: abc from 7',
      '4500 ms: abc from 7',
      '4500 ms: bca from 7',
    ]);
    expect(openConnections).toBe(0);
    const changes = [5, 6].map((index) => ({ index, key: '/d/k', value: 'v' }));
    expect(watchers.records).toStrictEqual(
      ['1', '2'].map((name) => ({ name, key: '/d', recursive: true, from: 5, changes })),
    );
  });

  it('skips nothing after an error', async () => {
    const { store, advance } = startWatchers({ errors: [new Error('connection reset')] });

    await advance(100);

    expect(store.watches).toEqual(['0 ms: abc from 5', '50 ms: bca from 5']);
  });

  it('records the gap that it skips after a compaction', async () => {
    const { watchers, store, advance } = startWatchers({ revision: 9, errors: [compacted] });

    await advance(100);

    expect(store.watches).toEqual(['0 ms: abc from 5', '50 ms: bca from 10']);
    expect(store.readRevisions).toEqual([5]);
    expect(watchers.records[0]?.cleared).toEqual([{ after: 4, next: 10, isKept: false }]);
  });
});

describe('finish()', () => {
  it('resumes stopped watchers, and waits for a replay of the whole history', async () => {
    const { watchers, store, advance, settle, now } = startWatchers();
    await advance(30);
    await settle(watchers.stop());

    await settle(watchers.finish(6, 1_000));

    expect(store.watches.slice(1)).toEqual(['30 ms: abc from 6', '30 ms: abc from 5']);
    expect(watchers.records.map(({ changes }) => changes.length)).toEqual([2, 2]);
    expect(store.openConnections).toBe(0);
    expect(now()).toBeLessThan(1_000);
  });

  it('waits beyond the timeout for watchers that are slow but make progress', async () => {
    const { watchers, settle } = startWatchers({ revision: 14 });

    await settle(watchers.finish(14, 36));

    expect(watchers.records.map(({ changes }) => changes.length)).toEqual([10, 10]);
  });

  it('gives up on watchers that make no progress, and records what they had to reach', async () => {
    const { watchers, settle, now } = startWatchers({ revision: 4 });

    await settle(watchers.finish(9, 50));

    expect(watchers.records.map(({ until }) => until)).toEqual([9, 9]);
    expect(now()).toBe(50);
  });

  it('requires nothing of the watchers if it is aborted', async () => {
    const { watchers, settle } = startWatchers();

    await settle(watchers.finish(9, 50, AbortSignal.abort()));

    expect(watchers.records.map(({ until }) => until)).toEqual([undefined, undefined]);
  });
});
