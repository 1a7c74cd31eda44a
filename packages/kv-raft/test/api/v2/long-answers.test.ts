// Streamed listings: backpressure, fair scheduling, eviction, and the bytes that a client receives.
import { Writable } from 'node:stream';
import { ManualClock } from '@corral/kit/testing';
import { Store } from '@corral/store';
import { describe, expect, it } from 'vitest';
import { LongAnswers } from '../../../src/api/v2/long-answers.js';
import type { LongAnswer } from '../../../src/api/v2/long-answers.js';
import { ListingText } from '../../../src/api/v2/render.js';
import type { WatchReader } from '../../../src/api/v2/watch-reader.js';
import { exchange, get } from '../../support/exchange.js';
import { serve } from '../../support/served-backend.js';

const content = { dir: false, expiration: undefined, refresh: false };

/** Creates keys in ten directories, with 2 KiB values by default. */
function storeWith(keys: number, valueLength = 2_048): Store {
  const store = new Store({ namespaces: ['/0', '/1'] });
  const value = 'v'.repeat(valueLength);
  for (let i = 0; i < keys; i += 1) {
    store.apply({ kind: 'set', path: `/1/g${i % 10}/k${i}`, value, ...content });
  }
  return store;
}

/** A client that consumes its data only when the test calls `consume`. */
class SlowReader implements WatchReader {
  text = '';
  isEnded = false;
  #taken: (() => void) | undefined;
  readonly backlogBytes = 0;
  readonly stream = new Writable({
    highWaterMark: 1,
    write: (chunk: Buffer, _encoding, done) => {
      this.text += chunk.toString();
      this.#taken = done;
    },
  });

  begin(): void {
    this.text = '';
  }

  write(piece: Buffer): void {
    this.stream.write(piece);
  }

  end(piece?: Buffer): void {
    this.text += piece?.toString() ?? '';
    this.isEnded = true;
  }

  destroy(): void {
    this.stream.destroy();
  }

  onGone(): void {
    // Only watches use this.
  }

  /** Consumes everything that has been written so far. */
  async take(): Promise<void> {
    while (this.#taken !== undefined) {
      const taken = this.#taken;
      this.#taken = undefined;
      taken();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

class Place {
  readonly clock = new ManualClock();
  readonly turns: (() => void)[] = [];
  readonly answers = new LongAnswers({
    clock: this.clock,
    defer: (run) => void this.turns.push(run),
  });
  readonly store = storeWith(1_000);

  hold(): LongAnswer | undefined {
    const result = this.store.list('/1', { recursive: true, sorted: false });
    if (!('listing' in result)) throw new Error('there is nothing to list');
    const text = new ListingText(result.listing, 0);
    return this.answers.hold(result.listing, text, text.next(1));
  }

  begin(): SlowReader {
    const reader = new SlowReader();
    this.hold()?.begin(reader, []);
    return reader;
  }

  turn(): void {
    this.turns.shift()?.();
  }
}

describe('a large response', () => {
  it('continues only after the client has consumed the previous chunks', async () => {
    const place = new Place();
    const reader = place.begin();
    expect(place.turns).toHaveLength(0);

    for (let turns = 0; !reader.isEnded && turns < 100; turns += 1) {
      await reader.take();
      const before = reader.text.length;
      place.turn();
      expect(reader.text.length - before).toBeLessThan(300_000);
    }

    expect(reader.text.match(/"value"/g)).toHaveLength(1_000);
    expect([place.answers.size, place.turns.length]).toEqual([0, 0]);
  });

  it.each([12_000, 50_000])(
    'has chunks no longer than requested, with %i bytes per key',
    (value) => {
      const result = storeWith(100, value).list('/1', { recursive: true, sorted: false });
      if (!('listing' in result)) throw new Error('there is nothing to list');
      const text = new ListingText(result.listing, 0);
      const pieces: string[] = [];
      while (!text.isOver) pieces.push(text.next(120_000));

      expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThanOrEqual(120_000);
      expect(JSON.parse(pieces.join(''))).toMatchObject({ node: { nodes: { length: 10 } } });
    },
  );

  it('is interleaved with other responses', async () => {
    const place = new Place();
    const readers = [place.begin(), place.begin()];
    await Promise.all(readers.map((reader) => reader.take()));
    const before = readers.map((reader) => reader.text.length);

    place.turn();
    expect(readers.map((reader, i) => reader.text.length > (before[i] ?? 0))).toEqual([
      true,
      false,
    ]);
    place.turn();
    expect(readers.map((reader, i) => reader.text.length > (before[i] ?? 0))).toEqual([true, true]);
  });

  it('is rejected at the limit of 64, unless another client has stalled for ten seconds', async () => {
    const place = new Place();
    const [first] = Array.from({ length: 64 }, () => place.begin());

    expect(place.hold()).toBeUndefined();
    await place.clock.advance(10_001);
    expect(place.hold()).toBeDefined();
    expect([first?.stream.destroyed, place.answers.size]).toEqual([true, 64]);
  });

  it('is released when its client disconnects', async () => {
    const place = new Place();
    const reader = place.begin();

    reader.stream.destroy();
    await reader.take();

    expect(place.answers.size).toBe(0);
  });
});

describe('a large listing', () => {
  it.each(['', 'sorted=true&'])(
    'arrives complete and chunked on both request paths (%s)',
    async (query) => {
      await using served = await serve({ store: storeWith(500) });
      const path = `/v2/keys?${query}recursive=true`;

      const short = await get(served.url, path);
      // The TE header forces this request through Node's server.
      const long = await exchange(served.url, {
        method: 'GET',
        path: `${path}&x=%2f`,
        headers: { TE: 'x' },
      });

      for (const { status, headers, body } of [short, long]) {
        const { node } = JSON.parse(body) as { node: { nodes: { nodes: unknown[] }[] } };
        expect([status, headers['transfer-encoding'], headers['x-etcd-index']]).toEqual([
          200,
          'chunked',
          '500',
        ]);
        expect(node.nodes.map(({ nodes }) => nodes.length)).toEqual(Array(10).fill(50));
      }
      expect(long.body).toBe(short.body);
    },
  );

  it.each([10, 500])('has no Content-Length for HEAD, as in etcd (%i keys)', async (keys) => {
    await using served = await serve({ store: storeWith(keys) });

    const { status, headers, body } = await exchange(served.url, {
      method: 'HEAD',
      path: '/v2/keys?recursive=true',
    });

    expect([status, headers['content-length'], headers['transfer-encoding'], body]).toEqual([
      200,
      undefined,
      undefined,
      '',
    ]);
  });
});
