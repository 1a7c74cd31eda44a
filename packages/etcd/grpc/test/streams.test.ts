// Tests of streaming calls: flow control, fairness, cancellation and deadlines.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { GrpcError, grpcStatus } from '../src/index.js';
import type { StreamCall } from '../src/index.js';
import {
  RawClient,
  dataFrame,
  numericFrame,
  parseErrorPayload,
  headersFrame,
} from './support/raw-client.js';
import { withPrefix, startServer } from './support/server.js';

function initialWindowSettings(bytes: number): Buffer {
  const payload = Buffer.alloc(6);
  payload.writeUInt16BE(4);
  payload.writeUInt32BE(bytes, 2);
  return payload;
}

function captureCalls(): { calls: StreamCall[]; method: { stream: (call: StreamCall) => void } } {
  const calls: StreamCall[] = [];
  return { calls, method: { stream: (call) => void calls.push(call) } };
}

it('keeps sending messages after the client half-closes', async () => {
  const { calls, method } = captureCalls();
  await using server = await startServer({ '/s.S/Watch': method });
  using client = await RawClient.open(server.port);
  client.send(headersFrame(1, '/s.S/Watch', {}, 1));
  await client.roundTrip();

  calls[0]!.send(Buffer.from('event'));
  expect((await client.next('data', 1)).payload).toEqual(withPrefix('event'));
  calls[0]!.fail(grpcStatus.unavailable, 'etcdserver: server stopped');

  const trailers = client.decodeFields(await client.next('headers', 1));
  expect(trailers).toEqual({ 'grpc-status': '14', 'grpc-message': 'etcdserver: server stopped' });
});

it('applies backpressure when the stream window is exhausted, then calls onDrain', async () => {
  const { calls, method } = captureCalls();
  await using server = await startServer({ '/s.S/Watch': method });
  using client = await RawClient.open(server.port, initialWindowSettings(20));
  client.send(headersFrame(1, '/s.S/Watch'));
  await client.roundTrip();
  const call = calls[0]!;
  let drainCount = 0;
  call.onDrain = () => (drainCount += 1);

  const sendResults = [call.send(Buffer.alloc(5)), call.send(Buffer.alloc(10, 'b'))];
  await client.roundTrip();

  expect(sendResults).toEqual([true, false]);
  expect((await client.next('data', 1)).payload).toHaveLength(10);
  expect((await client.next('data', 1)).payload).toHaveLength(10);
  expect(drainCount).toBe(0);

  client.send(numericFrame('windowUpdate', 1, 100));
  expect((await client.next('data', 1)).payload).toEqual(Buffer.from('bbbbb'));
  expect(drainCount).toBe(1);
  expect(call.send(Buffer.alloc(5))).toBe(true);
});

it('resumes open streams when SETTINGS enlarges the window', async () => {
  const { calls, method } = captureCalls();
  await using server = await startServer({ '/s.S/Watch': method });
  using client = await RawClient.open(server.port, initialWindowSettings(0));
  client.send(headersFrame(1, '/s.S/Watch'));
  await client.roundTrip();
  calls[0]!.send(Buffer.from('event'));
  calls[0]!.end();
  await client.roundTrip();
  expect(client.describeFrames()).not.toContain('data 1');

  client.send(Buffer.concat([Buffer.from('000006040000000000', 'hex'), initialWindowSettings(10)]));

  expect((await client.next('data', 1)).payload).toEqual(withPrefix('event'));
  expect(client.decodeFields(await client.next('headers', 1))).toEqual({ 'grpc-status': '0' });
});

