// One member of a cluster. Wires together the Raft core, the loop that drives it and the replicated
// state, and routes requests from clients and peers to them. server.ts supplies the sockets, files
// and flags.
import { RaftNode } from '@corral/raft';
import type { Entry, MembershipChange, Message, NodeId, SoftState } from '@corral/raft';
import { MemberRecorder } from '@corral/raft/trace';
import { alreadyBootstrappedError } from './common/ids.js';
import { Applier } from './state/applier.js';
import type { ApplyListener } from './state/applier.js';
import type { Backend } from './common/backend.js';
import { EtcdReadQueue } from './requests/etcd-read-queue.js';
import {
  EtcdFailover,
  QuickFailover,
  failoverTiming,
  peerSilenceTimeoutMs,
} from './requests/failover.js';
import type { FailoverPolicy } from './requests/failover.js';
import { ChangeForwarder } from './membership/change-forwarder.js';
import { DiskFullHandler } from './raft/disk-full-handler.js';
import { MemberBackend } from './member-backend.js';
import { MemberChanges } from './membership/member-changes.js';
import { transferLeadership } from './raft/leadership-transfer.js';
import { ConnectionUptime } from './membership/connection-uptime.js';
import { Housekeeping } from './housekeeping.js';
import { ReadIndexRouter } from './requests/read-index-router.js';
import { KnownPeers } from './membership/known-peers.js';
import { LeaderTracker, shouldCampaignFirst } from './raft/leader-tracker.js';
import { bootstrapTerm } from './state/members.js';
import { pendingBytesMax, requestTimeoutMs } from './common/limits.js';
import { Proposals } from './requests/proposals.js';
import { Proposer } from './requests/proposer.js';
import { RaftHost } from './raft/raft-host.js';
import type { HostListener } from './raft/raft-host.js';
import { RaftStats } from './raft/raft-stats.js';
import { ReadBarrier } from './requests/read-barrier.js';
import type { ReadQueue } from './requests/read-barrier.js';
import type { RequestId } from '../disk/request-codec.js';
import { Snapshotter } from './raft/snapshotter.js';
import type { EtcdServerOptions } from './etcd-server-options.js';
import { FeatureGate } from './membership/feature-gate.js';
import { supportedFormatLevel } from '../disk/format-level.js';
import type { HostMessage, PeerDownReason, Transport, TransportEvents } from '../peer/transport.js';
import { catchUpEntries } from '../disk/storage.js';
import type { RecoveredState } from '../disk/storage.js';

export class EtcdServer implements HostListener, TransportEvents, ApplyListener {
  /** The API that the HTTP handlers use. */
  readonly backend: Backend;
  readonly clusterId: string;
  readonly memberId: NodeId;
  readonly stats: RaftStats;
  readonly recorder: MemberRecorder;
  readonly transport: Transport;
  onShouldAvoidChange: (() => void) | undefined;
  readonly #options: EtcdServerOptions;
  readonly #core: RaftNode;
  readonly #applier: Applier;
  readonly #host: RaftHost;
  readonly #snapshotter: Snapshotter;
  readonly #proposals: Proposals;
  readonly #proposer: Proposer;
  /**
   * The queues of linearizable reads. The `etcd` failover mode has one for v2 and one for v3.
   * Otherwise both APIs share one queue.
   */
  readonly #readQueues: ReadonlySet<ReadQueue>;
  readonly #failover: FailoverPolicy;
  readonly #memberChanges: MemberChanges;
  readonly #changeForwarder: ChangeForwarder;
  readonly #readIndexRouter: ReadIndexRouter;
  readonly #leadership: LeaderTracker;
  readonly #housekeeping: Housekeeping;
  readonly #diskFullHandler: DiskFullHandler;
  readonly #featureGate: FeatureGate;
  readonly #knownPeers: KnownPeers;
  /** When the current connection to each peer was established. */
  readonly #connectedSince = new Map<NodeId, number>();
  readonly #connectionUptime: ConnectionUptime;
  readonly #exitedPeers = new Set<NodeId>();
  #shouldAvoid = false;
  #isStarted = false;
  #isStopping = false;

