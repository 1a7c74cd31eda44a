// The way of commands into the log: to this member's own if it leads, else to the leader. It lets them gather
// while a leader's log is being written: one message and one write for many cost every member much less than
// one for each.
import type { NodeId, RaftNode } from '@corral/raft';
import { RequestCodecError, isOfV3, readRequestId } from '../disk/request-codec.js';
import type { Proposals } from './proposals.js';
import { FeatureGate } from './feature-gate.js';
import { pendingBytesMax } from './limits.js';
import type { Transport } from '../peer/transport.js';

export type ProposerOptions = {
  readonly core: Pick<RaftNode, 'role' | 'leader' | 'commit' | 'isLeaving' | 'propose'>;
  readonly proposals: Proposals;
  readonly gate: Pick<FeatureGate, 'whyNot' | 'serves' | 'refusalOf'>;
  readonly transport: Pick<Transport, 'connected' | 'sendHost'>;
  /** Every member can apply the command. */
  readonly accepts: (data: Uint8Array) => boolean;
  /** Something is on its way to this member's disk. A turn follows when it has arrived. */
  readonly isSaving: () => boolean;
  /**
   * Commands of other members go on to the member that leads. If not, they hear that this one does not, and ask again
   * themselves.
   */
  readonly handsOn: boolean;
  /** A request was not appended; `isLocal`: by this member, which leads. True: it waits to be asked again. */
  readonly asksAgain: (sequence: number, wasHere: boolean) => boolean;
};

type Arrived = {
  readonly from: NodeId;
  readonly commands: readonly Uint8Array[];
  /** They are of clients of a third member. */
  readonly isHandedOn: boolean;
};

/** The most that gathers, about. */
const gatheredBytesMax = 1024 * 1024;
/** Commands in one frame, by bytes; one command always goes. */
const frameBytesMax = 1024 * 1024;

export class Proposer {
  readonly #options: ProposerOptions;
  /** Commands that other members sent. */
  #arrived: Arrived[] = [];
  #arrivedBytes = 0;
  /** The newest entry that was made of a command since this member leads. */
  #lastProposed = 0;
  #isHeld = false;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  /** Another member hands over what its clients have asked for, or those of a third one. Throws on what is no command. */
  take(from: NodeId, commands: readonly Uint8Array[], isHandedOn = false): void {
    const { core, accepts, handsOn } = this.#options;
    if (!commands.every(accepts)) throw new RequestCodecError('E_REQUEST_BYTES', 'not a command');
    // They wait while nobody leads, and nobody knows for how long.
    if (this.#arrivedBytes > pendingBytesMax) return;
    this.#arrived.push({ from, commands, isHandedOn });
    // Two members that take each other for the leader must not do so all the time.
    if (handsOn && from === core.leader) this.#isHeld = true;
    for (const { length } of commands) this.#arrivedBytes += length;
  }

  /** Proposes what clients have asked for, here or at the leader, unless it may gather further. */
  flush(mayGather = true): void {
    const { core, proposals } = this.#options;
    if (this.#isHeld) return;
    if (core.role !== 'leader') this.#lastProposed = 0;
    if (mayGather && this.#gathers()) return;
    this.#flushArrived();
    if (core.leader === undefined || !proposals.hasQueued) return;
    if (core.role === 'leader') this.#append(proposals.takeQueued());
    else this.#forward(core.leader);
  }

  /** A leader, this member or another, did not append what clients of this member asked for. */
  refused(requestIds: readonly number[], reason: string, wasHere = false): void {
    const { proposals, asksAgain } = this.#options;
    for (const id of requestIds) {
      if (FeatureGate.isRefusal(reason)) {
        proposals.refuseFirst(id, 'E_V3_MEMBERS', reason);
      } else if (reason === 'too-much-uncommitted') {
        proposals.overloaded(id);
      } else if (asksAgain(id, wasHere)) {
        // It does not lead any more: ask again at the next tick, not before.
        this.#isHeld = true;
      }
    }
  }

  /** A tick has passed, or another leader appeared. */
  goOn(): void {
    this.#isHeld = false;
  }

  /** As with etcd, what comes to a member that does not lead waits for a leader, and goes there. */
  #flushArrived(): void {
    const { core, handsOn, transport } = this.#options;
    const { leader } = core;
    const isPassed = handsOn && core.role !== 'leader';
    if (isPassed && leader === undefined) return;
    const arrived = this.#arrived;
    this.#arrived = [];
    this.#arrivedBytes = 0;
    for (const one of arrived) {
      const { commands } = one;
      if (isPassed && leader !== undefined) {
        transport.sendHost(leader, { kind: 'handOn', commands });
      } else {
        this.#append(commands, one);
      }
    }
  }

  /**
   * Commands wait while the disk writes earlier ones that are not committed. So a disk that hangs holds up nothing that
   * the other members can commit without it, and however long that takes, the core gets to refuse what is too much.
   */
  #gathers(): boolean {
    const { core, isSaving } = this.#options;
    return isSaving() && core.commit < this.#lastProposed && this.#arrivedBytes < gatheredBytesMax;
  }

  /** Sends what this member's clients have asked for, if the leader can be reached now. */
  #forward(leader: NodeId): void {
    const { transport, gate, proposals } = this.#options;
    if (!transport.connected(leader)) return;
    const isBehind = !gate.serves(leader);
    let commands: Buffer[] = [];
    let bytes = 0;
    for (const data of proposals.takeQueued()) {
      if (isBehind && isOfV3(data)) {
        const { sequence } = readRequestId(data);
        proposals.refuseFirst(sequence, 'E_V3_MEMBERS', gate.refusalOf(leader));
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

  /** Gives commands to the core. Without `received` they are of this member's own clients. */
  #append(commands: readonly Uint8Array[], arrived?: Arrived): void {
    const { core, gate, transport } = this.#options;
    const asker = arrived?.from;
    const refused = new Map<string, number[]>();
    // What a member asks for behind its own removal it would never see applied, and could not answer.
    const isLeaving = asker !== undefined && core.isLeaving(asker);
    for (const data of commands) {
      let reason = isLeaving ? 'not-a-voter' : isOfV3(data) ? gate.whyNot() : undefined;
      if (reason === undefined) {
        const proposed = core.propose(data, asker);
        if (proposed.ok) this.#lastProposed = proposed.index;
        else reason = proposed.reason;
      }
      if (reason === undefined) continue;
      const ids = refused.get(reason) ?? [];
      ids.push(readRequestId(data).sequence);
      refused.set(reason, ids);
    }
    for (const [reason, requestIds] of refused) {
      if (asker === undefined) this.refused(requestIds, reason, true);
      else if (arrived?.isHandedOn === false) {
        transport.sendHost(asker, { kind: 'proposalRefused', requestIds, reason });
      }
    }
  }
}
