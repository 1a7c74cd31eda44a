// Tests how the transport detects that a peer's process has exited, which triggers an early
// election. The only accepted evidence is that the peer closes an established connection, and the
// next dial gets ECONNREFUSED.
import { poll, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { helloAccepted, listenRaw } from '../support/peer/raw-peer.js';
import type { RawListener } from '../support/peer/raw-peer.js';
import { startPeer } from '../support/peer/real-peers.js';
import type { RealPeer } from '../support/peer/real-peers.js';

/** Starts member a, and a raw listener that it dials as member b. */
async function startDialing(
  electionTimeoutMs = 5_000,
  clock: Clock = systemClock,
): Promise<{ a: RealPeer; b: RawListener }> {
  const a = await startPeer('a', { electionTimeoutMs, clock });
  const b = await listenRaw();
  a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
  return { a, b };
}

async function completeHandshake(a: RealPeer, b: RawListener, index = 0): Promise<void> {
  const connection = await b.connection(index);
  connection.socket.write(helloAccepted);
  await a.events.until('up b', index + 1);
}

function failedDials(a: RealPeer): number {
  return a.transport.stats()[0]?.failures ?? 0;
}

async function waitForFailedDials(a: RealPeer, count: number): Promise<void> {
  const initialCount = failedDials(a);
  await poll(() => (failedDials(a) >= initialCount + count ? true : undefined), {
    clock: systemClock,
    what: 'failed dials',
    timeoutMs: 10_000,
  });
}

/** Waits until the connection is older than 100 ms, because a younger one is redialed only after a backoff. */
async function waitPastRedialBackoff(): Promise<void> {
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
    await completeHandshake(a, b);
    const isSilent = [a.transport.isSilent('b'), a.transport.isSilent('c')];

    await clock.advance(59_000);
    const pings = a.transport.stats()[0]?.sentMessages ?? 0;
    isSilent.push(a.transport.isSilent('b'));
    const eventsBeforeTimeout = [...a.events.lines];
    await clock.advance(2_000);
    await a.events.until('down b silent');

    expect(isSilent).toEqual([false, false, true]);
    expect(pings).toBeGreaterThan(50);
    expect(eventsBeforeTimeout).toEqual(['up b']);
    expect(a.transport.isSilent('b')).toBe(false);
  });
});

describe('detecting that a peer has exited', () => {
  it.each(['resetAndDestroy', 'end'] as const)(
    'reports the exit once if the peer calls %s() and then refuses the redial',
    async (closeMethod) => {
      const { a, b } = await startDialing();
      await completeHandshake(a, b);
      await waitPastRedialBackoff();

      b.stop();
      b.connections[0]?.socket[closeMethod]();
      await a.events.until('down b refused');
      await waitForFailedDials(a, 3);

      expect(a.events.lines).toEqual(['up b', 'down b lost', 'down b refused']);
    },
  );

  it('ignores a refused dial to a peer that was never connected', async () => {
    const a = await startPeer('a');
    const b = await listenRaw();
    const { url } = b;
    b.stop();

    a.transport.setPeers([{ id: 'b', peerUrls: [url] }]);
    await waitForFailedDials(a, 3);

    expect(a.events.lines).toEqual([]);
  });

  it('does not report an exit if the redial succeeds', async () => {
    const { a, b } = await startDialing();
    await completeHandshake(a, b);

    b.connections[0]?.socket.resetAndDestroy();
    await completeHandshake(a, b, 1);

    expect(a.events.lines).toEqual(['up b', 'down b lost', 'up b']);
  });

  it('does not report an exit if the peer accepts redials but closes them', async () => {
    const { a, b } = await startDialing();
    await completeHandshake(a, b);
    await waitPastRedialBackoff();

    b.connections[0]?.socket.resetAndDestroy();
    for (const index of [1, 2]) (await b.connection(index)).socket.destroy();
    (await b.connection(3)).socket.write(helloAccepted);
    await a.events.until('up b', 2);

    expect(a.events.lines).toEqual(['up b', 'down b lost', 'up b']);
  });

  it('skips the backoff and reports the exit if the peer resets a redial while exiting', async () => {
    const clock = new ManualClock();
    const { a, b } = await startDialing(5_000, clock);
    await completeHandshake(a, b);
    await clock.advance(110);

    b.connections[0]?.socket.resetAndDestroy();
    const exitingConnection = await b.connection(1);
    b.stop();
    exitingConnection.socket.resetAndDestroy();

    await a.events.until('down b refused');
  });

  it('does not report an exit if the connection was closed for being silent', async () => {
    const { a, b } = await startDialing(200);
    await completeHandshake(a, b);
    b.stop();

    await a.events.until('down b lost');
    await waitForFailedDials(a, 3);

    expect(a.events.lines).toEqual(['up b', 'down b silent', 'down b lost']);
  });
});