  /**
   * Components are created in dependency order, and use callbacks to reach those created later. The
   * callbacks must not capture `options` or `recovered`, which would keep the recovered snapshot
   * and log in memory.
   */
  constructor(options: EtcdServerOptions) {
    const { recovered, clock, logger, storage, session, metrics } = options;
    const { snapshot, hardState, entries } = recovered;
    const self = recovered.identity.memberId;
    const electionTimeoutMs = options.raft.electionTicks * options.tickMs;
    const timeoutMs = requestTimeoutMs(electionTimeoutMs);
    const timing = failoverTiming(options.failover, electionTimeoutMs);
    const schedule = this.#schedule;
    this.#options = { ...options, recovered: withoutSnapshotAndLog(recovered) };
    this.clusterId = recovered.identity.clusterId;
    this.memberId = self;
    this.stats = new RaftStats(clock, { heartbeatMs: options.tickMs, metrics });
    this.#connectionUptime = new ConnectionUptime(
      clock,
      peerSilenceTimeoutMs(options.failover, electionTimeoutMs),
    );

    // Restore the replicated state from the snapshot, and set up peer tracking.
    const applier = new Applier(this, options);
    this.#applier = applier;
    this.#knownPeers = new KnownPeers({
      self,
      members: applier.members,
      seeds: options.seedPeers,
      clock,
      lingerMs: electionTimeoutMs,
      onLingerExpired: () => this.onClusterData(),
    });
    this.#knownPeers.scanEntries(entries);
    const gate = new FeatureGate({
      self,
      level: supportedFormatLevel(options.v3),
      applier,
      term: () => this.#core.term,
      logger,
      onLevel: (level) => this.transport.requireLevel?.(level),
    });
    this.#featureGate = gate;
    if (snapshot !== undefined) applier.restore(snapshot.meta, snapshot.chunks);

    // Create the Raft core and the peer transport.
    const config = { ...options.raft, ...timing.elections, id: self };
    const state = { hardState, entries, snapshot: snapshot?.meta };
    const core = options.makeCore?.(config, state) ?? new RaftNode(config, state);
    this.#core = core;
    this.recorder = new MemberRecorder(core, state, clock);
    const leadership = new LeaderTracker({ self, clock, logger, soft: core.status() });
    this.#leadership = leadership;
    const transport = options.makeTransport(this);
    this.transport = transport;
    gate.scanEntries(entries);

    // Create the handlers of client requests: writes, reads and membership changes.
    const emulatesEtcd = options.failover === 'etcd';
    const limits = { timeoutMs, resendMs: timing.resendMs, emulatesEtcd, pendingBytesMax };
    const proposals = new Proposals({ session, clock, limits, metrics });
    this.#proposals = proposals;
    let round = session;
    const readOptions = {
      clock,
      timeoutMs,
      nextRound: () => (round += 1),
      requestReadIndex: (readRound: number) => this.#readIndexRouter.requestReadIndex(readRound),
      appliedIndex: () => applier.appliedIndex,
      metrics,
    };
    const reads = new ReadBarrier({ ...readOptions, retryMs: timing.readRetryMs });
    const hasDiskProblem = (): boolean =>
      this.diskProblem !== undefined || this.#host.isSavingSlowly;
    const etcdReads = emulatesEtcd
      ? new EtcdReadQueue({ ...readOptions, hasDiskProblem })
      : undefined;
    const v3Reads = etcdReads ?? reads;
    this.#readQueues = new Set([reads, v3Reads]);
    this.#readIndexRouter = new ReadIndexRouter({ core, transport, reads: this.#readQueues });
    const changes = new MemberChanges({
      self,
      core,
      members: applier.members,
      clock,
      logger,
      metrics,
      session,
      strict: options.strictReconfigCheck,
      learnersMax: options.learnersMax,
      timeoutMs,
      gate,
      allocateSequence: () => proposals.allocateSequence(),
      schedule,
      sendToLeader: (leader, request) => this.#changeForwarder.send(leader, request),
      connected: (id) => transport.connected(id),
      uptimeMs: (id) => this.#connectionUptime.uptimeMs(id),
    });
    this.#memberChanges = changes;

    // Set up request forwarding to the leader, and failover for when the leader is lost.
    const connectedSince = this.#connectedSince;
    const failoverDependencies = {
      clock,
      core,
      electionTimeoutMs,
      leadership,
      connectedSince,
      proposals,
      changes,
      reads,
    };
    this.#failover =
      etcdReads === undefined
        ? new QuickFailover(failoverDependencies)
        : new EtcdFailover(failoverDependencies, etcdReads);
    this.#proposer = new Proposer({
      core,
      proposals,
      gate,
      transport,
      relaysProposals: emulatesEtcd,
      accepts: (data) => applier.accepts(data),
      isSaving: () => this.#host.isSaving,
      retryProposal: (sequence, isLocal) => this.#failover.retryProposal(sequence, isLocal),
    });
    this.#changeForwarder = new ChangeForwarder({ transport, changes });

    // Create the background tasks and the loop that drives the core.
    this.#housekeeping = new Housekeeping({
      ...recovered.identity,
      options: this.#options,
      applier,
      proposals,
    });
    this.#snapshotter = new Snapshotter(
      {
        keptEntries: catchUpEntries,
        ...this.#options,
        applier,
        core,
        onFailure: (error: unknown) => this.onFatal(error),
      },
      { index: snapshot?.meta.index ?? 0, bytes: snapshot?.bytes ?? 0 },
    );
    this.#host = new RaftHost({
      ...this.#options,
      self,
      core,
      transport,
      stats: this.stats,
      recorder: this.recorder,
      applier,
      snapshotter: this.#snapshotter,
      saveOverdueMs: timing.saveOverdueMs,
      listener: this,
    });
    this.#diskFullHandler = new DiskFullHandler({
      storage,
      logger,
      host: this.#host,
      transferLeadership: () => this.#transferLeadership(electionTimeoutMs),
    });

    this.backend = new MemberBackend({
      options: this.#options,
      applier,
      core,
      proposals,
      reads,
      v3Reads,
      changes,
      leadership,
      stats: this.stats,
      linkTo: (id) => {
        if (this.#exitedPeers.has(id)) return 'ended';
        return transport.isSilent?.(id) === true ? 'silent' : (connectedSince.get(id) ?? 'silent');
      },
      isPublished: () => this.#housekeeping.isPublished,
      isDiskFull: () => this.#diskFullHandler.isFull,
      isRestoring: () => this.#host.isRestoring,
      schedule,
    });
    storage.onFailure((error) => this.onFatal(error));
  }

  /**
   * Whether the member is ready, by etcd's definition: it knows the leader, has applied an entry of
   * the current term, and has published its name and client URLs.
   */
  get isAnnounced(): boolean {
    const { leader, term } = this.#core;
    const { isPublished } = this.#housekeeping;
    return leader !== undefined && isPublished && this.#applier.appliedTerm === term;
  }

  /** Whether there is no leader and too few members are connected to elect one. */
  get isAlone(): boolean {
    const { leader, voters } = this.#core;
    const reachable = [...voters].filter(
      (id) => id === this.memberId || this.transport.connected(id),
    );
    // Do not count a member that knows no voters yet as alone, because it is still joining a cluster.
    return leader === undefined && voters.size > 0 && reachable.length <= voters.size / 2;
  }

  /** Describes what a member that is not ready is waiting for. */
  describeUnreadiness(): string {
    const { leader, term } = this.#core;
    const { appliedIndex, appliedTerm } = this.#applier;
    if (this.diskProblem !== undefined) return `the disk is ${this.diskProblem}`;
    if (this.isAlone) return 'there is no leader, and too few members are connected to elect one';
    if (leader === undefined) return 'no leader is known';
    if (appliedTerm !== term)
      return `it has applied the log up to entry ${appliedIndex}, but no entry of the leader's term ${term}`;
    if (!this.#housekeeping.isPublished) return 'its name and client URLs are not published yet';
    return 'it has not caught up with a commit index that a majority has confirmed';
  }

  /** Why this member cannot save writes, if it cannot. */
  get diskProblem(): 'full' | 'stalled' | undefined {
    if (this.#diskFullHandler.isFull) return 'full';
    return this.#host.isDiskStalled ? 'stalled' : undefined;
  }

  /** Whether proxies should prefer other members. Each change calls `onShouldAvoidChange`. */
  get shouldAvoid(): boolean {
    return this.#shouldAvoid;
  }

  /** Whether an overdue save blocks the Raft loop, and with it the election timer. */
  get isBlocked(): boolean {
    return this.#host.isBlocked;
  }

  get isCatchingUp(): boolean {
    return this.#host.isCatchingUp;
  }

  /** Applies the recovered log and starts ticking. */
  start(): void {
    this.#isStarted = true;
    this.#host.start();
    this.onClusterData();
    this.#campaignEarly();
  }

  /**
   * Transfers leadership if this member is the leader, so that the cluster need not wait for an
   * election timeout. Resolves when another member is the leader, or after `timeoutMs`.
   */
  async handOver(timeoutMs: number): Promise<void> {
    this.#isStopping = true;
    // The `etcd` failover mode imitates etcd, which picks the longest-connected peer, checks for a
    // new leader once per tick, and keeps serving clients in the meantime.
    const { failover, tickMs } = this.#options;
    const transferOptions =
      failover === 'etcd' ? { connectedSince: this.#connectedSince, pollIntervalMs: tickMs } : {};
    await this.#transferLeadership(timeoutMs, transferOptions);
  }

  /** Stops everything except the storage. Pending requests fail. */
  async close(): Promise<void> {
    this.#isStopping = true;
    this.#knownPeers.close();
    this.#failAll();
    this.#host.close();
    await this.transport.close();
    await this.#snapshotter.close();
  }

  // HostListener

  onTick(): void {
    this.#proposer.resume();
    this.#proposals.expire((proposal) => this.#failover.classifyProposalTimeout(proposal));
    // Fail the reads that wait for entries to be applied if the disk is both full and stalled, so that clients
    // can try another member. This member then applies nothing more. A disk that is only full may still accept
    // writes into preallocated space.
    const isOutOfSpace = this.#diskFullHandler.isFull && this.#host.isDiskStalled;
    for (const reads of this.#readQueues) {
      if (isOutOfSpace) reads.failConfirmed('E_DISK_FULL');
      reads.expire((startedAt) => this.#failover.classifyReadTimeout(startedAt));
    }
    this.#memberChanges.expire();
    this.#housekeeping.tick(this.#core);
    this.#diskFullHandler.tick();
    this.#updateShouldAvoid();
    this.#campaignEarly();
  }

  /** Submits the batched requests to the core or the leader. Called before each iteration of the host loop. */
  beforeTurn(): void {
    const hasNewLeader =
      this.#core.leader !== undefined && !this.#leadership.isRecorded(this.#core);
    // In the `quick` failover mode, `onSoftState` is about to resend all pending requests to the
    // new leader. Do not flush now, or they would be sent twice.
    if (hasNewLeader && this.#options.failover === 'quick') return;
    // A leader batches proposals, unless an overdue disk write blocks its loop. It then appends them at once,
    // as etcd does, and they are lost if it is replaced. A follower forwards proposals to the leader, but not
    // while a slow disk write is in progress.
    if (this.#core.role === 'leader') this.#proposer.flush(!this.#host.isBlocked);
    else if (!this.#host.isSavingSlowly) this.#proposer.flush();
    for (const reads of this.#readQueues) reads.flush();
    // Hold back membership changes until the committed ones are applied. Otherwise a leader would
    // validate them against an outdated member list, and could add a removed member back as a
    // voter.
    if (!this.#host.hasStaleMembership) this.#memberChanges.flush();
  }

  onNewEntries(entries: readonly Entry[]): void {
    this.#featureGate.scanEntries(entries);
    if (this.#knownPeers.scanEntries(entries)) this.onClusterData();
  }

  onSoftState(soft: SoftState): void {
    const change = this.#leadership.record(soft);
    if (change === undefined) return;
    if (change.lost) this.#failover.onLeaderLost();
    if (!change.elected) return;
    this.#proposer.resume();
    this.#housekeeping.maybePublish(soft.leader);
    this.#failover.onLeaderElected();
    if (soft.leader === this.memberId) {
      this.stats.reset();
      this.#housekeeping.onBecameLeader();
    }
    this.#host.schedule();
  }

  onRead(id: number, index: number): void {
    this.#readIndexRouter.onCoreResult(id, index);
  }

  onReadFailed(id: number): void {
    this.#readIndexRouter.onCoreResult(id, undefined);
  }

  onApplied(): void {
    // Publish the name and client URLs now rather than at the next tick, because clients are
    // waiting for this member to become ready.
    if (!this.#housekeeping.isPublished) this.#housekeeping.maybePublish(this.#core.leader);
    for (const reads of this.#readQueues) reads.onApplied();
  }

  onRestored(): void {
    this.#proposals.onRestored();
    this.#memberChanges.onRestored();
    this.#featureGate.scanEntries([]);
  }

  onFatal(error: unknown): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#host.close();
    this.#failAll();
    this.#options.onFatal(error);
  }

  // ApplyListener

  onRequest(id: RequestId, result: unknown): void {
    if (this.#proposals.ownsSession(id.session)) this.#proposals.settle(id.sequence, result);
  }

  onMembership(change: MembershipChange): void {
    this.#options.logger.info('membership changed', { change: change.kind, member: change.node });
    const removed = change.kind === 'remove' ? change.node : undefined;
    if (removed !== undefined && removed !== this.memberId)
      this.#knownPeers.onMemberRemoved(removed);
    this.onClusterData();
    this.#memberChanges.onApplied(change);
    if (removed !== this.memberId) return;
    this.#proposals.onRemoved();
    this.onRemoved();
  }

  /** Updates the transport's list of peers after a change to the members or their addresses. */
  onClusterData(): void {
    // The constructor triggers this callback when it restores the snapshot, before the transport
    // exists.
    if (!this.#isStarted) return;
    this.transport.setPeers(this.#knownPeers.list());
    this.transport.setRemoved(this.#applier.members.removed);
  }

  // TransportEvents

  onMessage(message: Message): void {
    this.stats.onReceive(message);
    this.#host.step(message);
  }

  /**
   * Handles a peer message that is not part of Raft: a forwarded client request, or the leader's
   * response to one.
   */
  onHostMessage(from: NodeId, message: HostMessage): void {
    switch (message.kind) {
      case 'propose':
      case 'handOn':
        this.#proposer.receive(from, message.commands, message.kind === 'handOn');
        break;
      case 'proposalRefused':
        this.#proposer.onRejected(message.requestIds, message.reason);
        break;
      case 'proposeChange':
        this.#changeForwarder.onRequest(from, message);
        break;
      case 'changeAnswer':
        this.#changeForwarder.onResponse(message);
        break;
      case 'readIndex':
        this.#readIndexRouter.onPeerRequest(from, message.round);
        break;
      case 'readIndexAnswer':
        this.#readIndexRouter.onLeaderResponse(message.round, message.index);
        break;
      default:
        message satisfies never;
    }
    this.#schedule();
  }

  /** Called when a chunk of a large message arrives from a peer. */
  onPart(from: NodeId): void {
    this.#host.onChunkReceived(from);
  }

  onSnapshot(_from: NodeId, message: Message & { readonly kind: 'snapshot' }): void {
    this.#host.step(message);
  }

  onSnapshotSent(to: NodeId, arrived: boolean): void {
    this.#core.reportSnapshot(to, arrived);
  }

  /**
   * Called when a peer reports that this member has run before. If the log has no entry from a
   * leader, this member has lost its data, and stops so that it cannot vote. The check uses the
   * term of the last entry, because a vote alone raises the current term.
   */
  onStartedBefore(): void {
    if (this.#core.lastTerm <= bootstrapTerm) this.onFatal(alreadyBootstrappedError(this.memberId));
  }

  onPeerUp(node: NodeId, level?: number): void {
    this.#options.logger.info('peer is connected', { peer: node });
    this.#connectedSince.set(node, this.#options.clock.now());
    this.#connectionUptime.onPeerUp(node);
    this.#exitedPeers.delete(node);
    if (level !== undefined) this.#featureGate.onPeerUp(node, level);
    this.#core.reportReachable(node);
    this.#campaignEarly();
    this.#host.schedule();
  }

  onPeerDown(node: NodeId, reason: PeerDownReason): void {
    this.#options.logger.info('peer is gone', { peer: node, reason });
    this.#connectedSince.delete(node);
    this.#connectionUptime.onPeerDown(node, reason);
    this.#featureGate.onPeerDown(node);
    this.stats.onUnreachable(node);
    this.#core.reportUnreachable(node);
    if (node === this.#core.leader) this.#failover.onLeaderUnreachable();
    // A refused connection means that the peer's process has exited. If that peer was the leader,
    // the core may start an election early. Only the timing changes, not Raft's rules for logs,
    // terms and votes.
    if (reason === 'refused') {
      this.#exitedPeers.add(node);
      this.#core.leaderLost(node);
    }
    this.#host.schedule();
  }

  onRemoved(): void {
    // The cluster no longer responds to a removed member, so fail its pending requests now.
    this.#failAll();
    this.#options.onRemoved();
  }

  // Internals

  readonly #schedule = (): void => {
    // A stopped member fails new requests immediately, because they would otherwise wait forever.
    if (this.#host.isClosed) this.#failAll();
    else this.#host.schedule();
  };

  /**
   * etcd exits on a full disk, so its proxies move on to other members. They keep using a member with
   * a stalled disk, and therefore only the `quick` failover mode hides that fault.
   */
  #updateShouldAvoid(): void {
    const isQuick = this.#options.failover === 'quick';
    const shouldAvoid = this.#diskFullHandler.isFull || (isQuick && this.#host.keepsStalling);
    if (shouldAvoid === this.#shouldAvoid) return;
    this.#shouldAvoid = shouldAvoid;
    this.onShouldAvoidChange?.();
  }

  #failAll(): void {
    const queues = [this.#proposals, ...this.#readQueues, this.#memberChanges];
    for (const queue of queues) queue.failAll('E_RAFT_STOPPED');
  }

  #transferLeadership(
    timeoutMs: number,
    transferOptions: Pick<
      Parameters<typeof transferLeadership>[0],
      'connectedSince' | 'pollIntervalMs'
    > = {},
  ): Promise<void> {
    const { clock } = this.#options;
    const schedule = (): void => this.#host.schedule();
    // Append the batched proposals first, because the core accepts none during a leadership transfer.
    this.#proposer.flush(false);
    const { transport } = this;
    return transferLeadership({
      core: this.#core,
      transport,
      clock,
      schedule,
      timeoutMs,
      ...transferOptions,
    });
  }

  #campaignEarly(): void {
    const { leader, role } = this.#core;
    const hasSeenLeader = this.#leadership.hasSeenLeader || leader !== undefined;
    if (hasSeenLeader || this.#isStopping || role !== 'follower') return;
    const connected = (id: NodeId): boolean => this.transport.connected(id);
    if (!shouldCampaignFirst(this.memberId, this.#core.voters, connected)) return;
    this.#core.campaign();
  }
}

/**
 * Returns the recovered state without its snapshot, and with only its last log entry. The state
 * machine and the Raft log already hold that data. A second copy would double the memory use of a
 * large store.
 */
function withoutSnapshotAndLog({ entries, ...rest }: RecoveredState): RecoveredState {
  return { ...rest, snapshot: undefined, entries: entries.slice(-1) };
}
