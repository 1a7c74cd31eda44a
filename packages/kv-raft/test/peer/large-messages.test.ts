// Tests large messages on slow links. While one is in transit, nothing else gets through, not even
// heartbeats.
import { expect, it } from 'vitest';
import { frameType } from '../../src/peer/codec.js';
import { dialRaw, frame, helloBytes } from '../support/peer/raw-peer.js';
import { startPeer } from '../support/peer/real-peers.js';
import { startCluster, tickMs, runEventLoop } from '../support/test-cluster.js';

it('reports progress on a large message before it has fully arrived', async () => {
  const a = await startPeer('a');
  a.transport.setPeers([{ id: 'b', peerUrls: [] }]);
  const raw = await dialRaw(a.port);
  raw.socket.write(helloBytes({ from: 'b' }));
  await a.events.until('up b');

  raw.socket.write(frame(frameType.append, Buffer.alloc(100_000)).subarray(0, 50_000));

  await a.events.until('chunk from b');
});

it('keeps the leader while slow, large messages delay all heartbeats', async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const { term } = leader.server.backend.raft;
  const followers = await cluster.followers();
  cluster.network.shouldDrop = () => true;

  for (let ticks = 0; ticks < 50; ticks += 1) {
    for (const follower of followers) {
      follower.server.onPart(leader.id);
      leader.server.onPart(follower.id);
    }
    await cluster.clock.advance(tickMs);
    await runEventLoop(2);
  }

  const raftStates = [...cluster.members.values()].map(({ server }) => server.backend.raft);
  expect(raftStates.map((raft) => [raft.leaderId, raft.term])).toEqual(
    raftStates.map(() => [leader.id, term]),
  );
});
