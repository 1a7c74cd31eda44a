// Owns the replicated state. Applies committed entries to it, and reports their results. Applying
// depends only on the log, never on a clock or configuration, so all members reach the same state.
import type { Entry, MembershipChange, NodeId, SnapshotMeta } from '@corral/raft';
import type { SnapshotInProgress, Store } from '@corral/v2-store';
import type { AuthState } from '../../auth/auth-state.js';
import { LongCommand } from './machine.js';
import type { StateMachine } from './machine.js';
import type { Members } from './members.js';
import { isV3Command, isValidRequest, readRequestId } from '../../disk/request-codec.js';
import type { RequestId } from '../../disk/request-codec.js';
import { Sessions } from './sessions.js';
import {
  SnapshotContentError,
  StateSnapshotReader,
  startStateSnapshot,
} from '../../disk/state-snapshot.js';
import { V2Machine } from './v2-machine.js';
import type { V2MachineOptions } from './v2-machine.js';

/** Notified of every entry that took effect. Must not throw. */
export interface ApplyListener {
  /** A command was applied. `result` is the return value of its state machine. */
  onRequest(id: RequestId, result: unknown): void;
  onMembership(change: MembershipChange): void;
  /** A key under etcd's internal prefix changed (member names, client URLs, cluster version). */
  onClusterData(): void;
}

type ApplierOptions = V2MachineOptions & {
  /** The v3 state machine, which runs alongside the v2 one. */
  readonly v3?: StateMachine | undefined;
};

type RunningCommand = {
  readonly entry: Entry;
  readonly id: RequestId;
  readonly command: LongCommand;
};

export class Applier {
  readonly store: Store;
  readonly members: Members;
  readonly auth: AuthState;
  /** The members that count toward quorum, as of the last applied entry. */
  readonly voters = new Set<NodeId>();
  /** The members that receive the log but do not vote. */
  readonly learners = new Set<NodeId>();
  readonly #v2: V2Machine;
  readonly #v3: StateMachine | undefined;
  readonly #sessions = new Sessions();
  readonly #listener: ApplyListener;
  #runningCommand: RunningCommand | undefined;
  #appliedIndex = 0;
  #appliedBytes = 0;
  #appliedTerm = 0;
  #hasV3 = false;

  constructor(listener: ApplyListener, { v3, ...v2Options }: ApplierOptions = {}) {
    const onClusterData = (): void => listener.onClusterData();
    this.#v2 = new V2Machine(onClusterData, v2Options);
    this.#v3 = v3;
    this.store = this.#v2.store;
    this.members = this.#v2.members;
    this.auth = this.#v2.auth;
    this.#listener = listener;
  }

