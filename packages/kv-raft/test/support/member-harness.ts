// Runs one real member, a1, while the test plays its peers b2 and c3 and controls its disk and
// clock. Records the member's calls to its transport and its Raft core.
import { onTestFinished } from 'vitest';
import type { ManualClock } from '@corral/kit/testing';
import { RaftNode } from '@corral/raft';
import type { Entry, Message, NodeId } from '@corral/raft';
import type { EtcdServer } from '../../src/member/etcd-server.js';
import type { EtcdServerOptions } from '../../src/member/etcd-server-options.js';
import type { HostMessage, PeerAddress, Transport } from '../../src/peer/transport.js';
import { makeHardState, memberEntry } from './disk/entries.js';
import { MemoryStorage } from './disk/memory-storage.js';
import { TestCluster, runEventLoop } from './test-cluster.js';

/** A Raft core that records what it is told about peer connections and snapshots. */
class RecordingCore extends RaftNode {
  readonly reports: string[] = [];

  override reportReachable(node: NodeId): void {
    this.reports.push(`${node} is reachable`);
    super.reportReachable(node);
  }

  override reportUnreachable(node: NodeId): void {
    this.reports.push(`${node} is unreachable`);
    super.reportUnreachable(node);
  }

  override reportSnapshot(node: NodeId, arrived: boolean): void {
    this.reports.push(`the snapshot for ${node} ${arrived ? 'arrived' : 'is lost'}`);
    super.reportSnapshot(node, arrived);
  }
}

/** The peer that acts as the leader, unless the test calls `becomeLeader`. */
const leaderId = 'b2';
export const bootstrapEntries: readonly Entry[] = [leaderId, 'a1', 'c3'].map((id, i) =>
  memberEntry(i + 1, id),
);

type SentMessage = (Message | HostMessage) & { readonly to: NodeId; readonly time: number };

export class MemberHarness implements Transport {
  readonly cluster: TestCluster;
  readonly clock: ManualClock;
  readonly storage: MemoryStorage;
  readonly server: EtcdServer;
  readonly fatalErrors: readonly unknown[];
  readonly sent: SentMessage[] = [];
  readonly peerLists: (readonly PeerAddress[])[] = [];
  readonly requiredLevels: number[] = [];
  removedIds: readonly NodeId[] = [];
  isClosed = false;
  readonly #connected = new Set<NodeId>();
  #core: RecordingCore | undefined;

  /** Starts the member with `entries` in its log, committed up to the index `commit`. */
  constructor(
    options: Partial<EtcdServerOptions> = {},
    entries = bootstrapEntries,
    commit = bootstrapEntries.length,
  ) {
    const identity = { clusterId: 'c1', memberId: 'a1' };
    this.storage = new MemoryStorage(
      identity,
      entries,
      makeHardState(entries.at(-1)?.term ?? 0, commit),
    );
    const makeCore: EtcdServerOptions['makeCore'] = (...args) =>
      (this.#core = new RecordingCore(...args));
    const cluster = new TestCluster([], { makeTransport: () => this, makeCore, ...options });
    this.cluster = cluster;
    this.clock = cluster.clock;
    const { server, fatalErrors } = cluster.start('a1', this.storage);
    this.server = server;
    this.fatalErrors = fatalErrors;
    onTestFinished(() => server.close());
  }

  takeCoreReports(): string[] {
    return this.#core?.reports.splice(0) ?? [];
  }

  /** Returns the messages of one kind sent since the last call, and discards the others. */
  takeSent<Kind extends SentMessage['kind']>(
    kind: Kind,
  ): Extract<SentMessage, { readonly kind: Kind }>[] {
    const hasKind = (
      message: SentMessage,
    ): message is Extract<SentMessage, { readonly kind: Kind }> => message.kind === kind;
    return this.sent.splice(0).filter(hasKind);
  }

  async connectPeer(id: NodeId, level?: number): Promise<void> {
    this.#connected.add(id);
    this.server.onPeerUp(id, level);
    await runEventLoop();
  }

  async disconnectPeer(id: NodeId): Promise<void> {
    this.#connected.delete(id);
    this.server.onPeerDown(id, 'lost');
    await runEventLoop();
  }

  /** Connects both peers, and makes b2 the leader. */
  async becomeFollower(term = 5): Promise<void> {
    for (const id of [leaderId, 'c3']) if (!this.#connected.has(id)) await this.connectPeer(id);
    await this.receive({ kind: 'heartbeat', term, readRound: 0, commit: 0 });
  }

  /** Makes the member the leader by a leadership transfer from b2. No peer has acknowledged its first entry yet. */
  async becomeLeader(term = 5): Promise<void> {
    await this.becomeFollower(term);
    await this.receive({ kind: 'timeoutNow', term });
    await this.receive({ kind: 'voteReply', term: term + 1, preVote: false, granted: true });
  }

  async receive(message: Record<string, unknown> & { readonly kind: Message['kind'] }) {
    this.server.onMessage({ from: leaderId, to: 'a1', ...message } as unknown as Message);
    await runEventLoop();
  }

  /** Delivers an append from the leader, with `commit` as its commit index. */
  async receiveEntries(entries: readonly Entry[], commit = 0, term = 5): Promise<void> {
    const prevIndex = (entries[0]?.index ?? 1) - 1;
    const prevTerm = prevIndex <= bootstrapEntries.length ? 1 : term;
    const entriesInTerm = entries.map((entry) => ({ ...entry, term }));
    await this.receive({
      kind: 'append',
      term,
      prevIndex,
      prevTerm,
      entries: entriesInTerm,
      commit,
    });
  }

  // Transport

  send(messages: readonly Message[]): void {
    for (const message of messages) this.sent.push({ ...message, time: this.clock.now() });
  }

  sendHost(to: NodeId, message: HostMessage): void {
    this.sent.push({ ...message, to, time: this.clock.now() });
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.peerLists.push(peers);
  }

  setRemoved(ids: ReadonlySet<NodeId>): void {
    this.removedIds = [...ids];
  }

  requireLevel(level: number): void {
    this.requiredLevels.push(level);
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
