// Submits commands to the Raft log: appends them if this member is the leader, and otherwise
// forwards them to the leader. Commands are batched while the leader's log is being written,
// because one message and one write per batch are much cheaper than one per command.
import type { NodeId, RaftNode } from '@corral/raft';
import { RequestCodecError, isV3Command, readRequestId } from '../../disk/request-codec.js';
import type { Proposals } from './proposals.js';
import { FeatureGate } from '../membership/feature-gate.js';
import { pendingBytesMax } from '../common/limits.js';
import type { Transport } from '../../peer/transport.js';

type ProposerOptions = {
  readonly core: Pick<RaftNode, 'role' | 'leader' | 'commit' | 'isLeaving' | 'propose'>;
  readonly proposals: Proposals;
  readonly gate: Pick<FeatureGate, 'checkClusterSupport' | 'supports' | 'formatRejection'>;
  readonly transport: Pick<Transport, 'connected' | 'sendHost'>;
  /** Whether every member can apply the command. */
  readonly accepts: (data: Uint8Array) => boolean;
  /** Whether a disk write is in flight. The host loop runs again when it completes. */
  readonly isSaving: () => boolean;
  /**
   * What a non-leader does with commands from peers. If true, it relays them to the leader. If
   * false, it rejects them, and the peers retry.
   */
  readonly relaysProposals: boolean;
  /**
   * Decides whether to retry a proposal that the leader did not append, and returns true if it was
   * queued again. `isLocal` is true if this member is that leader.
   */
  readonly retryProposal: (sequence: number, isLocal: boolean) => boolean;
};

type PeerCommands = {
  readonly from: NodeId;
  readonly commands: readonly Uint8Array[];
  /** Whether the commands come from another member's clients, and `from` only relayed them. */
  readonly isRelayed: boolean;
};

/** The approximate maximum size of a batch. */
const batchBytesMax = 1024 * 1024;
/** The maximum size of the commands in one frame. A single larger command is still sent. */
const frameBytesMax = 1024 * 1024;

