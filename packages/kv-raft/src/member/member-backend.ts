// Implements `Backend` for the HTTP handlers (proposals, reads, membership and statistics) on top
// of the components that etcd-server.ts creates.
import type { RaftNode } from '@corral/raft';
import type { Command, CommandResult, Store } from '@corral/store';
import type { Applier } from './applier.js';
import type { AuthState } from '../auth/auth-state.js';
import type {
  Backend,
  FollowerStats,
  Member,
  MemberOutcome,
  ProposalOutcome,
  RaftView,
  SelfStats,
  WriteOutcome,
} from './backend.js';
import { runtimeMemberId } from './ids.js';
import type { EtcdServerOptions } from './etcd-server-options.js';
import { handOverTo } from './hand-over.js';
import type { Leadership } from './leadership.js';
import type { MemberChanges } from './member-changes.js';
import type { Proposals } from './proposals.js';
import type { RaftStats } from './raft-stats.js';
import type { ReadOutcome, Reads } from './read-barrier.js';
import type { Request, V3Command } from '../disk/request-codec.js';
import { countersView, raftStatusView, selfStatsView } from './server-views.js';
import { serverVersion } from '../config/version.js';

export type BackendParts = {
  readonly options: EtcdServerOptions;
  readonly applier: Applier;
  readonly core: RaftNode;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly v3Reads: Reads;
  readonly changes: MemberChanges;
  readonly leadership: Leadership;
  readonly stats: RaftStats;
  readonly linkTo: Backend['linkTo'];
  readonly isPublished: () => boolean;
  readonly diskFull: () => boolean;
  readonly isRestoring: () => boolean;
  readonly schedule: () => void;
};

export class MemberBackend implements Backend {
  readonly clusterId: string;
  readonly memberId: string;
  readonly #parts: BackendParts;
  readonly #startTime: number;
  readonly #startedAt: number;

  constructor(parts: BackendParts) {
    this.#parts = parts;
    const { identity } = parts.options.recovered;
    this.clusterId = identity.clusterId;
    this.memberId = identity.memberId;
    this.#startTime = parts.options.clock.wallTime();
    this.#startedAt = parts.options.clock.now();
  }

  get store(): Store {
    return this.#parts.applier.store;
  }

  get auth(): AuthState {
    return this.#parts.applier.auth;
  }

  get failover(): Backend['failover'] {
    return this.#parts.options.failover;
  }

  get versions(): Backend['versions'] {
    const { version: server = serverVersion } = this.#parts.options;
    return { server, cluster: this.#parts.applier.members.clusterVersion };
  }

  get raft(): RaftView {
    const { role } = this.#parts.core;
    const { leaderlessSince } = this.#parts.leadership;
    return {
      term: this.#parts.core.term,
      appliedIndex: this.#parts.applier.appliedIndex,
      commitIndex: this.#parts.core.commit,
      leaderId: this.#parts.core.leader,
      leaderlessMs:
        leaderlessSince === undefined ? 0 : this.#parts.options.clock.now() - leaderlessSince,
      role: role === 'preCandidate' ? 'follower' : role,
    };
  }

  get isLearner(): boolean {
    return this.#parts.applier.learners.has(this.memberId);
  }

  get caughtUp(): boolean {
    const { applier, options } = this.#parts;
    const { recovered, clock, raft, tickMs } = options;
    const { hardState, entries } = recovered;
    if (applier.appliedIndex < hardState.commit) return false;
    // The commit index on disk may lag, and clients may have seen the last entries acknowledged. A
    // sole member has committed them. In a larger cluster, a leader will soon report the commit
    // index.
    if (applier.appliedIndex >= (entries.at(-1)?.index ?? 0)) return true;
    const waitedMs = clock.now() - this.#startedAt;
    const hasOthers = [...applier.voters].some((id) => id !== this.memberId);
    return hasOthers && waitedMs >= raft.electionTicks * tickMs;
  }

  get isPublished(): boolean {
    return this.#parts.isPublished();
  }

  async write(command: Command): Promise<WriteOutcome> {
    const outcome = await this.#queue(command);
    if (!outcome.ok) return outcome;
    // The v2 state machine returns a `CommandResult`.
    const result = outcome.answer as CommandResult | undefined;
    return result ?? { ok: false, failure: 'E_RAFT_CANCELLED' };
  }

  writeV3({ type, bytes }: V3Command): Promise<ProposalOutcome> {
    return this.#queue({ kind: 'v3', type, bytes });
  }

  readBarrier(): Promise<ReadOutcome> {
    return this.#catchUp(this.#parts.reads);
  }

  readBarrierV3(): Promise<ReadOutcome> {
    return this.#catchUp(this.#parts.v3Reads);
  }

  async #catchUp(reads: Reads): Promise<ReadOutcome> {
    const log = this.#parts.options.quorumRead === 'log';
    const asked = log ? this.#parts.proposals.add({ kind: 'barrier' }) : reads.wait();
    this.#parts.schedule();
    const outcome = await asked;
    return outcome.ok ? { ok: true } : outcome;
  }