it('sends a short event ahead of large queued responses', async () => {
  const { calls, method } = captureCalls();
  await using server = await startServer({
    '/s.S/Watch': method,
    '/s.S/Range': { unary: () => Buffer.alloc(1_000_000) },
  });
  using client = await RawClient.open(server.port, initialWindowSettings(2_000_000));
  client.send(headersFrame(1, '/s.S/Watch'));
  for (const id of [3, 5, 7])
    client.send(headersFrame(id, '/s.S/Range'), dataFrame(id, withPrefix(''), true));
  await client.roundTrip();
  // 65,535 bytes of the responses have arrived, which exhausts the connection window.
  calls[0]!.send(Buffer.from('event'));
  client.frames.length = 0;

  client.send(numericFrame('windowUpdate', 0, 100_000));
  await client.next('data', 1);

  expect(client.frames.length).toBeLessThan(10);
  client.send(numericFrame('windowUpdate', 0, 10_000_000));
  for (const id of [3, 5, 7]) expect((await client.next('headers', id)).flags).toBe(5);
});

it('interleaves the frames of large responses', async () => {
  await using server = await startServer({
    '/s.S/Range': { unary: () => Buffer.alloc(100_000) },
  });
  using client = await RawClient.open(server.port, initialWindowSettings(2_000_000));

  for (const id of [1, 3])
    client.send(headersFrame(id, '/s.S/Range'), dataFrame(id, withPrefix(''), true));
  const order: number[] = [];
  while (order.length < 4) order.push((await client.next('data')).id);

  expect(order).toEqual([1, 3, 1, 3]);
});

it('stops sending to a client that does not read, instead of buffering the messages', async () => {
  let sentBytes = 0;
  let call: StreamCall | undefined;
  await using server = await startServer({
    '/s.S/Watch': {
      stream(streamCall) {
        call = streamCall;
        const sendUntilFull = (): void => {
          while (streamCall.send(Buffer.alloc(10_000))) sentBytes += 10_000;
        };
        streamCall.onDrain = sendUntilFull;
        sendUntilFull();
      },
    },
  });
  using client = await RawClient.open(server.port, initialWindowSettings(2 ** 31 - 1));
  client.send(numericFrame('windowUpdate', 0, 2 ** 30));
  client.socket.pause();
  client.send(headersFrame(1, '/s.S/Watch'));

  // Wait until the kernel's buffers of a few megabytes are full and sending stops.
  let previousBytes = -1;
  while (sentBytes !== previousBytes || sentBytes === 0) {
    previousBytes = sentBytes;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }

  expect(call!.socket.writableLength).toBeLessThan(200_000);
  client.socket.resume();
  while (sentBytes < previousBytes + 1_000_000) await client.next('data', 1);
});

it('keeps calling onDrain while sending large messages, even if the client sends nothing', async () => {
  let remaining = 20;
  await using server = await startServer({
    '/s.S/Snapshot': {
      stream(call) {
        const sendUntilFull = (): void => {
          while (remaining > 0) if (((remaining -= 1), !call.send(Buffer.alloc(20_000)))) return;
          call.end();
        };
        call.onDrain = sendUntilFull;
        sendUntilFull();
      },
    },
  });
  using client = await RawClient.open(server.port, initialWindowSettings(2 ** 31 - 1));
  client.send(numericFrame('windowUpdate', 0, 2 ** 30), headersFrame(1, '/s.S/Snapshot', {}, 1));

  await client.next('headers', 1);
  expect(client.decodeFields(await client.next('headers', 1))).toEqual({ 'grpc-status': '0' });
});

it('calls onCancel once when the client resets a call or disconnects', async () => {
  const { calls, method } = captureCalls();
  let resolveSlowCall: (() => void) | undefined;
  await using server = await startServer({
    '/s.S/Watch': method,
    '/s.S/Slow': {
      unary: (request, call) =>
        new Promise((resolve) => {
          call.onCancel = () => canceled.push('unary');
          resolveSlowCall = () => resolve(request);
        }),
    },
  });
  const canceled: string[] = [];
  using client = await RawClient.open(server.port);
  client.send(
    headersFrame(1, '/s.S/Watch'),
    headersFrame(3, '/s.S/Slow'),
    dataFrame(3, withPrefix(''), true),
    headersFrame(5, '/s.S/Watch'),
  );
  await client.roundTrip();
  for (const [index, call] of calls.entries()) call.onCancel = () => canceled.push(`${index}`);

  client.send(numericFrame('reset', 1, 8), numericFrame('reset', 3, 8));
  await client.roundTrip();
  expect(canceled).toEqual(['0', 'unary']);
  expect(calls[0]!.send(Buffer.alloc(1))).toBe(false);
  resolveSlowCall!();
  await client.roundTrip();
  expect(client.describeFrames().filter((frame) => /(headers|data) [13]/.test(frame))).toEqual([]);

  client.socket.destroy();
  while (canceled.length < 3) await new Promise((resolve) => setImmediate(resolve));
  expect(canceled).toEqual(['0', 'unary', '1']);
});