  get hasV3(): boolean {
    return this.#hasV3;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** Total size of the commands applied since this process started. */
  get appliedBytes(): number {
    return this.#appliedBytes;
  }

  get appliedTerm(): number {
    return this.#appliedTerm;
  }

  /** Whether `data` is a command that every member can apply. */
  accepts(data: Uint8Array): boolean {
    const machine = isV3Command(data) ? this.#v3 : this.#v2;
    // If this member has no v3 state machine, accept a well-formed v3 command anyway. The feature
    // gate rejects it later, with an error message for the client.
    return machine?.accepts(data) ?? isValidRequest(data);
  }

  /** Whether a `LongCommand` is running. Call `continue` until it finishes before applying another entry. */
  get isBusy(): boolean {
    return this.#runningCommand !== undefined;
  }

  apply(entry: Entry): void {
    if (entry.index !== this.#appliedIndex + 1 || this.isBusy) {
      throw new SnapshotContentError(
        'E_SNAPSHOT_CONTENT',
        `entry ${entry.index} cannot follow ${this.#appliedIndex}: the log has a gap`,
      );
    }
    if (entry.kind === 'command') {
      this.#applyRequest(entry);
      return;
    }
    this.#markApplied(entry);
    if (entry.change !== undefined) this.#applyChange(entry.change);
  }

  /** Runs the next step of the running `LongCommand`, if any. */
  continue(): void {
    if (this.#runningCommand === undefined) return;
    const { entry, id, command } = this.#runningCommand;
    const step = command.parts.next();
    if (step.done !== true) return;
    this.#runningCommand = undefined;
    this.#markApplied(entry);
    this.#listener.onRequest(id, step.value);
  }

  /** The index, term and membership that describe a snapshot of the current state. */
  get snapshotMeta(): SnapshotMeta {
    const meta = { index: this.#appliedIndex, term: this.#appliedTerm, voters: [...this.voters] };
    return this.learners.size === 0 ? meta : { ...meta, learners: [...this.learners] };
  }

  /** Starts a consistent snapshot of the current state, read in chunks. See `Store.beginSnapshot`. */
  beginSnapshot(): SnapshotInProgress {
    const v2 = this.#v2.beginSnapshot();
    // Omit the v3 section until the v3 API has been used, so that older versions can still read the
    // snapshot.
    const source = this.#hasV3 ? this.#v3?.beginSnapshot() : undefined;
    const extraSections = source === undefined ? [] : [{ tag: 'v3' as const, source }];
    const state = { index: this.#appliedIndex, sessions: this.#sessions.toData() };
    return startStateSnapshot(state, v2, extraSections);
  }

  restore(meta: SnapshotMeta, chunks: Iterable<Uint8Array>): void {
    const steps = this.restoreInParts(meta, chunks);
    while (steps.next().done !== true) continue;
  }

  /**
   * Like `restore`, but yields between steps. The old state stays visible until the last step, and
   * no entry may be applied in the meantime.
   */
  *restoreInParts(meta: SnapshotMeta, chunks: Iterable<Uint8Array>): Generator<undefined, void> {
    this.#runningCommand?.command.parts.return(undefined);
    this.#runningCommand = undefined;
    const reader = new StateSnapshotReader(chunks);
    const { index, sessions } = reader.header;
    if (index !== meta.index) {
      throw new SnapshotContentError(
        'E_SNAPSHOT_CONTENT',
        `the snapshot of index ${meta.index} contains the state of index ${index}`,
      );
    }
    const replaceV2 = yield* this.#v2.beginRestore(reader.firstSection());
    yield* this.#restoreV3(reader);
    replaceV2();
    this.#sessions.restore(sessions);
    this.#appliedIndex = meta.index;
    this.#appliedTerm = meta.term;
    this.voters.clear();
    this.learners.clear();
    for (const voter of meta.voters) this.voters.add(voter);
    for (const learner of meta.learners ?? []) this.learners.add(learner);
    this.#listener.onClusterData();
  }

  *#restoreV3(reader: StateSnapshotReader): Generator<undefined, void> {
    let hasV3Section = false;
    for (const { tag, chunks } of reader.remainingSections()) {
      if (tag !== this.#v3?.tag) throw unsupportedDataError(`the snapshot contains ${tag} data`);
      if (this.#v3.restoreInParts === undefined) this.#v3.restore(chunks);
      else yield* this.#v3.restoreInParts(chunks);
      hasV3Section = true;
    }
    if (!hasV3Section) this.#v3?.restore(undefined);
    this.#hasV3 = hasV3Section;
  }

  #markApplied({ index, term, data }: Entry): void {
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#appliedBytes += data.length;
  }

  #applyRequest(entry: Entry): void {
    const id = readRequestId(entry.data);
    if (!this.#sessions.admit(id, entry.index)) {
      this.#markApplied(entry);
      return;
    }
    const machine = isV3Command(entry.data) ? this.#v3 : this.#v2;
    if (machine === undefined) throw unsupportedDataError(`entry ${entry.index} contains v3 data`);
    this.#hasV3 ||= machine !== this.#v2;
    const result = machine.apply(entry);
    if (result instanceof LongCommand) {
      this.#runningCommand = { entry, id, command: result };
      return;
    }
    this.#markApplied(entry);
    this.#listener.onRequest(id, result);
  }

  #applyChange(change: MembershipChange): void {
    const { kind, node } = change;
    if (kind === 'add' || kind === 'remove') this.learners.delete(node);
    if (kind === 'add') this.voters.add(node);
    else if (kind === 'remove') this.voters.delete(node);
    else if (kind === 'addLearner' && !this.voters.has(node)) this.learners.add(node);
    this.#v2.applyChange(change);
    this.#listener.onMembership(change);
  }
}

function unsupportedDataError(problem: string): SnapshotContentError {
  return new SnapshotContentError(
    'E_SNAPSHOT_CONTENT',
    `${problem}: start a version that serves that API`,
  );
}
