// Watches whose events arrive faster than they are sent, and watches that the server ends.
import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { Store } from '@corral/store';
import { finish, get, open, parsed } from '../../support/exchange.js';
import { serve } from '../../support/served-backend.js';

function storeWith(changes: number): Store {
  const store = new Store({ namespaces: ['/0', '/1'] });
  for (let i = 1; i <= changes; i += 1) change(store, i);
  return store;
}

function change(store: Store, value: number, more = ''): void {
  const content = {
    value: String(value) + more,
    dir: false,
    expiration: undefined,
    refresh: false,
  };
  store.apply({ kind: 'set', path: '/1/a', ...content });
}

function snapshotOf(store: Store): Uint8Array[] {
  const source = store.beginSnapshot();
  const chunks: Uint8Array[] = [];
  for (let chunk = source.next(65_536); chunk !== undefined; chunk = source.next(65_536)) {
    chunks.push(chunk);
  }
  return chunks;
}

/** Longer than the last event. */
const endMax = 20_000;

/** Starts a watch, and returns the HTTP chunks of its response up to the one that contains `lastText`. */
async function pieces(url: string, path: string, act: () => void, last: string): Promise<string[]> {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port) });
  socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
  let text = '';
  // Search only the tail. Searching the whole response after each read could take a minute on a
  // busy machine.
  let end = '';
  for await (const data of socket) {
    if (text === '') act();
    const part = (data as Buffer).toString('latin1');
    text += part;
    end = end.slice(-endMax) + part;
    if (end.includes(last) && end.endsWith('\r\n')) break;
  }
  return text.split(/\r\n[0-9a-f]+\r\n/).slice(1);
}

describe('a watch', () => {
  it('sends the events of one event-loop iteration in one chunk, in order', async () => {
    const store = storeWith(0);
    await using served = await serve({ store });
    const changes = Array.from({ length: 300 }, (_unused, i) => i + 1);

    const got = await pieces(
      served.url,
      '/v2/keys/a?wait=true&stream=true',
      () => changes.forEach((i) => change(store, i)),
      '"value":"300"',
    );

    expect(got).toHaveLength(1);
    const values = [...got.join('').matchAll(/"node":\{"key":"\/a","value":"(\d+)"/g)];
    expect(values.map(([, value]) => Number(value))).toEqual(changes);
  });

  it('replays a long history in bounded chunks', async () => {
    const store = new Store({ namespaces: ['/0', '/1'] });
    for (let i = 1; i <= 900; i += 1) change(store, i, 'v'.repeat(10_000));
    await using served = await serve({ store });

    const got = await pieces(
      served.url,
      '/v2/keys/a?wait=true&stream=true&waitIndex=1',
      () => undefined,
      '"node":{"key":"/a","value":"900v',
    );

    const values = [...got.join('').matchAll(/"node":\{"key":"\/a","value":"(\d+)v/g)];
    expect(values).toHaveLength(900);
    expect(Math.max(...got.map(({ length }) => length))).toBeLessThan(200_000);
  });

  it('delivers a past event even if the server stops at the same moment', async () => {
    await using served = await serve({ store: storeWith(3) }, (app) => app.endWatches());

    const answer = await get(served.url, '/v2/keys/a?wait=true&waitIndex=2');

    expect(parsed(answer).node?.value).toBe('2');
  });

  it.each(['', '&stream=true'])(
    'ends with an empty body when a snapshot skipped events%s',
    async (stream) => {
      const store = storeWith(3);
      await using served = await serve({ store });
      const response = await open(served.url, {
        method: 'GET',
        path: `/v2/keys/a?wait=true&waitIndex=4${stream}`,
      });

      store.restore(snapshotOf(storeWith(1_500)));

      expect((await finish(response)).body).toBe('');
      const again = await get(served.url, '/v2/keys/a?wait=true&waitIndex=4');
      expect(parsed(again).errorCode).toBe(401);
    },
  );
});