it('ends a call with DEADLINE_EXCEEDED when its deadline passes, and calls onCancel', async () => {
  const clock = new ManualClock();
  const { calls, method } = captureCalls();
  await using server = await startServer(
    {
      '/s.S/Watch': method,
      '/s.S/Never': { unary: () => new Promise<Uint8Array>(() => undefined) },
      '/s.S/Echo': { unary: (request) => request },
    },
    { clock },
  );
  using client = await RawClient.open(server.port);
  client.send(
    headersFrame(1, '/s.S/Watch', { 'grpc-timeout': '2S' }),
    headersFrame(3, '/s.S/Never', { 'grpc-timeout': '1500m' }),
    dataFrame(3, withPrefix(''), true),
    headersFrame(5, '/s.S/Echo', { 'grpc-timeout': '1m' }),
    dataFrame(5, withPrefix(''), true),
  );
  await client.roundTrip();
  let cancelCount = 0;
  calls[0]!.onCancel = () => (cancelCount += 1);
  expect(calls[0]!.deadline).toBe(2_000);

  await clock.advance(1_600);
  const first = client.decodeFields(await client.next('headers', 3));
  expect(first).toMatchObject({ 'grpc-status': '4', 'grpc-message': 'context deadline exceeded' });
  expect(cancelCount).toBe(0);

  await clock.advance(400);
  expect(client.decodeFields(await client.next('headers', 1))).toMatchObject({
    'grpc-status': '4',
  });
  expect(cancelCount).toBe(1);
});

it('ends only the stream whose callback throws', async () => {
  const notifications: string[] = [];
  await using server = await startServer({
    '/s.S/Watch': {
      stream(call) {
        call.onCancel = () => notifications.push('canceled');
        call.onMessage = (message) => {
          if (message.length === 0) throw new TypeError('a bug');
          throw new GrpcError(grpcStatus.outOfRange, 'too far');
        };
      },
    },
  });
  using client = await RawClient.open(server.port);

  client.send(headersFrame(1, '/s.S/Watch'), dataFrame(1, withPrefix('a')));
  client.send(headersFrame(3, '/s.S/Watch'), dataFrame(3, withPrefix('')));

  const first = client.decodeFields(await client.next('headers', 1));
  expect(first).toMatchObject({ 'grpc-status': '11', 'grpc-message': 'too far' });
  // The client has not half-closed, so the server resets the stream to stop further requests.
  expect(parseErrorPayload(await client.next('reset', 1)).code).toBe(0);
  expect(client.decodeFields(await client.next('headers', 3))).toMatchObject({
    'grpc-status': '13',
  });
  expect(server.errors).toEqual([new TypeError('a bug')]);
  expect(notifications).toEqual(['canceled', 'canceled']);
});

it('withholds window updates for requests until the client reads its responses', async () => {
  const largeMessage = withPrefix(Buffer.alloc(16_000));
  await using server = await startServer({
    '/s.S/Chat': { stream: (call) => (call.onMessage = () => void call.send(Buffer.alloc(10))) },
  });
  using client = await RawClient.open(server.port, initialWindowSettings(100));
  client.send(headersFrame(1, '/s.S/Chat'));
  for (let count = 0; count < 40; count++) client.send(dataFrame(1, largeMessage));
  await client.roundTrip();
  expect(client.describeFrames()).not.toContain('windowUpdate 1');

  client.send(numericFrame('windowUpdate', 1, 10_000));

  expect(parseErrorPayload(await client.next('windowUpdate', 1)).code).toBe(
    40 * largeMessage.length,
  );
});
