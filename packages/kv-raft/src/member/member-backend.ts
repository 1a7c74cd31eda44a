// Implements `Backend` for the HTTP handlers (proposals, reads, membership and statistics) on top
// of the components that etcd-server.ts creates.
import type { RaftNode } from '@corral/raft';
import type { Command, CommandResult, Store } from '@corral/v2-store';
import type { Applier } from './state/applier.js';
import type { AuthState } from '../auth/auth-state.js';
import type {
  Backend,
  FollowerStats,
  Member,
  MemberOutcome,
  ProposalOutcome,
  RaftSummary,
  SelfStats,
  WriteOutcome,
} from './common/backend.js';
import { runtimeMemberId } from './common/ids.js';
import type { EtcdServerOptions } from './etcd-server-options.js';
import { transferLeadershipTo } from './raft/leadership-transfer.js';
import type { LeaderTracker } from './raft/leader-tracker.js';
import type { MemberChanges } from './membership/member-changes.js';
import type { Proposals } from './requests/proposals.js';
import type { RaftStats } from './raft/raft-stats.js';
import type { ReadOutcome, ReadQueue } from './requests/read-barrier.js';
import type { Request, V3Command } from '../disk/request-codec.js';
import { collectCounters, formatRaftStatus, buildSelfStats } from './server-views.js';
import { serverVersion } from '../config/version.js';

export type BackendComponents = {
  readonly options: EtcdServerOptions;
  readonly applier: Applier;
  readonly core: RaftNode;
  readonly proposals: Proposals;
  readonly reads: ReadQueue;
  readonly v3Reads: ReadQueue;
  readonly changes: MemberChanges;
  readonly leadership: LeaderTracker;
  readonly stats: RaftStats;
  readonly linkTo: Backend['linkTo'];
  readonly isPublished: () => boolean;
  readonly isDiskFull: () => boolean;
  readonly isRestoring: () => boolean;
  readonly schedule: () => void;
};

export class MemberBackend implements Backend {
  readonly clusterId: string;
  readonly memberId: string;
  readonly #components: BackendComponents;
  readonly #startTime: number;
  readonly #startedAt: number;

  constructor(components: BackendComponents) {
    this.#components = components;
    const { identity } = components.options.recovered;
    this.clusterId = identity.clusterId;
    this.memberId = identity.memberId;
    this.#startTime = components.options.clock.wallTime();
    this.#startedAt = components.options.clock.now();
  }

  get store(): Store {
    return this.#components.applier.store;
  }

  get auth(): AuthState {
    return this.#components.applier.auth;
  }

  get failover(): Backend['failover'] {
    return this.#components.options.failover;
  }

  get versions(): Backend['versions'] {
    const { version: server = serverVersion } = this.#components.options;
    return { server, cluster: this.#components.applier.members.clusterVersion };
  }

  get committedTerm(): Backend['committedTerm'] {
    return this.#components.core.committedTerm;
  }

  get raft(): RaftSummary {
    const { role } = this.#components.core;
    const { leaderlessSince } = this.#components.leadership;
    return {
      term: this.#components.core.term,
      appliedIndex: this.#components.applier.appliedIndex,
      commitIndex: this.#components.core.commit,
      lastIndex: this.#components.core.lastIndex,
      leaderId: this.#components.core.leader,
      leaderlessMs:
        leaderlessSince === undefined ? 0 : this.#components.options.clock.now() - leaderlessSince,
      role: role === 'preCandidate' ? 'follower' : role,
    };
  }

  get isLearner(): boolean {
    return this.#components.applier.learners.has(this.memberId);
  }

  get caughtUp(): boolean {
    const { applier, options } = this.#components;
    const { recovered, clock, raft, tickMs } = options;
    const { hardState, entries } = recovered;
    if (applier.appliedIndex < hardState.commit) return false;
    // The commit index on disk may be outdated, so later entries may already have been acknowledged
    // to clients. Wait until those are applied too. In a single-member cluster, this member commits
    // them itself. In a larger one it needs a leader, and waits for at most one election timeout.
    if (applier.appliedIndex >= (entries.at(-1)?.index ?? 0)) return true;
    const waitedMs = clock.now() - this.#startedAt;
    const hasOthers = [...applier.voters].some((id) => id !== this.memberId);
    return hasOthers && waitedMs >= raft.electionTicks * tickMs;
  }

  get isPublished(): boolean {
    return this.#components.isPublished();
  }

  async write(command: Command): Promise<WriteOutcome> {
    const outcome = await this.#propose(command);
    if (!outcome.ok) return outcome;
    // The v2 state machine returns a `CommandResult`.
    const result = outcome.answer as CommandResult | undefined;
    return result ?? { ok: false, failure: 'E_RAFT_CANCELLED' };
  }

  writeV3({ type, bytes }: V3Command): Promise<ProposalOutcome> {
    return this.#propose({ kind: 'v3', type, bytes });
  }

  readBarrier(): Promise<ReadOutcome> {
    return this.#waitForReadBarrier(this.#components.reads);
  }

  readBarrierV3(): Promise<ReadOutcome> {
    return this.#waitForReadBarrier(this.#components.v3Reads);
  }

  async #waitForReadBarrier(reads: ReadQueue): Promise<ReadOutcome> {
    const readsViaLog = this.#components.options.quorumRead === 'log';
    const pending = readsViaLog
      ? this.#components.proposals.add({ kind: 'barrier' })
      : reads.wait();
    this.#components.schedule();
    const outcome = await pending;
    return outcome.ok ? { ok: true } : outcome;
  }

