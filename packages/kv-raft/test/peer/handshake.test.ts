// Tests which connections the peer port accepts, and how it handles all others.
import { once } from 'node:events';
import { poll, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { frameType } from '../../src/peer/codec.js';
import { magic } from '../../src/peer/frame.js';
import {
  dialRaw,
  frame,
  helloAccepted,
  helloAcceptedWithClock,
  helloBytes,
  listenRaw,
} from '../support/peer/raw-peer.js';
import { startPeer } from '../support/peer/real-peers.js';

describe('an incoming handshake', () => {
  it('is accepted if the cluster, recipient and protocol match', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);

    raw.socket.write(helloBytes({}));

    expect(await raw.helloResponse()).toEqual({ ok: true });
    await a.events.until('up b');
    expect(a.transport.connected('b')).toBe(true);
  });

  it.each([
    [
      'another cluster',
      { clusterId: 'c2' },
      'cluster-mismatch',
      'cluster ID mismatch: this member belongs to c1, not to c2',
    ],
    ['another recipient', { to: 'z' }, 'wrong-addressee', 'this is member a, not z'],
    ['another protocol', { protocol: 2 }, 'protocol', 'protocol version 2 is not supported'],
    ['a removed member', { from: 'gone' }, 'removed', 'member gone was removed from the cluster'],
  ])('is rejected with a reason for %s', async (_label, hello, reason, message) => {
    const a = await startPeer('a');
    a.transport.setRemoved(new Set(['gone']));
    const raw = await dialRaw(a.port);

    raw.socket.write(helloBytes(hello));

    expect(await raw.helloResponse()).toEqual({ ok: false, reason, message });
    await raw.closed;
    expect(a.events.lines).toEqual([]);
    expect(a.log.lines.map(({ level, fields }) => [level, fields['reason']])).toEqual([
      ['warn', message],
    ]);
  });

  it('logs only one warning for repeated rejections', async () => {
    const a = await startPeer('a');

    for (let i = 0; i < 3; i += 1) {
      const raw = await dialRaw(a.port);
      raw.socket.write(helloBytes({ clusterId: 'c2' }));
      await raw.closed;
    }

    expect(a.log.lines).toHaveLength(1);
  });

  it('is accepted if it arrives one byte at a time', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);
    raw.socket.setNoDelay(true);

    for (const byte of helloBytes({})) {
      raw.socket.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }

    expect(await raw.helloResponse()).toEqual({ ok: true });
  });

  it('delivers frames that arrive in the same chunk as the hello', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);
    const round = Buffer.alloc(8);
    round.writeUInt8(5, 7);

    raw.socket.write(Buffer.concat([helloBytes({}), frame(frameType.readIndex, round)]));

    await a.events.until('host readIndex from b');
    expect(a.events.hostMessages).toEqual([{ kind: 'readIndex', round: 5 }]);
  });
});

describe('the clock check in an outgoing handshake', () => {
  const warning = 'the clocks of two members differ: keys may expire early or late';

  /**
   * Dials a fake peer that responds after `delayMs` and whose clock is off by `offsetMs`. Returns
   * the dialer's log lines.
   */
  async function collectWarnings(options: {
    delayMs: number;
    offsetMs: number;
  }): Promise<readonly unknown[]> {
    const { delayMs, offsetMs } = options;
    const clock = new ManualClock({ wallTime: Date.parse('2026-01-01T00:00:00Z') });
    const a = await startPeer('a', { clock });
    const b = await listenRaw();
    a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
    const connection = await b.connection(0);
    await once(connection.socket, 'data');
    clock.stepWallTime(delayMs / 2);
    const peerWallTime = clock.wallTime() + offsetMs;
    clock.stepWallTime(delayMs / 2);
    connection.socket.write(helloAcceptedWithClock(peerWallTime));
    await a.events.until('up b');
    return a.log.lines.map(({ level, message, fields }) => [level, message, fields]);
  }

  it.each([0, 400, 60_000])(
    'does not warn when the clocks agree and the response takes %i ms',
    async (delayMs) => {
      expect(await collectWarnings({ delayMs, offsetMs: 0 })).toEqual([]);
    },
  );

  it.each([
    [60_000, 60_000],
    [-60_000, 60_000],
    [-900, undefined],
  ])(
    'warns only if the clocks differ by more than a second (%i ms)',
    async (offsetMs, differenceMs) => {
      expect(await collectWarnings({ delayMs: 0, offsetMs })).toEqual(
        differenceMs === undefined ? [] : [['warn', warning, { peer: 'b', differenceMs }]],
      );
    },
  );
});

