// Tests snapshot transfers over real sockets: complete, interrupted, rejected, and larger than the
// socket buffers.
import { EventEmitter } from 'node:events';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { frameType } from '../../src/peer/codec.js';
import { dialRaw, frame, helloBytes, listenRaw } from '../support/peer/raw-peer.js';
import { connectPeers, startPeer } from '../support/peer/real-peers.js';
import type { RealPeer } from '../support/peer/real-peers.js';

const meta = { index: 40, term: 2, voters: ['a', 'b'] };
const message = { kind: 'snapshot', from: 'a', to: 'b', term: 3, meta } as const;

async function startPair(): Promise<readonly [RealPeer, RealPeer]> {
  const peers = [await startPeer('a'), await startPeer('b')] as const;
  connectPeers(peers);
  await Promise.all([peers[0].events.until('up b'), peers[1].events.until('up a')]);
  return peers;
}

describe('sending a snapshot', () => {
  it('transfers a large snapshot intact, without leaking event listeners', async () => {
    const [a, b] = await startPair();
    const warnings: string[] = [];
    const onWarning = (warning: Error): void => void warnings.push(warning.name);
    process.on('warning', onWarning);
    onTestFinished(() => {
      process.off('warning', onWarning);
    });
    const chunks = Array.from({ length: 64 }, (_, i) => Buffer.alloc(512 * 1024, i));
    a.snapshots.files.set(40, chunks);

    a.transport.send([message]);
    await a.events.until('snapshot to b arrived');

    expect(Buffer.concat(b.snapshots.files.get(40) ?? []).equals(Buffer.concat(chunks))).toBe(true);
    expect(EventEmitter.defaultMaxListeners).toBe(10);
    expect(warnings).toEqual([]);
    expect(b.events.lines).toEqual(['up a', 'snapshot 40 of term 3 from a']);
  });

  it('leaves no partial file if reading fails midway, and succeeds on a retry', async () => {
    const [a, b] = await startPair();
    a.snapshots.files.set(40, [Buffer.from('one'), Buffer.from('two'), Buffer.from('three')]);
    let reads = 0;
    a.snapshots.beforeChunk = () => {
      reads += 1;
      if (reads === 3) throw new Error('the file ends too early');
    };

    a.transport.send([message]);
    await a.events.until('snapshot to b failed');
    await expectSnapshotAbandoned(b);
    expect(b.snapshots.files.size).toBe(0);
    expect(b.events.lines).not.toContain('snapshot 40 of term 3 from a');

    a.transport.send([message]);
    await a.events.until('snapshot to b arrived');
    expect(b.snapshots.text(40)).toBe('onetwothree');
  });

  it('reports a failure if the receiver cannot store the snapshot', async () => {
    const [a, b] = await startPair();
    a.snapshots.files.set(40, [Buffer.from('one')]);
    b.snapshots.beforeChunk = (operation) => {
      if (operation === 'write') throw new Error('no space left for a snapshot');
    };

    a.transport.send([message]);
    await a.events.until('snapshot to b failed');

    await expectSnapshotAbandoned(b);
    expect(JSON.stringify(b.log.lines)).toContain('no space left for a snapshot');
  });

  it('fails a second concurrent transfer to the same peer', async () => {
    const [a] = await startPair();
    a.snapshots.files.set(40, [Buffer.from('one')]);

    a.transport.send([message, message]);
    await a.events.until('snapshot to b arrived');

    expect(a.events.lines.filter((line) => line.startsWith('snapshot to'))).toEqual([
      'snapshot to b failed',
      'snapshot to b arrived',
    ]);
  });

  it("tries each of the peer's URLs", async () => {
    const [a, b] = await startPair();
    a.snapshots.files.set(40, [Buffer.from('one')]);
    const closedListener = await listenRaw();
    const { url } = closedListener;
    closedListener.stop();
    a.transport.setPeers([{ id: 'b', peerUrls: [url, b.url] }]);

    a.transport.send([message]);

    await a.events.until('snapshot to b arrived');
  });

  it('is aborted when the transport closes, even during the handshake', async () => {
    // The clock never advances, so the handshake timeout cannot close the connection.
    const a = await startPeer('a', { clock: new ManualClock() });
    const silent = await listenRaw();
    a.transport.setPeers([{ id: 'b', peerUrls: [silent.url] }]);
    await silent.connection(0);
    a.transport.send([message]);
    const transfer = await silent.connection(1);

    await a.transport.close();

    await transfer.closed;
    expect(a.events.lines).toEqual([]);
  });
});

describe('receiving a snapshot', () => {
  const offer = { snapshot: { term: 3, meta } };

  it('discards a snapshot without an end frame', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);
    raw.socket.write(helloBytes(offer));
    raw.socket.write(frame(frameType.snapshotChunk, Buffer.from('one')));
    await raw.helloResponse();

    raw.socket.end();
    await raw.closed;

    await expectSnapshotAbandoned(a);
    expect(a.snapshots.files.size).toBe(0);
    expect(a.events.lines).toEqual([]);
  });

  it('discards a snapshot with a corrupt chunk', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);
    const corruptChunk = frame(frameType.snapshotChunk, Buffer.from('one'));
    corruptChunk.writeUInt8(corruptChunk.readUInt8(10) ^ 1, 10);

    raw.socket.write(
      Buffer.concat([helloBytes(offer), corruptChunk, frame(frameType.snapshotEnd)]),
    );
    await raw.closed;

    await expectSnapshotAbandoned(a);
    expect(a.snapshots.files.size).toBe(0);
  });

  it('confirms a complete snapshot after storing it', async () => {
    const a = await startPeer('a');
    const raw = await dialRaw(a.port);

    raw.socket.write(
      Buffer.concat([
        helloBytes(offer),
        frame(frameType.snapshotChunk, Buffer.from('one')),
        frame(frameType.snapshotEnd),
      ]),
    );
    await raw.closed;

    expect(raw.frames.map(({ type }) => type)).toEqual([
      frameType.helloResponse,
      frameType.snapshotStored,
    ]);
    expect(a.snapshots.text(40)).toBe('one');
  });
});

/** Waits until the peer has abandoned a partial snapshot, and checks that no writer is still open. */
async function expectSnapshotAbandoned(peer: RealPeer): Promise<void> {
  await expect.poll(() => peer.snapshots.abandonedWriters, { timeout: 10_000 }).toBeGreaterThan(0);
  expect(peer.snapshots.openWriters).toBe(0);
}
