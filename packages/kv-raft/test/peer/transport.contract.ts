// The contract that every transport must meet, whether it uses sockets or memory.
import type { Message, NodeId } from '@corral/raft';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { HostMessage, Transport } from '../../src/peer/transport.js';
import { entries } from '../support/disk/entries.js';
import type { MemorySnapshots } from '../support/disk/memory-snapshots.js';
import type { RecordingEvents } from '../support/peer/recording-events.js';

export type ContractPeer = {
  readonly transport: Transport;
  readonly events: RecordingEvents;
  readonly snapshots: MemorySnapshots;
};

/** Creates one transport per ID, and makes them all peers of each other. */
export type MakeTransports = (ids: readonly NodeId[]) => Promise<readonly ContractPeer[]>;

const link = { from: 'a', to: 'b', term: 3 };
const messages: readonly Exclude<Message, { kind: 'snapshot' }>[] = [
  { kind: 'voteRequest', ...link, preVote: true, lastIndex: 9, lastTerm: 2, transfer: false },
  { kind: 'voteReply', ...link, preVote: false, granted: true },
  { kind: 'append', ...link, prevIndex: 4, prevTerm: 2, entries: entries(5, 7, 3), commit: 4 },
  { kind: 'append', ...link, prevIndex: 7, prevTerm: 3, entries: [], commit: 7 },
  { kind: 'appendReply', ...link, accepted: false, index: 4, hintIndex: 3, hintTerm: 1 },
  { kind: 'heartbeat', ...link, commit: 4, readRound: 2 ** 51 },
  { kind: 'heartbeatReply', ...link, readRound: 0 },
  { kind: 'timeoutNow', ...link },
];
const hostMessages: readonly HostMessage[] = [
  { kind: 'propose', commands: [Buffer.from('one'), Buffer.alloc(0), Buffer.from('three')] },
  { kind: 'handOn', commands: [Buffer.from('four')] },
  { kind: 'proposalRefused', requestIds: [1, 5_000_000_000], reason: 'not-leader' },
  { kind: 'proposeChange', requestId: 7, change: Buffer.from('{}') },
  { kind: 'changeAnswer', requestId: 7, error: undefined },
  { kind: 'changeAnswer', requestId: 8, error: { code: 'unsafe', message: 'no' } },
  { kind: 'readIndex', round: 4 },
  { kind: 'readIndexAnswer', round: 4, index: 12 },
  { kind: 'readIndexAnswer', round: 5, index: undefined },
];

export function describeTransport(name: string, makeTransports: MakeTransports): void {
  async function startPair(): Promise<readonly [ContractPeer, ContractPeer]> {
    const [a, b] = await makeTransports(['a', 'b']);
    if (a === undefined || b === undefined) throw new Error('expected two transports');
    onTestFinished(async () => {
      await Promise.all([a.transport.close(), b.transport.close()]);
    });
    await Promise.all([a.events.until('up b'), b.events.until('up a')]);
    return [a, b];
  }

  describe(`transport: ${name}`, () => {
    it('connects peers and reports each connection once', async () => {
      const [a, b] = await startPair();

      expect(a.transport.connected('b')).toBe(true);
      expect(b.transport.connected('a')).toBe(true);
      expect(a.transport.connected('c')).toBe(false);
      expect(a.events.lines).toEqual(['up b']);
    });

    it('delivers every kind of Raft message unaltered and in order', async () => {
      const [a, b] = await startPair();

      a.transport.send(messages);
      await b.events.until('message timeoutNow from a');

      expect(b.events.messages).toEqual(messages);
    });

    it('delivers every kind of host message unaltered and in order', async () => {
      const [a, b] = await startPair();

      for (const message of hostMessages) a.transport.sendHost('b', message);
      await b.events.until('host readIndexAnswer from a', 2);

      expect(b.events.hostMessages).toEqual(hostMessages);
    });

    it('drops messages to an unreachable member', async () => {
      const [a, b] = await startPair();

      a.transport.send([{ kind: 'timeoutNow', from: 'a', to: 'nobody', term: 1 }]);
      a.transport.sendHost('nobody', { kind: 'readIndex', round: 1 });
      a.transport.sendHost('b', { kind: 'readIndex', round: 2 });
      await b.events.until('host readIndex from a');

      expect(b.events.hostMessages).toEqual([{ kind: 'readIndex', round: 2 }]);
      expect(a.events.lines).toEqual(['up b']);
    });

    it('transfers a snapshot and notifies both sides', async () => {
      const [a, b] = await startPair();
      const meta = { index: 40, term: 2, voters: ['a', 'b'] };
      a.snapshots.files.set(40, [Buffer.from('state '), Buffer.alloc(0), Buffer.from('of forty')]);

      a.transport.send([{ kind: 'snapshot', from: 'a', to: 'b', term: 3, meta }]);
      await a.events.until('snapshot to b arrived');

      expect(b.events.lines).toContain('snapshot 40 of term 3 from a');
      expect(b.snapshots.text(40)).toBe('state of forty');
    });

    it('reports a snapshot to an unreachable member as failed', async () => {
      const [a] = await startPair();
      const meta = { index: 40, term: 2, voters: ['a'] };

      a.transport.send([{ kind: 'snapshot', from: 'a', to: 'nobody', term: 3, meta }]);

      await a.events.until('snapshot to nobody failed');
    });

    it('closes the connection to a member that is no longer a peer', async () => {
      const [a, b] = await startPair();

      a.transport.setPeers([]);
      // Check immediately, because b will redial, and a may then accept it as an unknown peer.
      const isConnected = a.transport.connected('b');
      await b.events.until('down a lost');

      expect(isConnected).toBe(false);
    });

    it('delivers messages that were sent just before close', async () => {
      const [a, b] = await startPair();

      a.transport.send([{ kind: 'timeoutNow', ...link }]);
      await a.transport.close();
      await b.events.until('down a lost');

      expect(b.events.messages).toEqual([{ kind: 'timeoutNow', ...link }]);
    });

    it('disconnects its peers on close, and receives nothing afterward', async () => {
      const [a, b] = await startPair();

      await a.transport.close();
      await b.events.until('down a lost');
      b.transport.sendHost('a', { kind: 'readIndex', round: 1 });
      a.transport.sendHost('b', { kind: 'readIndex', round: 1 });

      expect(b.transport.connected('a')).toBe(false);
      expect(a.transport.connected('b')).toBe(false);
      expect(a.events.hostMessages).toEqual([]);
    });
  });
}