export class Proposer {
  readonly #options: ProposerOptions;
  #received: PeerCommands[] = [];
  #receivedBytes = 0;
  /** The index of the last command that this member appended since it became leader. */
  #lastProposedIndex = 0;
  #isPaused = false;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  /**
   * Queues commands that a peer forwarded for its own clients, or relayed for a third member.
   * Throws if one is not a valid command.
   */
  receive(from: NodeId, commands: readonly Uint8Array[], isRelayed = false): void {
    const { core, accepts, relaysProposals } = this.#options;
    if (!commands.every(accepts)) throw new RequestCodecError('E_REQUEST_BYTES', 'not a command');
    // Drop the commands if the queue is full. It could otherwise grow without bound while there is
    // no leader.
    if (this.#receivedBytes > pendingBytesMax) return;
    this.#received.push({ from, commands, isRelayed });
    // If the leader sends commands here, each member thinks that the other is the leader. Pause
    // until the next tick, or they would relay the commands back and forth in a tight loop.
    if (relaysProposals && from === core.leader) this.#isPaused = true;
    for (const { length } of commands) this.#receivedBytes += length;
  }

  /**
   * Appends the queued commands, or forwards them to the leader. With `mayBatch`, they may instead
   * wait for the current disk write to finish.
   */
  flush(mayBatch = true): void {
    const { core, proposals } = this.#options;
    if (this.#isPaused) return;
    if (core.role !== 'leader') this.#lastProposedIndex = 0;
    if (mayBatch && this.#shouldBatch()) return;
    this.#flushReceived();
    if (core.leader === undefined || !proposals.hasQueued) return;
    if (core.role === 'leader') this.#append(proposals.takeQueued());
    else this.#forward(core.leader);
  }

  /** Handles local proposals that the leader (this member or another) did not append. */
  onRejected(requestIds: readonly number[], reason: string, isLocal = false): void {
    const { proposals, retryProposal } = this.#options;
    for (const id of requestIds) {
      if (FeatureGate.isRejection(reason)) {
        proposals.rejectIfFirstAttempt(id, 'E_V3_MEMBERS', reason);
      } else if (reason === 'too-much-uncommitted') {
        proposals.rejectOverloaded(id);
      } else if (retryProposal(id, isLocal)) {
        // The member that rejected the proposal is no longer the leader. Wait for the next tick
        // before retrying.
        this.#isPaused = true;
      }
    }
  }

  /** Allows `flush` to send again after a pause. Called on every tick, and when a leader is elected. */
  resume(): void {
    this.#isPaused = false;
  }

  /**
   * Appends the commands received from peers. With `relaysProposals`, a non-leader instead relays
   * them as soon as it knows the leader, as etcd does.
   */
  #flushReceived(): void {
    const { core, relaysProposals, transport } = this.#options;
    const { leader } = core;
    const shouldRelay = relaysProposals && core.role !== 'leader';
    if (shouldRelay && leader === undefined) return;
    const received = this.#received;
    this.#received = [];
    this.#receivedBytes = 0;
    for (const batch of received) {
      const { commands } = batch;
      if (shouldRelay && leader !== undefined) {
        transport.sendHost(leader, { kind: 'handOn', commands });
      } else {
        this.#append(commands, batch);
      }
    }
  }

  /**
   * Whether to hold commands back for the next batch. They wait only while a disk write is in
   * flight and earlier commands are uncommitted. The second condition keeps commands flowing if
   * this disk hangs, because the other members still commit. The size limit lets the core notice an
   * overload and reject commands.
   */
  #shouldBatch(): boolean {
    const { core, isSaving } = this.#options;
    return (
      isSaving() && core.commit < this.#lastProposedIndex && this.#receivedBytes < batchBytesMax
    );
  }

  /** Sends the commands of local clients to the leader, if it is reachable. */
  #forward(leader: NodeId): void {
    const { transport, gate, proposals } = this.#options;
    if (!transport.connected(leader)) return;
    const leaderLacksV3 = !gate.supports(leader);
    let commands: Buffer[] = [];
    let bytes = 0;
    for (const data of proposals.takeQueued()) {
      if (leaderLacksV3 && isV3Command(data)) {
        const { sequence } = readRequestId(data);
        proposals.rejectIfFirstAttempt(sequence, 'E_V3_MEMBERS', gate.formatRejection(leader));
        continue;
      }
      if (commands.length > 0 && bytes + data.length > frameBytesMax) {
        transport.sendHost(leader, { kind: 'propose', commands });
        commands = [];
        bytes = 0;
      }
      commands.push(data);
      bytes += data.length;
    }
    if (commands.length > 0) transport.sendHost(leader, { kind: 'propose', commands });
  }

  /** Proposes commands to the core. `received` is undefined if they come from local clients. */
  #append(commands: readonly Uint8Array[], received?: PeerCommands): void {
    const { core, gate, transport } = this.#options;
    const requester = received?.from;
    const rejectedByReason = new Map<string, number[]>();
    // Reject commands from a member whose removal is already in the log. It would never see them
    // applied, so it could not respond to its clients.
    const isLeaving = requester !== undefined && core.isLeaving(requester);
    for (const data of commands) {
      let reason = isLeaving
        ? 'not-a-voter'
        : isV3Command(data)
          ? gate.checkClusterSupport()
          : undefined;
      if (reason === undefined) {
        const proposed = core.propose(data, requester);
        if (proposed.ok) this.#lastProposedIndex = proposed.index;
        else reason = proposed.reason;
      }
      if (reason === undefined) continue;
      const ids = rejectedByReason.get(reason) ?? [];
      ids.push(readRequestId(data).sequence);
      rejectedByReason.set(reason, ids);
    }
    for (const [reason, requestIds] of rejectedByReason) {
      if (requester === undefined) this.onRejected(requestIds, reason, true);
      else if (received?.isRelayed === false) {
        transport.sendHost(requester, { kind: 'proposalRefused', requestIds, reason });
      }
    }
  }
}
