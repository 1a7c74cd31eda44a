// Tests the protections against clients that flood the server or stop responding.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { frameFlag, buildFrame, frameType } from '../src/framing/frames.js';
import {
  RawClient,
  dataFrame,
  numericFrame,
  parseErrorPayload,
  headersFrame,
} from './support/raw-client.js';
import { sendGrpcCall, withPrefix, connectNodeClient, startServer } from './support/server.js';

const methods = {
  '/s.S/Echo': { unary: (request: Buffer) => request },
  '/s.S/Watch': { stream: () => undefined },
};
const noBytes = Buffer.alloc(0);
const ping = buildFrame(frameType.ping, 0, 0, Buffer.alloc(8));
const enhanceYourCalm = 11;

it.each([
  ['pings', Array<Buffer>(2_000).fill(ping)],
  ['settings', Array<Buffer>(200).fill(buildFrame(frameType.settings, 0, 0, noBytes))],
  [
    'empty frames',
    [headersFrame(1, '/s.S/Watch'), ...Array<Buffer>(2_000).fill(dataFrame(1, noBytes))],
  ],
  [
    'calls that are opened and reset',
    Array.from({ length: 2_000 }, (_, i) => [
      headersFrame(i * 2 + 1, '/s.S/Watch'),
      numericFrame('reset', i * 2 + 1, 8),
    ]).flat(),
  ],
  [
    'CONTINUATION frames',
    [
      buildFrame(frameType.headers, 0, 1, noBytes),
      ...Array<Buffer>(200).fill(buildFrame(frameType.continuation, 0, 1, noBytes)),
    ],
  ],
  [
    'header block fragments beyond 1 MiB',
    [
      buildFrame(frameType.headers, 0, 1, noBytes),
      ...Array<Buffer>(70).fill(buildFrame(frameType.continuation, 0, 1, Buffer.alloc(16_000))),
    ],
  ],
  [
    'table references that expand beyond 1 MiB',
    [
      buildFrame(
        frameType.headers,
        frameFlag.endHeaders,
        1,
        Buffer.concat([
          Buffer.from('4001617f811e', 'hex'),
          Buffer.alloc(3_968, 'v'),
          Buffer.alloc(300, 0xbe),
        ]),
      ),
    ],
  ],
])('closes the connection after a flood of %s', async (_label, frames) => {
  await using server = await startServer(methods, { clock: new ManualClock() });
  using client = await RawClient.open(server.port);

  client.send(...frames);

  expect(parseErrorPayload(await client.next('goAway')).code).toBe(enhanceYourCalm);
  expect(server.errors).toEqual([]);
});

describe('minimum ping interval', () => {
  /**
   * Pings until the connection closes, and returns the number of pings and the GOAWAY reason.
   * Returns 'none' after ten pings.
   */
  async function pingUntilClosed(
    intervalMs: number,
    { hasWatch = true, sendsCalls = false }: { hasWatch?: boolean; sendsCalls?: boolean } = {},
  ): Promise<unknown> {
    const clock = new ManualClock();
    await using server = await startServer(methods, { clock, pingIntervalMinMs: 5_000 });
    using client = await RawClient.open(server.port);
    if (hasWatch) client.send(headersFrame(1, '/s.S/Watch'));
    // Skip the server's SETTINGS and its acknowledgment of ours.
    for (const _ of 'ab') await client.next('settings');
    for (let count = 1; count <= 10; count += 1) {
      const id = count * 2 + 1;
      if (sendsCalls)
        client.send(headersFrame(id, '/s.S/Echo'), dataFrame(id, withPrefix(''), true));
      client.send(ping, buildFrame(frameType.settings, 0, 0, noBytes));
      const isServed = await client.next('settings').then(
        () => true,
        () => false,
      );
      if (!isServed) return [count, parseErrorPayload(await client.next('goAway'))];
      await clock.advance(intervalMs);
    }
    return 'none';
  }
  const tooManyPings = { code: enhanceYourCalm, text: 'too_many_pings' };

  it('closes the connection at the third ping that comes too soon', async () => {
    expect(await pingUntilClosed(4_000)).toEqual([4, tooManyPings]);
  });

  it('allows pings at the minimum interval, or faster if each follows a response', async () => {
    expect(await pingUntilClosed(5_000)).toBe('none');
    expect(await pingUntilClosed(10, { sendsCalls: true })).toBe('none');
  });

  it('allows only one ping every two hours while no call is in progress', async () => {
    expect(await pingUntilClosed(3_600_000, { hasWatch: false })).toEqual([4, tooManyPings]);
    expect(await pingUntilClosed(7_200_000, { hasWatch: false })).toBe('none');
  });
});

it('does not treat pings as a flood if they are spread out or follow responses', async () => {
  const clock = new ManualClock();
  await using server = await startServer(methods, { clock });
  using client = await RawClient.open(server.port);

  for (let second = 0; second < 5; second++) {
    client.send(...Array<Buffer>(1_000).fill(ping));
    await client.roundTrip();
    await clock.advance(1_000);
  }
  for (let id = 1; id < 10_000; id += 2) {
    client.send(headersFrame(id, '/s.S/Echo'), dataFrame(id, withPrefix(''), true), ping);
  }
  await client.roundTrip();

  expect(client.describeFrames()).not.toContain('goAway 0');
});

