// Quick failover treats a peer as dead in exactly one case: the peer reset or closed an established
// connection, and the next dial is refused. Nothing else counts as evidence.
import { poll, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { helloAccepted, listenRaw } from '../support/raw-peer.js';
import type { RawListener } from '../support/raw-peer.js';
import { startPeer } from '../support/real-peers.js';
import type { RealPeer } from '../support/real-peers.js';

/** Starts member a, and a raw listener that it dials as member b. */
async function dialling(
  electionTimeoutMs = 5_000,
  clock: Clock = systemClock,
): Promise<{ a: RealPeer; b: RawListener }> {
  const a = await startPeer('a', { electionTimeoutMs, clock });
  const b = await listenRaw();
  a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
  return { a, b };
}

async function established(a: RealPeer, b: RawListener, number = 0): Promise<void> {
  const connection = await b.connection(number);
  connection.socket.write(helloAccepted);
  await a.events.until('up b', number + 1);
}

function failures(a: RealPeer): number {
  return a.transport.stats()[0]?.failures ?? 0;
}

async function moreFailures(a: RealPeer, count: number): Promise<void> {
  const from = failures(a);
  await poll(() => (failures(a) >= from + count ? true : undefined), {
    clock: systemClock,
    what: 'failed dials',
    timeoutMs: 10_000,
  });
}

/** Waits until the connection is older than 100 ms. A younger one is not redialed immediately when it closes. */
async function settled(): Promise<void> {
  const start = systemClock.now();
  await poll(() => (systemClock.now() - start > 110 ? true : undefined), {
    clock: systemClock,
    what: 'the connection to be 110 ms old',
    timeoutMs: 10_000,
  });
}

describe('a silent peer', () => {
  it('is pinged, and stays connected until silenceMs has elapsed', async () => {
    const clock = new ManualClock();
    const a = await startPeer('a', { electionTimeoutMs: 1_000, silenceMs: 60_000, clock });
    const b = await listenRaw();
    a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
    await established(a, b);
    const isSilent = [a.transport.isSilent('b'), a.transport.isSilent('c')];

    await clock.advance(59_000);
    const pings = a.transport.stats()[0]?.sentMessages ?? 0;
    isSilent.push(a.transport.isSilent('b'));
    const before = [...a.events.lines];
    await clock.advance(2_000);
    await a.events.until('down b silent');

    expect(isSilent).toEqual([false, false, true]);
    expect(pings).toBeGreaterThan(50);
    expect(before).toEqual(['up b']);
    expect(a.transport.isSilent('b')).toBe(false);
  });
});

describe('detecting that a peer has exited', () => {
  it.each(['resetAndDestroy', 'end'] as const)(
    'reports the exit once when %s() is followed by a refused dial',
    async (ending) => {
      const { a, b } = await dialling();
      await established(a, b);
      await settled();

      b.stop();
      b.connections[0]?.socket[ending]();
      await a.events.until('down b refused');
      await moreFailures(a, 3);

      expect(a.events.lines).toEqual(['up b', 'down b lost', 'down b refused']);
    },
  );

  it('ignores a refused dial to a peer that was never connected', async () => {
    const a = await startPeer('a');
    const b = await listenRaw();
    const { url } = b;
    b.stop();

    a.transport.setPeers([{ id: 'b', peerUrls: [url] }]);
    await moreFailures(a, 3);

    expect(a.events.lines).toEqual([]);
  });

  it('does not report an exit if the redial succeeds', async () => {
    const { a, b } = await dialling();
    await established(a, b);

    b.connections[0]?.socket.resetAndDestroy();
    await established(a, b, 1);

    expect(a.events.lines).toEqual(['up b', 'down b lost', 'up b']);
  });

  it('redials without reporting an exit if a dial is closed before the handshake', async () => {
    const { a, b } = await dialling();
    await established(a, b);
    await settled();

    b.connections[0]?.socket.resetAndDestroy();
    for (const number of [1, 2]) (await b.connection(number)).socket.destroy();
    (await b.connection(3)).socket.write(helloAccepted);
    await a.events.until('up b', 2);

    expect(a.events.lines).toEqual(['up b', 'down b lost', 'up b']);
  });

  it('redials immediately after a dial is reset, and reports the exit if that dial is refused', async () => {
    const clock = new ManualClock();
    const { a, b } = await dialling(5_000, clock);
    await established(a, b);
    await clock.advance(110);

    b.connections[0]?.socket.resetAndDestroy();
    const dying = await b.connection(1);
    b.stop();
    dying.socket.resetAndDestroy();

    await a.events.until('down b refused');
  });

  it('does not report an exit after this side closed a silent connection', async () => {
    const { a, b } = await dialling(200);
    await established(a, b);
    b.stop();

    await a.events.until('down b lost');
    await moreFailures(a, 3);

    expect(a.events.lines).toEqual(['up b', 'down b silent', 'down b lost']);
  });
});
