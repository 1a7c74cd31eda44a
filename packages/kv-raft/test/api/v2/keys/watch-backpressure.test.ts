// Watches whose events arrive faster than they are sent, and watches that the server ends.
import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { Store } from '@corral/v2-store';
import {
  readResponse,
  get,
  openRawRequest,
  parseV2Response,
} from '../../../support/api/exchange.js';
import { serveBackend } from '../../../support/api/fake-backend.js';

function createStore(changeCount: number): Store {
  const store = new Store({ namespaces: ['/0', '/1'] });
  for (let i = 1; i <= changeCount; i += 1) setValue(store, i);
  return store;
}

function setValue(store: Store, value: number, suffix = ''): void {
  const content = {
    value: String(value) + suffix,
    dir: false,
    expiration: undefined,
    refresh: false,
  };
  store.apply({ kind: 'set', path: '/1/a', ...content });
}

function takeSnapshot(store: Store): Uint8Array[] {
  const source = store.beginSnapshot();
  const chunks: Uint8Array[] = [];
  for (let chunk = source.next(65_536); chunk !== undefined; chunk = source.next(65_536)) {
    chunks.push(chunk);
  }
  return chunks;
}

/** How much of the end of the response is searched. It must be longer than the last event. */
const tailLengthMax = 20_000;

/** Starts a watch, and returns the HTTP chunks of its response up to the one that contains `lastText`. */
async function watchChunks(
  url: string,
  path: string,
  trigger: () => void,
  lastText: string,
): Promise<string[]> {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port) });
  socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
  let text = '';
  // Search only the end of the response. Searching all of it after each read could take a minute on
  // a busy machine.
  let tail = '';
  for await (const data of socket) {
    if (text === '') trigger();
    const received = (data as Buffer).toString('latin1');
    text += received;
    tail = tail.slice(-tailLengthMax) + received;
    if (tail.includes(lastText) && tail.endsWith('\r\n')) break;
  }
  return text.split(/\r\n[0-9a-f]+\r\n/).slice(1);
}

describe('a watch', () => {
  it('sends the events of one event-loop iteration in one chunk, in order', async () => {
    const store = createStore(0);
    await using server = await serveBackend({ store });
    const changes = Array.from({ length: 300 }, (_unused, i) => i + 1);

    const chunks = await watchChunks(
      server.url,
      '/v2/keys/a?wait=true&stream=true',
      () => changes.forEach((i) => setValue(store, i)),
      '"value":"300"',
    );

    expect(chunks).toHaveLength(1);
    const values = [...chunks.join('').matchAll(/"node":\{"key":"\/a","value":"(\d+)"/g)];
    expect(values.map(([, value]) => Number(value))).toEqual(changes);
  });

  it('replays a long history in bounded chunks', async () => {
    const store = new Store({ namespaces: ['/0', '/1'] });
    for (let i = 1; i <= 900; i += 1) setValue(store, i, 'v'.repeat(10_000));
    await using server = await serveBackend({ store });

    const chunks = await watchChunks(
      server.url,
      '/v2/keys/a?wait=true&stream=true&waitIndex=1',
      () => undefined,
      '"node":{"key":"/a","value":"900v',
    );

    const values = [...chunks.join('').matchAll(/"node":\{"key":"\/a","value":"(\d+)v/g)];
    expect(values).toHaveLength(900);
    expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(200_000);
  });

  it('delivers a past event even if the server stops at the same moment', async () => {
    await using server = await serveBackend({ store: createStore(3) }, (app) => app.endWatches());

    const response = await get(server.url, '/v2/keys/a?wait=true&waitIndex=2');

    expect(parseV2Response(response).node?.value).toBe('2');
  });

  it.each(['', '&stream=true'])(
    'ends with an empty body if a restored snapshot skips its events%s',
    async (stream) => {
      const store = createStore(3);
      await using server = await serveBackend({ store });
      const response = await openRawRequest(server.url, {
        method: 'GET',
        path: `/v2/keys/a?wait=true&waitIndex=4${stream}`,
      });

      store.restore(takeSnapshot(createStore(1_500)));

      expect((await readResponse(response)).body).toBe('');
      const retry = await get(server.url, '/v2/keys/a?wait=true&waitIndex=4');
      expect(parseV2Response(retry).errorCode).toBe(401);
    },
  );
});
