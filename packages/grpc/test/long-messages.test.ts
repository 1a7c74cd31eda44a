// Tests of `LongMessage`, which is generated while it is being sent.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { GrpcError, grpcStatus } from '../src/index.js';
import type { Call, LongMessage } from '../src/index.js';
import { RawClient, data, number, requestHead } from './support/raw-client.js';
import { call, framed, nodeClient, startServer } from './support/server.js';

/**
 * Returns a message of repeating letters, so that each byte reveals its position, generated in
 * chunks of `chunkLength`.
 */
function countingMessage(length: number, pieceLength: number): LongMessage {
  const memory = Buffer.alloc(pieceLength);
  let at = 0;
  return {
    length,
    next() {
      const piece = memory.subarray(0, length - at);
      for (let index = 0; index < piece.length; index++) piece[index] = 97 + ((at + index) % 26);
      at += piece.length;
      return piece;
    },
  };
}

function alphabet(length: number): string {
  return 'abcdefghijklmnopqrstuvwxyz'.repeat(length / 26 + 1).slice(0, length);
}

it.each([
  [0, 1],
  [1, 1],
  [30_000, 7],
  [300_000, 65_536],
  [300_000, 100_001],
  [10_000_000, 65_000],
])('a message of %i bytes in pieces of %i comes whole', async (length, pieceLength) => {
  await using server = await startServer({
    '/s.S/AtOnce': { unary: () => countingMessage(length, pieceLength) },
    '/s.S/Later': { unary: () => Promise.resolve(countingMessage(length, pieceLength)) },
    '/s.S/Stream': {
      stream(one) {
        one.send(countingMessage(length, pieceLength));
        one.send(Buffer.from('behind it'));
        one.end();
      },
    },
  });
  using client = nodeClient(server.port);

  const message = alphabet(length);
  for (const path of ['/s.S/AtOnce', '/s.S/Later']) {
    const reply = await call(client, path, framed(''));
    expect(reply).toMatchObject({ status: '0', messages: [message] });
  }
  const { messages } = await call(client, '/s.S/Stream', framed(''));
  expect(messages).toEqual([message, 'behind it']);
});

/** Returns a method whose message is practically endless, and counters of its chunks and cancellations. */
function endless(pieceLength = 10_000) {
  const seen = { pieces: 0, cancelled: 0 };
  const unary = (_: Buffer, context: Call): LongMessage => {
    context.onCancel = () => (seen.cancelled += 1);
    const next = (): Buffer => ((seen.pieces += 1), Buffer.alloc(pieceLength));
    return { length: 2 ** 31 - 1, next };
  };
  return { seen, method: { unary } };
}

function ask(id: number, path: string, headers = {}): Buffer {
  return Buffer.concat([requestHead(id, path, headers), data(id, framed(''), true)]);
}

it('pieces are made when the client takes them', async () => {
  const { seen, method } = endless();
  await using server = await startServer({ '/s.S/List': method });
  using client = await RawClient.open(server.port);

  client.send(ask(1, '/s.S/List'));
  await client.settled();
  // The initial window is 65,535 bytes.
  expect(seen.pieces).toBe(7);

  client.send(number('windowUpdate', 1, 20_000), number('windowUpdate', 0, 20_000));
  await client.settled();
  expect(seen.pieces).toBe(9);
});

it('a message that waits occupies no memory, so further calls are taken', async () => {
  await using server = await startServer({
    '/s.S/List': endless().method,
    '/s.S/Echo': { unary: (request) => request },
  });
  using client = await RawClient.open(server.port);

  client.send(ask(1, '/s.S/List'), number('windowUpdate', 0, 1_000), ask(3, '/s.S/Echo'));

  expect((await client.next('data', 3)).payload).toEqual(framed(''));
});