describe('a peer with 800 ms of one-way latency', () => {
  it('completes the handshake on the first dial, without timing out', async () => {
    const clock = new ManualClock();
    const a = await startPeer('a', { clock, electionTimeoutMs: 1_000 });
    const b = await listenRaw();
    a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
    const connection = await b.connection(0);
    await once(connection.socket, 'data');

    await clock.advance(1_600);
    connection.socket.write(helloAccepted);

    await a.events.until('up b');
    expect(b.connections).toHaveLength(1);
  });

  it('gets a longer timeout for its first frame than for later ones', async () => {
    const clock = new ManualClock();
    const a = await startPeer('a', { clock, electionTimeoutMs: 1_000 });
    const raw = await dialRaw(a.port);
    raw.socket.write(helloBytes({}));
    await a.events.until('up b');

    await clock.advance(1_600);
    raw.socket.write(frame(frameType.readIndex, Buffer.alloc(8)));
    await a.events.until('host readIndex from b');
    expect(a.events.lines).not.toContain('down b silent');

    await clock.advance(1_600);
    await a.events.until('down b silent');
  });
});

describe('a connection that does not start with a valid hello', () => {
  const hello = helloBytes({});
  const badChecksum = Buffer.from(hello);
  badChecksum.writeUInt8(badChecksum.readUInt8(20) ^ 1, 20);
  const oversize = Buffer.concat([magic, Buffer.from([0x7f, 0xff, 0xff, 0xff])]);
  const notJson = Buffer.concat([magic, frame(frameType.hello, Buffer.from('{"from":'))]);
  const badSnapshot = { term: 1, meta: { index: 'x', term: 1, voters: [] } };

  it.each([
    ['wrong magic bytes', Buffer.from([0, 1, 2, 3, 4, 5])],
    ['a hello with a wrong checksum', badChecksum],
    ['an oversized frame', oversize],
    ['a hello with invalid JSON', notJson],
    ['a hello without IDs', Buffer.concat([magic, frame(frameType.hello, Buffer.from('{}'))])],
    ['a frame of another type', Buffer.concat([magic, frame(frameType.ping)])],
    ['a snapshot with a non-numeric index', helloBytes({ snapshot: badSnapshot })],
  ])('is closed without a response if it sends %s', async (_label, bytes) => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);

    raw.socket.write(bytes);
    await raw.closed;

    expect(raw.text).toBe('');
    expect(a.events.lines).toEqual([]);
  });

  it('is closed after a timeout if the hello is incomplete', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);

    raw.socket.write(hello.subarray(0, 12));
    await raw.closed;

    expect(a.events.lines).toEqual([]);
  });

  it('is served as HTTP if it sends an HTTP request', async () => {
    const a = await startPeer('a', {
      httpHandler: (request, response) =>
        response.end(`${request.method ?? ''} ${request.url ?? ''}`),
    });

    const response = await fetch(`${a.url}/members`);

    expect(await response.text()).toBe('GET /members');
  });

  it('gets HTTP 400 if it speaks neither HTTP nor the peer protocol', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);

    raw.socket.write('\u0016\u0003\u0001 this is TLS\r\n\r\n');
    await raw.closed;

    expect(raw.text).toMatch(/^HTTP\/1\.1 400 /);
  });
});

