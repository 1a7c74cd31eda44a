// Runs one complete member, a1 in a cluster of a1, b2 and c3, while the test acts as its peers and
// its disk. Records the member's calls to its transport and its core. Time advances only when the
// test advances it.
import { onTestFinished } from 'vitest';
import type { ManualClock } from '@corral/kit/testing';
import { RaftNode } from '@corral/raft';
import type { Entry, Message, NodeId } from '@corral/raft';
import type { EtcdServer } from '../../src/member/etcd-server.js';
import type { EtcdServerOptions } from '../../src/member/etcd-server-options.js';
import type { HostMessage, PeerAddress, Transport } from '../../src/peer/transport.js';
import { hard, memberEntry } from './entries.js';
import { MemoryStorage } from './memory-storage.js';
import { TestCluster, turns } from './test-cluster.js';

/** A Raft core that records what it is told about peer connections and snapshots. */
class RecordingCore extends RaftNode {
  readonly told: string[] = [];

  override reportReachable(node: NodeId): void {
    this.told.push(`${node} is reachable`);
    super.reportReachable(node);
  }

  override reportUnreachable(node: NodeId): void {
    this.told.push(`${node} is unreachable`);
    super.reportUnreachable(node);
  }

  override reportSnapshot(node: NodeId, arrived: boolean): void {
    this.told.push(`the snapshot for ${node} ${arrived ? 'arrived' : 'is lost'}`);
    super.reportSnapshot(node, arrived);
  }
}

/** The leader, unless the test makes the member itself lead. */
const leader = 'b2';
export const firstMembers: readonly Entry[] = [leader, 'a1', 'c3'].map((id, i) =>
  memberEntry(i + 1, id),
);

type SentMessage = (Message | HostMessage) & { readonly to: NodeId; readonly at: number };

export class LoneMember implements Transport {
  readonly all: TestCluster;
  readonly clock: ManualClock;
  readonly storage: MemoryStorage;
  readonly server: EtcdServer;
  readonly fatal: readonly unknown[];
  readonly sent: SentMessage[] = [];
  /** Every peer list that the member has passed to `setPeers`. */
  readonly peers: (readonly PeerAddress[])[] = [];
  readonly levels: number[] = [];
  removed: readonly NodeId[] = [];
  isClosed = false;
  readonly #connected = new Set<NodeId>();
  #core: RecordingCore | undefined;

  /** Starts with `entries` in the log, of which the first `commit` are applied. */
  constructor(
    options: Partial<EtcdServerOptions> = {},
    entries = firstMembers,
    commit = firstMembers.length,
  ) {
    const identity = { clusterId: 'c1', memberId: 'a1' };
    this.storage = new MemoryStorage(identity, entries, hard(entries.at(-1)?.term ?? 0, commit));
    const makeCore: EtcdServerOptions['makeCore'] = (...args) =>
      (this.#core = new RecordingCore(...args));
    const cluster = new TestCluster([], { makeTransport: () => this, makeCore, ...options });
    this.all = cluster;
    this.clock = cluster.clock;
    const { server, fatal } = cluster.start('a1', this.storage);
    this.server = server;
    this.fatal = fatal;
    onTestFinished(() => server.close());
  }

  /** Returns and clears the reports that the core has received. */
  told(): string[] {
    return this.#core?.told.splice(0) ?? [];
  }

  /** Returns the messages of one kind sent since the last call, and discards the others. */
  take<Kind extends SentMessage['kind']>(
    kind: Kind,
  ): Extract<SentMessage, { readonly kind: Kind }>[] {
    const hasKind = (
      message: SentMessage,
    ): message is Extract<SentMessage, { readonly kind: Kind }> => message.kind === kind;
    return this.sent.splice(0).filter(hasKind);
  }

  async up(id: NodeId, level?: number): Promise<void> {
    this.#connected.add(id);
    this.server.onPeerUp(id, level);
    await turns();
  }

  async down(id: NodeId): Promise<void> {
    this.#connected.delete(id);
    this.server.onPeerDown(id, 'lost');
    await turns();
  }

  /** Connects both peers, and makes b2 the leader. */
  async follows(term = 5): Promise<void> {
    for (const id of [leader, 'c3']) if (!this.#connected.has(id)) await this.up(id);
    await this.hears({ kind: 'heartbeat', term, readRound: 0, commit: 0 });
  }

  /** Makes the member the leader by a leadership transfer from b2. No peer has acknowledged its first entry yet. */
  async leads(term = 5): Promise<void> {
    await this.follows(term);
    await this.hears({ kind: 'timeoutNow', term });
    await this.hears({ kind: 'voteReply', term: term + 1, preVote: false, granted: true });
  }

  async hears(message: Record<string, unknown> & { readonly kind: Message['kind'] }) {
    this.server.onMessage({ from: leader, to: 'a1', ...message } as unknown as Message);
    await turns();
  }

  /** Delivers an append from the leader, with `commit` as its commit index. */
  async gets(entries: readonly Entry[], commit = 0, term = 5): Promise<void> {
    const prevIndex = (entries[0]?.index ?? 1) - 1;
    const prevTerm = prevIndex <= firstMembers.length ? 1 : term;
    const entriesInTerm = entries.map((entry) => ({ ...entry, term }));
    await this.hears({ kind: 'append', term, prevIndex, prevTerm, entries: entriesInTerm, commit });
  }

  // Transport

  send(messages: readonly Message[]): void {
    for (const message of messages) this.sent.push({ ...message, at: this.clock.now() });
  }

  sendHost(to: NodeId, message: HostMessage): void {
    this.sent.push({ ...message, to, at: this.clock.now() });
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.peers.push(peers);
  }

  setRemoved(ids: ReadonlySet<NodeId>): void {
    this.removed = [...ids];
  }

  requireLevel(level: number): void {
    this.levels.push(level);
  }

  connected(node: NodeId): boolean {
    return this.#connected.has(node);
  }

  stats(): [] {
    return [];
  }

  close(): Promise<void> {
    this.isClosed = true;
    return Promise.resolve();
  }
}