it('others get their turn behind each write, on every connection', async () => {
  const turns = new Map<number, number>();
  let turn = 0;
  let ticking = setImmediate(function tick() {
    turn += 1;
    ticking = setImmediate(tick);
  });
  const unary = (): LongMessage => {
    const { length, next } = countingMessage(20 * 65_536, 65_536);
    const counted = (): Uint8Array => (turns.set(turn, (turns.get(turn) ?? 0) + 1), next());
    return { length, next: counted };
  };
  await using server = await startServer({ '/s.S/List': { unary } });
  const wideOpen = Buffer.from('00047fffffff', 'hex');
  using one = await RawClient.open(server.port, wideOpen);
  using other = await RawClient.open(server.port, wideOpen);

  for (const client of [one, other]) {
    client.send(number('windowUpdate', 0, 2 ** 30), ask(1, '/s.S/List'));
  }
  for (const client of [one, other]) {
    await client.next('headers', 1);
    await client.next('headers', 1);
  }
  clearImmediate(ticking);

  // One iteration has at most the first write of each connection, plus one continued write.
  expect(Math.max(...turns.values())).toBeLessThanOrEqual(6);
});

it('a call that is cancelled, or whose time is over, asks for no more pieces', async () => {
  const clock = new ManualClock();
  const cancelled = endless();
  const late = endless();
  const methods = { '/s.S/Cancelled': cancelled.method, '/s.S/Late': late.method };
  await using server = await startServer(methods, { clock });
  using client = await RawClient.open(server.port);
  client.send(ask(1, '/s.S/Cancelled'), ask(3, '/s.S/Late', { 'grpc-timeout': '1S' }));
  await client.settled();

  client.send(number('reset', 1, 8));
  await client.settled();
  await clock.advance(1_000);
  await client.next('headers', 3);
  const end = client.fieldsOf(await client.next('headers', 3));
  const pieces = [cancelled.seen.pieces, late.seen.pieces];
  const widen = [0, 1, 3].map((id) => number('windowUpdate', id, 1_000_000));
  client.send(...widen);
  await client.settled();

  expect(end).toMatchObject({ 'grpc-status': '4' });
  expect([cancelled.seen, late.seen]).toEqual(
    pieces.map((count) => ({ pieces: count, cancelled: 1 })),
  );
});

it.each([
  ['a GrpcError', new GrpcError(grpcStatus.unavailable, 'stopped'), '14', []],
  ['another error', new TypeError('a bug'), '13', [new TypeError('a bug')]],
])('%s while a message is made ends its call', async (_what, error, status, errors) => {
  const { length, next } = countingMessage(100_000, 20_000);
  let pieces = 0;
  const failing = (): Uint8Array => {
    if ((pieces += 1) > 2) throw error;
    return next();
  };
  await using server = await startServer({
    '/s.S/List': { unary: () => ({ length, next: failing }) },
    '/s.S/Echo': { unary: (request) => request },
  });
  using client = await RawClient.open(server.port);

  client.send(ask(1, '/s.S/List'), ask(3, '/s.S/Echo'));
  await client.next('headers', 1);

  expect(client.fieldsOf(await client.next('headers', 1))).toMatchObject({ 'grpc-status': status });
  expect(server.errors).toEqual(errors);
  client.send(ask(5, '/s.S/Echo'));
  expect((await client.next('data', 5)).payload).toEqual(framed(''));
});

it('a message above 2 GiB is refused before it is made, in the words of Go', async () => {
  const tooLong = { length: 2 ** 31, next: () => expect.unreachable() };
  await using server = await startServer({
    '/s.S/List': { unary: () => tooLong },
    '/s.S/Stream': { stream: (one) => void one.send(tooLong) },
  });
  using client = nodeClient(server.port);

  for (const path of ['/s.S/List', '/s.S/Stream']) {
    expect(await call(client, path, framed(''))).toMatchObject({
      status: '8',
      message: 'grpc: trying to send message larger than max (2147483648 vs. 2147483647)',
      messages: [],
    });
  }
});