describe('a connected peer', () => {
  const append = frame(frameType.append, Buffer.from('not a message'));
  const badChecksum = frame(frameType.readIndex, Buffer.alloc(8));
  badChecksum.writeUInt8(badChecksum.readUInt8(7) ^ 1, 7);

  it.each([
    ['a damaged frame', badChecksum, 'a frame is damaged: its checksum does not match'],
    ['an oversized frame', Buffer.from([0x7f, 0, 0, 0, 0, 0, 0, 0, 0]), 'is not allowed'],
    ['a malformed message', append, 'a frame does not contain a well-formed message'],
  ])('is disconnected, with no other effect, if it sends %s', async (_label, bytes, reason) => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);
    raw.socket.write(helloBytes({}));
    await a.events.until('up b');

    raw.socket.write(bytes);
    await raw.closed;

    expect(a.events.lines).toEqual(['up b', 'down b lost']);
    expect(JSON.stringify(a.log.lines)).toContain(reason);
  });

  it('is disconnected after an election timeout of silence', async () => {
    const a = await startPeer('a', { electionTimeoutMs: 100 });
    const raw = await dialRaw(a.port);
    raw.socket.write(Buffer.concat([helloBytes({}), frame(frameType.ping)]));

    await a.events.until('down b silent');

    expect(raw.frames.map(({ type }) => type)).toContain(frameType.ping);
    expect(JSON.stringify(a.log.lines)).toContain('silent');
  });

  it('replaces its old connection when it dials again, and is not dialed back', async () => {
    const a = await startPeer('a');
    const b = await listenRaw();
    a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
    const first = await b.connection(0);
    first.socket.write(helloAccepted);
    await a.events.until('up b');

    const second = await dialRaw(a.port);
    second.socket.write(helloBytes({}));
    await a.events.until('up b', 2);
    await first.closed;
    second.socket.write(frame(frameType.readIndex, Buffer.alloc(8)));
    await a.events.until('host readIndex from b');

    expect(a.events.lines.slice(0, 3)).toEqual(['up b', 'down b lost', 'up b']);
    expect(b.connections).toHaveLength(1);
    expect(second.socket.destroyed).toBe(false);
  });

  it('stays connected if the hello of a dial that it abandoned arrives late', async () => {
    const a = await startPeer('a');
    const b = await listenRaw();
    a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
    const current = await b.connection(0);
    current.socket.write(frame(frameType.helloResponse, Buffer.from('{"ok":true,"gaveUp":7}')));
    await a.events.until('up b');

    const abandoned = await dialRaw(a.port);
    abandoned.socket.write(helloBytes({ dial: 7 }));

    expect(await abandoned.helloResponse()).toMatchObject({ ok: false, reason: 'simultaneous' });
    expect(a.events.lines).toEqual(['up b']);
    expect(current.socket.destroyed).toBe(false);
  });

  it('is told which dial this member abandoned if both sides dial at once', async () => {
    const b = await startPeer('b');
    const a = await listenRaw();
    b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
    const outgoing = await a.connection(0);
    const dial = await poll(() => /"dial":(\d+)/.exec(outgoing.text)?.[1], {
      clock: systemClock,
      what: 'hello',
      timeoutMs: 5_000,
    });

    const incoming = await dialRaw(b.port);
    incoming.socket.write(helloBytes({ from: 'a', to: 'b' }));

    expect(await incoming.helloResponse()).toEqual({ ok: true, gaveUp: Number(dial) });
    await outgoing.closed;
  });

  it('does not get further messages once its send queue is full', async () => {
    const a = await startPeer('a', { electionTimeoutMs: 60_000 });
    const raw = await dialRaw(a.port);
    raw.socket.write(helloBytes({}));
    await a.events.until('up b');
    raw.socket.pause();
    const commands = [Buffer.alloc(1024 * 1024)];

    for (let i = 0; i < 100; i += 1) a.transport.sendHost('b', { kind: 'propose', commands });

    const sentBytes = a.transport.stats()[0]?.sentBytes ?? 0;
    expect(sentBytes).toBeGreaterThan(16 * 1024 * 1024);
    expect(sentBytes).toBeLessThan(48 * 1024 * 1024);
  });
});

it('close() closes all connections, including those that have sent nothing', async () => {
  const a = await startPeer('a');
  const silent = await dialRaw(a.port);
  const connected = await dialRaw(a.port);
  connected.socket.write(helloBytes({}));
  await a.events.until('up b');
  // The silent connection has been accepted by now, because it was dialed first.
  await poll(() => (a.transport.connected('b') ? true : undefined), {
    clock: systemClock,
    what: 'connection',
    timeoutMs: 5_000,
  });

  await a.transport.close();

  await Promise.all([silent.closed, connected.closed]);
  expect(a.transport.connected('b')).toBe(false);
});

describe('a peer whose version is too old for the cluster', () => {
  const message =
    'this cluster contains v3 data: start member b with etcd or etcd2 --enable-v3 of Corral ' +
    '0.2.0 or later';

  it('is disconnected and told to upgrade once the cluster requires v3 support', async () => {
    const a = await startPeer('a', { level: 2 });
    const beforeUpgrade = await dialRaw(a.port);
    beforeUpgrade.socket.write(helloBytes({}));
    await a.events.until('up b');

    a.transport.requireLevel(2);

    await beforeUpgrade.closed;
    await a.events.until('down b lost');
    const outdated = await dialRaw(a.port);
    outdated.socket.write(helloBytes({}));
    expect(await outdated.helloResponse()).toEqual({ ok: false, reason: 'protocol', message });
    const newer = await dialRaw(a.port);
    newer.socket.write(helloBytes({ level: 2 }));
    expect(await newer.helloResponse()).toMatchObject({ ok: true, level: 2 });
  });

  it('is not reported as connected when this member dials it', async () => {
    const a = await startPeer('a', { level: 2 });
    a.transport.requireLevel(2);
    const b = await startPeer('b');

    a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);

    const warning = 'a peer runs a version that is too old for this cluster';
    await poll(() => Promise.resolve(a.log.lines.find(({ message }) => message === warning)), {
      clock: systemClock,
      what: 'the warning',
      timeoutMs: 10_000,
    });
    expect(a.transport.connected('b')).toBe(false);
    expect(a.events.lines).toEqual([]);
  });
});