  members(): readonly Member[] {
    return this.#parts.applier.members.list();
  }

  leader(): Member | undefined {
    const { leader } = this.#parts.core;
    return leader === undefined ? undefined : this.#parts.applier.members.get(leader);
  }

  addMember(peerUrls: readonly string[]): Promise<MemberOutcome> {
    return this.#add('add', peerUrls);
  }

  addLearner(peerUrls: readonly string[]): Promise<MemberOutcome> {
    return this.#add('addLearner', peerUrls);
  }

  promoteMember(id: string): Promise<MemberOutcome> {
    return this.#parts.changes.ask({ kind: 'promote', id, peerUrls: [] });
  }

  removeMember(id: string): Promise<MemberOutcome> {
    return this.#parts.changes.ask({ kind: 'remove', id, peerUrls: [] });
  }

  updateMember(id: string, peerUrls: readonly string[]): Promise<MemberOutcome> {
    return this.#parts.changes.ask({ kind: 'update', id, peerUrls: [...peerUrls].sort() });
  }

  isRemoved(id: string): boolean {
    return this.#parts.applier.members.removed.has(id);
  }

  linkTo(id: string): ReturnType<Backend['linkTo']> {
    return this.#parts.linkTo(id);
  }

  moveLeader(id: string): Promise<boolean> {
    const { core, options, schedule } = this.#parts;
    const withinMs = options.raft.electionTicks * options.tickMs;
    return handOverTo(id, { core, clock: options.clock, schedule, withinMs });
  }

  selfStats(): SelfStats {
    const who = {
      name: this.#parts.options.name,
      id: this.memberId,
      startTime: this.#startTime,
      leaderSince: this.#parts.leadership.leaderSinceWallTime,
    };
    return selfStatsView(who, this.#parts.stats);
  }

  followerStats(): readonly FollowerStats[] {
    const others = this.members().filter((member) => member.id !== this.memberId);
    return this.#parts.stats.followers(others.map((member) => member.id));
  }

  counters(): ReadonlyMap<string, number> {
    return countersView({
      status: this.#parts.core.status(),
      leaderChanges: this.#parts.leadership.changes,
      pendingProposals: this.#parts.proposals.size,
      isRestoring: this.#parts.isRestoring(),
      disk: this.#parts.options.storage.stats,
    });
  }

  raftStatus(): Readonly<Record<string, unknown>> {
    return raftStatusView(this.#parts.core.status());
  }

  setLogLevel(level: 'debug' | 'info' | 'warn' | 'error'): void {
    this.#parts.options.setLogLevel(level);
  }

  #add(kind: 'add' | 'addLearner', peerUrls: readonly string[]): Promise<MemberOutcome> {
    const id = runtimeMemberId(peerUrls, this.#parts.options.clock.wallTime());
    return this.#parts.changes.ask({ kind, id, peerUrls: [...peerUrls].sort() });
  }

  #queue(request: Request): Promise<ProposalOutcome> {
    if (this.#parts.diskFull()) return Promise.resolve({ ok: false, failure: 'E_DISK_FULL' });
    const asked = this.#parts.proposals.add(request);
    this.#parts.schedule();
    return asked;
  }
}
