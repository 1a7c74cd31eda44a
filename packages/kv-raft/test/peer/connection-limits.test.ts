// Tests the peer port's limits against abuse: unknown IDs, idle connections, and HTTP requests that
// never finish.
import { once } from 'node:events';
import { poll, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { sendRawRequest } from '../support/api/exchange.js';
import { dialRaw, helloBytes } from '../support/peer/raw-peer.js';
import type { RawConnection } from '../support/peer/raw-peer.js';
import { startPeer } from '../support/peer/real-peers.js';

async function sendHello(port: number, from: string): Promise<RawConnection> {
  const raw = await dialRaw(port);
  raw.socket.write(helloBytes({ from }));
  return raw;
}

describe('peers with unknown IDs', () => {
  it('are forgotten when their connections close', async () => {
    const a = await startPeer('a');

    for (let i = 0; i < 100; i += 1) {
      const raw = await sendHello(a.port, `x${i}`);
      expect(await raw.helloResponse()).toEqual({ ok: true });
      raw.socket.destroy();
      await a.events.until(`down x${i} lost`);
    }

    expect(a.transport.stats()).toEqual([]);
  });

  it('are limited to 32 connections, while known members can still connect', async () => {
    const a = await startPeer('a');
    a.transport.setPeers([{ id: 'b', peerUrls: [] }]);
    const unknownPeers = [];
    for (let i = 0; i < 32; i += 1) unknownPeers.push(await sendHello(a.port, `x${i}`));
    await Promise.all(unknownPeers.map((connection) => connection.helloResponse()));

    const rejected = await sendHello(a.port, 'one-more');
    const member = await sendHello(a.port, 'b');
    const reconnected = await sendHello(a.port, 'x7');

    expect(await rejected.helloResponse()).toEqual({
      ok: false,
      reason: 'crowded',
      message: '32 unknown members are already connected',
    });
    expect([await member.helloResponse(), await reconnected.helloResponse()]).toEqual([
      { ok: true },
      { ok: true },
    ]);
    unknownPeers[0]!.socket.destroy();
    await a.events.until('down x0 lost');
    expect(await (await sendHello(a.port, 'one-more')).helloResponse()).toEqual({ ok: true });
  });
});

describe('idle connections', () => {
  it('are closed above the connection limit, so that members can still connect', async () => {
    const a = await startPeer('a');
    const member = await sendHello(a.port, 'b');
    await a.events.until('up b');
    const silent = await Promise.all(Array.from({ length: 150 }, () => dialRaw(a.port)));

    // The member takes one of the 100 allowed connections, so 51 of the 150 idle ones must be closed.
    await Promise.all(silent.slice(0, 51).map(({ closed }) => closed));
    const secondMember = await sendHello(a.port, 'c');

    expect(await secondMember.helloResponse()).toEqual({ ok: true });
    expect(silent.filter(({ socket }) => !socket.destroyed).length).toBeLessThanOrEqual(99);
    expect([member.socket.destroyed, a.transport.connected('b')]).toEqual([false, true]);
  });
});

describe('HTTP on the peer port', () => {
  it('times out after ten seconds in total, even if bytes keep arriving', async () => {
    const clock = new ManualClock();
    const a = await startPeer('a', { clock });
    const slow = await dialRaw(a.port);
    slow.socket.write('GET /members HT');
    const idle = await dialRaw(a.port);
    const fastRequest = sendRawRequest(a.url, { method: 'GET', path: '/members' });
    expect((await fastRequest).status).toBe(404);

    await clock.advance(9_999);
    slow.socket.write('T');
    const destroyedBeforeTimeout = [slow, idle].map(({ socket }) => socket.destroyed);
    await clock.advance(1);

    expect(destroyedBeforeTimeout).toEqual([false, false]);
    await Promise.all([slow.closed, idle.closed]);
  });

  it('closes the connection after one response instead of keeping it alive', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);

    raw.socket.write('GET /members HTTP/1.1\r\nHost: a\r\n\r\n');

    await once(raw.socket, 'end');
    expect(raw.text).toMatch(/^HTTP\/1\.1 404 Not Found\r\n(.*\r\n)*Connection: close\r\n/);
  });

  it('does not interfere with a later peer handshake', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);
    raw.socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
    await raw.closed;

    const member = await sendHello(a.port, 'b');

    expect(await member.helloResponse()).toEqual({ ok: true });
    await poll(() => (a.transport.connected('b') ? true : undefined), {
      what: 'b',
      timeoutMs: 5_000,
      clock: systemClock,
    });
  });
});