  members(): readonly Member[] {
    return this.#components.applier.members.list();
  }

  leader(): Member | undefined {
    const { leader } = this.#components.core;
    return leader === undefined ? undefined : this.#components.applier.members.get(leader);
  }

  addMember(peerUrls: readonly string[]): Promise<MemberOutcome> {
    return this.#addMember('add', peerUrls);
  }

  addLearner(peerUrls: readonly string[]): Promise<MemberOutcome> {
    return this.#addMember('addLearner', peerUrls);
  }

  promoteMember(id: string): Promise<MemberOutcome> {
    return this.#components.changes.submit({ kind: 'promote', id, peerUrls: [] });
  }

  removeMember(id: string): Promise<MemberOutcome> {
    return this.#components.changes.submit({ kind: 'remove', id, peerUrls: [] });
  }

  updateMember(id: string, peerUrls: readonly string[]): Promise<MemberOutcome> {
    return this.#components.changes.submit({ kind: 'update', id, peerUrls: [...peerUrls].sort() });
  }

  isRemoved(id: string): boolean {
    return this.#components.applier.members.removed.has(id);
  }

  linkTo(id: string): ReturnType<Backend['linkTo']> {
    return this.#components.linkTo(id);
  }

  moveLeader(id: string): Promise<boolean> {
    const { core, options, schedule } = this.#components;
    const timeoutMs = options.raft.electionTicks * options.tickMs;
    return transferLeadershipTo(id, { core, clock: options.clock, schedule, timeoutMs });
  }

  selfStats(): SelfStats {
    const identity = {
      name: this.#components.options.name,
      id: this.memberId,
      startTime: this.#startTime,
      leaderSince: this.#components.leadership.leaderSinceWallTime,
    };
    return buildSelfStats(identity, this.#components.stats);
  }

  followerStats(): readonly FollowerStats[] {
    const others = this.members().filter((member) => member.id !== this.memberId);
    return this.#components.stats.followers(others.map((member) => member.id));
  }

  counters(): ReadonlyMap<string, number> {
    return collectCounters({
      status: this.#components.core.status(),
      leaderChanges: this.#components.leadership.changeCount,
      pendingProposals: this.#components.proposals.size,
      isRestoring: this.#components.isRestoring(),
      disk: this.#components.options.storage.stats,
    });
  }

  raftStatus(): Readonly<Record<string, unknown>> {
    return formatRaftStatus(this.#components.core.status());
  }

  setLogLevel(level: 'debug' | 'info' | 'warn' | 'error'): void {
    this.#components.options.setLogLevel(level);
  }

  #addMember(kind: 'add' | 'addLearner', peerUrls: readonly string[]): Promise<MemberOutcome> {
    const id = runtimeMemberId(peerUrls, this.#components.options.clock.wallTime());
    return this.#components.changes.submit({ kind, id, peerUrls: [...peerUrls].sort() });
  }

  #propose(request: Request): Promise<ProposalOutcome> {
    if (this.#components.isDiskFull())
      return Promise.resolve({ ok: false, failure: 'E_DISK_FULL' });
    const pending = this.#components.proposals.add(request);
    this.#components.schedule();
    return pending;
  }
}