it('disconnects a client that never reads its ping acknowledgments', async () => {
  const clock = new ManualClock();
  await using server = await startServer(methods, { clock });
  using client = await RawClient.open(server.port);
  client.socket.pause();

  // Advance the server's clock, so that the ping rate alone does not close the connection.
  const pingBurst = Buffer.concat(Array<Buffer>(1_500).fill(ping));
  while (!client.socket.closed) {
    await new Promise((resolve) => client.socket.write(pingBurst, resolve));
    await clock.advance(1_000);
  }

  expect(client.socket.destroyed).toBe(true);
});

it('refuses calls above the stream limit, and accepts new ones once a stream closes', async () => {
  await using server = await startServer(methods, { streamsMax: 2 });
  using client = await RawClient.open(server.port);

  client.send(...[1, 3, 5].map((id) => headersFrame(id, '/s.S/Watch')));
  expect(parseErrorPayload(await client.next('reset', 5)).code).toBe(7);

  client.send(
    numericFrame('reset', 1, 8),
    headersFrame(7, '/s.S/Echo'),
    dataFrame(7, withPrefix('a'), true),
  );
  expect((await client.next('data', 7)).payload).toEqual(withPrefix('a'));
});

it.each([
  [2, [3, 4, 6]],
  [4_294_967_295, [4, 6]],
])('with streamsMax %d, sends the SETTINGS identifiers %j', async (streamsMax, expected) => {
  await using server = await startServer(methods, { streamsMax });
  using client = await RawClient.open(server.port);

  const { payload } = await client.next('settings');

  const ids = Array.from({ length: payload.length / 6 }, (_, i) => payload.readUInt16BE(i * 6));
  expect(ids).toEqual(expected);
});

it('resets a stream whose client keeps sending without reading the responses', async () => {
  await using server = await startServer({
    '/s.S/Chat': { stream: (call) => (call.onMessage = () => void call.send(noBytes)) },
  });
  using client = await RawClient.open(server.port, Buffer.from('000400000000', 'hex'));

  const message = dataFrame(1, withPrefix(Buffer.alloc(16_000)));
  client.send(headersFrame(1, '/s.S/Chat'), ...Array<Buffer>(70).fill(message));

  expect(parseErrorPayload(await client.next('reset', 1)).code).toBe(3);
});

it('pings a silent client, and disconnects it if it does not respond', async () => {
  const clock = new ManualClock();
  const keepaliveOptions = { keepaliveIntervalMs: 10_000, keepaliveTimeoutMs: 1_000 };
  await using server = await startServer(methods, { clock, ...keepaliveOptions });
  using client = await RawClient.open(server.port);
  await client.roundTrip();

  await clock.advance(10_000);
  const serverPing = await client.next('ping');
  client.send(buildFrame(frameType.ping, frameFlag.ack, 0, serverPing.payload));
  await client.roundTrip();
  await clock.advance(9_000);
  expect(client.describeFrames()).not.toContain('ping 0');

  await clock.advance(1_000);
  await client.next('ping');
  await clock.advance(999);
  expect(client.socket.destroyed).toBe(false);
  await clock.advance(1);
  await client.waitForClose();
});

it('finishes calls in progress during a drain, but ignores calls after the final GOAWAY', async () => {
  let resolveSlowCall: (bytes: Buffer) => void = () => undefined;
  await using server = await startServer({
    ...methods,
    '/s.S/Slow': { unary: () => new Promise<Buffer>((resolve) => (resolveSlowCall = resolve)) },
  });
  using client = await RawClient.open(server.port);
  client.send(headersFrame(1, '/s.S/Slow'), dataFrame(1, withPrefix(''), true));
  await client.roundTrip();

  const drained = server.connections[0]!.drain();
  expect(parseErrorPayload(await client.next('goAway'))).toEqual({ code: 0, text: '' });
  const serverPing = await client.next('ping');
  // This call was already in transit when the client received the GOAWAY.
  client.send(headersFrame(3, '/s.S/Echo'), dataFrame(3, withPrefix('taken'), true));
  client.send(buildFrame(frameType.ping, frameFlag.ack, 0, serverPing.payload));
  expect((await client.next('data', 3)).payload).toEqual(withPrefix('taken'));
  const finalGoAway = await client.next('goAway');
  expect(finalGoAway.payload.readUInt32BE(0)).toBe(3);
  client.send(headersFrame(5, '/s.S/Echo'), dataFrame(5, withPrefix(''), true));
  await client.roundTrip();
  resolveSlowCall(Buffer.from('slow'));

  expect((await client.next('data', 1)).payload).toEqual(withPrefix('slow'));
  expect(client.describeFrames()).toEqual(['headers 1']);
  await drained;
});

it("completes all calls that Node's client has sent when a drain starts", async () => {
  await using server = await startServer({
    '/s.S/Late': { unary: (request) => Promise.resolve(request) },
  });
  using client = connectNodeClient(server.port);
  await sendGrpcCall(client, '/s.S/Late', withPrefix(''));

  const calls = Array.from({ length: 50 }, () =>
    sendGrpcCall(client, '/s.S/Late', withPrefix('a')),
  );
  const drained = server.connections[0]!.drain();

  const statuses = (await Promise.all(calls)).map(({ status }) => status);
  expect(new Set(statuses)).toEqual(new Set(['0']));
  await drained;
});
