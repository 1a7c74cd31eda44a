// Gets commands into the log: appends them if this member is the leader, and otherwise forwards
// them to the leader. Commands are batched while the leader's log is being written, because one
// message and one write per batch cost every member much less than one per command.
import type { NodeId, RaftNode } from '@corral/raft';
import { RequestCodecError, isV3Command, readRequestId } from '../../disk/request-codec.js';
import type { Proposals } from './proposals.js';
import { FeatureGate } from '../membership/feature-gate.js';
import { pendingBytesMax } from '../common/limits.js';
import type { Transport } from '../../peer/transport.js';

export type ProposerOptions = {
  readonly core: Pick<RaftNode, 'role' | 'leader' | 'commit' | 'isLeaving' | 'propose'>;
  readonly proposals: Proposals;
  readonly gate: Pick<FeatureGate, 'checkClusterSupport' | 'supports' | 'formatRejection'>;
  readonly transport: Pick<Transport, 'connected' | 'sendHost'>;
  /** Whether every member can apply the command. */
  readonly accepts: (data: Uint8Array) => boolean;
  /** Whether a disk write is in flight. The host loop runs again when it completes. */
  readonly isSaving: () => boolean;
  /**
   * Whether a non-leader relays commands from peers to the leader. If false, it rejects them, and
   * the peers retry.
   */
  readonly relaysProposals: boolean;
  /**
   * Handles a proposal that was not appended. `isLocal` is true if this member rejected it as
   * leader. Returns true if it was queued for a retry.
   */
  readonly retryProposal: (sequence: number, isLocal: boolean) => boolean;
};

type PeerCommands = {
  readonly from: NodeId;
  readonly commands: readonly Uint8Array[];
  /** Whether `from` relayed the commands for a third member. */
  readonly isRelayed: boolean;
};

/** The approximate maximum size of a batch. */
const batchBytesMax = 1024 * 1024;
/** The maximum size of the commands in one frame. A single larger command is still sent. */
const frameBytesMax = 1024 * 1024;

export class Proposer {
  readonly #options: ProposerOptions;
  /** Commands received from peers. */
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
    // Drop the commands. Without a leader, the queue could grow without bound.
    if (this.#receivedBytes > pendingBytesMax) return;
    this.#received.push({ from, commands, isRelayed });
    // Pause, or two members that each consider the other the leader would relay the commands back
    // and forth nonstop.
    if (relaysProposals && from === core.leader) this.#isPaused = true;
    for (const { length } of commands) this.#receivedBytes += length;
  }

  /** Appends the queued commands or forwards them to the leader, unless they should be batched further. */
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
        // That member is no longer the leader. Do not retry before the next tick.
        this.#isPaused = true;
      }
    }
  }

  /** Ends a pause. Called on every tick, and when a new leader is known. */
  resume(): void {
    this.#isPaused = false;
  }

  /** As in etcd, a non-leader keeps the commands that it received until there is a leader, and then relays them. */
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
   * Commands wait only while earlier ones are being written and are still uncommitted. So a hung
   * disk does not block what the other members can commit without it, and the core can still reject
   * excess commands however long the write takes.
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
    // Reject commands that would follow their sender's removal. The sender would never see them
    // applied, and could not respond to its clients.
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
