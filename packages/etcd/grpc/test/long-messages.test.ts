// Tests of `LazyMessage`, which is generated while it is being sent.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { GrpcError, grpcStatus } from '../src/index.js';
import type { Call, LazyMessage } from '../src/index.js';
import { RawClient, dataFrame, numericFrame, headersFrame } from './support/raw-client.js';
import { sendGrpcCall, withPrefix, connectNodeClient, startServer } from './support/server.js';

/**
 * Returns a `LazyMessage` that repeats the alphabet in chunks of `chunkLength`. The pattern makes
 * misplaced bytes visible.
 */
function alphabetMessage(length: number, chunkLength: number): LazyMessage {
  const buffer = Buffer.alloc(chunkLength);
  let offset = 0;
  return {
    length,
    next() {
      const chunk = buffer.subarray(0, length - offset);
      for (let index = 0; index < chunk.length; index++)
        chunk[index] = 97 + ((offset + index) % 26);
      offset += chunk.length;
      return chunk;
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
])(
  'delivers a message of %i bytes that is generated in chunks of %i',
  async (length, chunkLength) => {
    await using server = await startServer({
      '/s.S/AtOnce': { unary: () => alphabetMessage(length, chunkLength) },
      '/s.S/Later': { unary: () => Promise.resolve(alphabetMessage(length, chunkLength)) },
      '/s.S/Stream': {
        stream(streamCall) {
          streamCall.send(alphabetMessage(length, chunkLength));
          streamCall.send(Buffer.from('next message'));
          streamCall.end();
        },
      },
    });
    using client = connectNodeClient(server.port);

    const message = alphabet(length);
    for (const path of ['/s.S/AtOnce', '/s.S/Later']) {
      const result = await sendGrpcCall(client, path, withPrefix(''));
      expect(result).toMatchObject({ status: '0', messages: [message] });
    }
    const { messages } = await sendGrpcCall(client, '/s.S/Stream', withPrefix(''));
    expect(messages).toEqual([message, 'next message']);
  },
);

/**
 * Returns a method that responds with a practically endless message. `counters` records the
 * generated chunks and the cancellations.
 */
function createEndlessMethod(chunkLength = 10_000) {
  const counters = { chunks: 0, cancelled: 0 };
  const unary = (_: Buffer, context: Call): LazyMessage => {
    context.onCancel = () => (counters.cancelled += 1);
    const next = (): Buffer => ((counters.chunks += 1), Buffer.alloc(chunkLength));
    return { length: 2 ** 31 - 1, next };
  };
  return { counters, method: { unary } };
}

function unaryRequest(id: number, path: string, headers = {}): Buffer {
  return Buffer.concat([headersFrame(id, path, headers), dataFrame(id, withPrefix(''), true)]);
}

it("generates chunks only as the client's window allows", async () => {
  const { counters, method } = createEndlessMethod();
  await using server = await startServer({ '/s.S/List': method });
  using client = await RawClient.open(server.port);

  client.send(unaryRequest(1, '/s.S/List'));
  await client.roundTrip();
  // Seven chunks of 10,000 bytes fill the initial window of 65,535 bytes.
  expect(counters.chunks).toBe(7);

  client.send(numericFrame('windowUpdate', 1, 20_000), numericFrame('windowUpdate', 0, 20_000));
  await client.roundTrip();
  expect(counters.chunks).toBe(9);
});

it('does not count the ungenerated part of a message toward the memory limit', async () => {
  await using server = await startServer({
    '/s.S/List': createEndlessMethod().method,
    '/s.S/Echo': { unary: (request) => request },
  });
  using client = await RawClient.open(server.port);

  client.send(
    unaryRequest(1, '/s.S/List'),
    numericFrame('windowUpdate', 0, 1_000),
    unaryRequest(3, '/s.S/Echo'),
  );

  expect((await client.next('data', 3)).payload).toEqual(withPrefix(''));
});

it('yields to the event loop between writes when several connections send long messages', async () => {
  const chunksPerIteration = new Map<number, number>();
  let iteration = 0;
  let immediate = setImmediate(function tick() {
    iteration += 1;
    immediate = setImmediate(tick);
  });
  const unary = (): LazyMessage => {
    const { length, next } = alphabetMessage(20 * 65_536, 65_536);
    const countingNext = (): Uint8Array => (
      chunksPerIteration.set(iteration, (chunksPerIteration.get(iteration) ?? 0) + 1),
      next()
    );
    return { length, next: countingNext };
  };
  await using server = await startServer({ '/s.S/List': { unary } });
  const maxWindowSettings = Buffer.from('00047fffffff', 'hex');
  using firstClient = await RawClient.open(server.port, maxWindowSettings);
  using secondClient = await RawClient.open(server.port, maxWindowSettings);

  for (const client of [firstClient, secondClient]) {
    client.send(numericFrame('windowUpdate', 0, 2 ** 30), unaryRequest(1, '/s.S/List'));
  }
  for (const client of [firstClient, secondClient]) {
    await client.next('headers', 1);
    await client.next('headers', 1);
  }
  clearImmediate(immediate);

  // The busiest iteration has three writes: the first on each connection, and one continuation.
  // Each write takes at most two chunks.
  expect(Math.max(...chunksPerIteration.values())).toBeLessThanOrEqual(6);
});

it('stops generating chunks when a call is canceled or its deadline passes', async () => {
  const clock = new ManualClock();
  const canceled = createEndlessMethod();
  const expired = createEndlessMethod();
  const methods = { '/s.S/Cancelled': canceled.method, '/s.S/Late': expired.method };
  await using server = await startServer(methods, { clock });
  using client = await RawClient.open(server.port);
  client.send(
    unaryRequest(1, '/s.S/Cancelled'),
    unaryRequest(3, '/s.S/Late', { 'grpc-timeout': '1S' }),
  );
  await client.roundTrip();

  client.send(numericFrame('reset', 1, 8));
  await client.roundTrip();
  await clock.advance(1_000);
  await client.next('headers', 3);
  const trailers = client.decodeFields(await client.next('headers', 3));
  const chunkCounts = [canceled.counters.chunks, expired.counters.chunks];
  const windowUpdates = [0, 1, 3].map((id) => numericFrame('windowUpdate', id, 1_000_000));
  client.send(...windowUpdates);
  await client.roundTrip();

  expect(trailers).toMatchObject({ 'grpc-status': '4' });
  expect([canceled.counters, expired.counters]).toEqual(
    chunkCounts.map((count) => ({ chunks: count, cancelled: 1 })),
  );
});

it.each([
  ['a GrpcError', new GrpcError(grpcStatus.unavailable, 'stopped'), '14', []],
  ['another error', new TypeError('a bug'), '13', [new TypeError('a bug')]],
])('ends the call when generating a chunk throws %s', async (_label, error, status, errors) => {
  const { length, next } = alphabetMessage(100_000, 20_000);
  let chunkCount = 0;
  const failingNext = (): Uint8Array => {
    if ((chunkCount += 1) > 2) throw error;
    return next();
  };
  await using server = await startServer({
    '/s.S/List': { unary: () => ({ length, next: failingNext }) },
    '/s.S/Echo': { unary: (request) => request },
  });
  using client = await RawClient.open(server.port);

  client.send(unaryRequest(1, '/s.S/List'), unaryRequest(3, '/s.S/Echo'));
  await client.next('headers', 1);

  expect(client.decodeFields(await client.next('headers', 1))).toMatchObject({
    'grpc-status': status,
  });
  expect(server.errors).toEqual(errors);
  client.send(unaryRequest(5, '/s.S/Echo'));
  expect((await client.next('data', 5)).payload).toEqual(withPrefix(''));
});

it('rejects a message of 2 GiB without generating any of it', async () => {
  const tooLong = { length: 2 ** 31, next: () => expect.unreachable() };
  await using server = await startServer({
    '/s.S/List': { unary: () => tooLong },
    '/s.S/Stream': { stream: (streamCall) => void streamCall.send(tooLong) },
  });
  using client = connectNodeClient(server.port);

  for (const path of ['/s.S/List', '/s.S/Stream']) {
    expect(await sendGrpcCall(client, path, withPrefix(''))).toMatchObject({
      status: '8',
      message: 'grpc: trying to send message larger than max (2147483648 vs. 2147483647)',
      messages: [],
    });
  }
});
