// Tests streamed listings: backpressure, fair scheduling, eviction, and the bytes that a client
// receives.
import { Writable } from 'node:stream';
import { ManualClock } from '@corral/kit/testing';
import { Store } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { LargeResponses } from '../../../../src/api/v2/keys/large-responses.js';
import type { LargeResponse } from '../../../../src/api/v2/keys/large-responses.js';
import { ListingRenderer } from '../../../../src/api/v2/encoding/render.js';
import type { ResponseSink } from '../../../../src/api/v2/http/response-stream.js';
import { sendRawRequest, get } from '../../../support/api/exchange.js';
import { serveBackend } from '../../../support/api/fake-backend.js';

const fileFields = { dir: false, expiration: undefined, refresh: false };

/** Creates keys in ten directories, with 2 KiB values by default. */
function createStore(keyCount: number, valueLength = 2_048): Store {
  const store = new Store({ namespaces: ['/0', '/1'] });
  const value = 'v'.repeat(valueLength);
  for (let i = 0; i < keyCount; i += 1) {
    store.apply({ kind: 'set', path: `/1/g${i % 10}/k${i}`, value, ...fileFields });
  }
  return store;
}

/** A client that consumes its data only when the test calls `consume`. */
class SlowReader implements ResponseSink {
  text = '';
  isEnded = false;
  #acknowledge: (() => void) | undefined;
  readonly backlogBytes = 0;
  readonly stream = new Writable({
    highWaterMark: 1,
    write: (chunk: Buffer, _encoding, done) => {
      this.text += chunk.toString();
      this.#acknowledge = done;
    },
  });

  begin(): void {
    this.text = '';
  }

  write(chunk: Buffer): void {
    this.stream.write(chunk);
  }

  end(chunk?: Buffer): void {
    this.text += chunk?.toString() ?? '';
    this.isEnded = true;
  }

  destroy(): void {
    this.stream.destroy();
  }

  onGone(): void {
    // Not needed for listings: only watches use this callback.
  }

  async consume(): Promise<void> {
    while (this.#acknowledge !== undefined) {
      const acknowledge = this.#acknowledge;
      this.#acknowledge = undefined;
      acknowledge();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

class Fixture {
  readonly clock = new ManualClock();
  readonly deferred: (() => void)[] = [];
  readonly responses = new LargeResponses({
    clock: this.clock,
    defer: (run) => void this.deferred.push(run),
  });
  readonly store = createStore(1_000);

  open(): LargeResponse | undefined {
    const result = this.store.list('/1', { recursive: true, sorted: false });
    if (!('listing' in result)) throw new Error('there is nothing to list');
    const renderer = new ListingRenderer(result.listing, 0);
    return this.responses.open(result.listing, renderer, renderer.next(1));
  }

  start(): SlowReader {
    const reader = new SlowReader();
    this.open()?.start(reader, []);
    return reader;
  }

  runIteration(): void {
    this.deferred.shift()?.();
  }
}

describe('a large response', () => {
  it('continues only after the client has consumed the previous chunks', async () => {
    const fixture = new Fixture();
    const reader = fixture.start();
    expect(fixture.deferred).toHaveLength(0);

    for (let iteration = 0; !reader.isEnded && iteration < 100; iteration += 1) {
      await reader.consume();
      const lengthBefore = reader.text.length;
      fixture.runIteration();
      expect(reader.text.length - lengthBefore).toBeLessThan(300_000);
    }

    expect(reader.text.match(/"value"/g)).toHaveLength(1_000);
    expect([fixture.responses.size, fixture.deferred.length]).toEqual([0, 0]);
  });

  it.each([12_000, 50_000])(
    'has chunks no longer than requested, with %i bytes per key',
    (valueLength) => {
      const result = createStore(100, valueLength).list('/1', { recursive: true, sorted: false });
      if (!('listing' in result)) throw new Error('there is nothing to list');
      const renderer = new ListingRenderer(result.listing, 0);
      const chunks: string[] = [];
      while (!renderer.isDone) chunks.push(renderer.next(120_000));

      expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThanOrEqual(120_000);
      expect(JSON.parse(chunks.join(''))).toMatchObject({ node: { nodes: { length: 10 } } });
    },
  );

  it('is interleaved with other responses', async () => {
    const fixture = new Fixture();
    const readers = [fixture.start(), fixture.start()];
    await Promise.all(readers.map((reader) => reader.consume()));
    const lengthsBefore = readers.map((reader) => reader.text.length);

    fixture.runIteration();
    expect(readers.map((reader, i) => reader.text.length > (lengthsBefore[i] ?? 0))).toEqual([
      true,
      false,
    ]);
    fixture.runIteration();
    expect(readers.map((reader, i) => reader.text.length > (lengthsBefore[i] ?? 0))).toEqual([
      true,
      true,
    ]);
  });

  it('is rejected when 64 are open, unless a stalled one can be evicted', async () => {
    const fixture = new Fixture();
    const [first] = Array.from({ length: 64 }, () => fixture.start());

    expect(fixture.open()).toBeUndefined();
    await fixture.clock.advance(10_001);
    expect(fixture.open()).toBeDefined();
    expect([first?.stream.destroyed, fixture.responses.size]).toEqual([true, 64]);
  });

  it('is released when its client disconnects', async () => {
    const fixture = new Fixture();
    const reader = fixture.start();

    reader.stream.destroy();
    await reader.consume();

    expect(fixture.responses.size).toBe(0);
  });
});

describe('a large listing', () => {
  it.each(['', 'sorted=true&'])(
    "arrives complete from both the fast path and Node's server (%s)",
    async (query) => {
      await using server = await serveBackend({ store: createStore(500) });
      const path = `/v2/keys?${query}recursive=true`;

      const fast = await get(server.url, path);
      // The TE header forces this request through Node's server.
      const viaNode = await sendRawRequest(server.url, {
        method: 'GET',
        path: `${path}&x=%2f`,
        headers: { TE: 'x' },
      });

      for (const { status, headers, body } of [fast, viaNode]) {
        const { node } = JSON.parse(body) as { node: { nodes: { nodes: unknown[] }[] } };
        expect([status, headers['transfer-encoding'], headers['x-etcd-index']]).toEqual([
          200,
          'chunked',
          '500',
        ]);
        expect(node.nodes.map(({ nodes }) => nodes.length)).toEqual(Array(10).fill(50));
      }
      expect(viaNode.body).toBe(fast.body);
    },
  );

  it.each([10, 500])('has no Content-Length for HEAD, as in etcd (%i keys)', async (keyCount) => {
    await using server = await serveBackend({ store: createStore(keyCount) });

    const { status, headers, body } = await sendRawRequest(server.url, {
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
