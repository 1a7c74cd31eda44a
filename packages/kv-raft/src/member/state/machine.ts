// The interface between the replicated log and its state machines. A member runs two in one Raft
// group: the v2 store, which also holds members and users, and the v3 store. Each receives its own
// kind of command in log order, and has its own section in snapshots.
import type { Entry } from '@corral/raft';
import type { SnapshotInProgress } from '@corral/v2-store';
import type { MachineTag } from '../../disk/state-snapshot.js';

/**
 * A command that is too slow to apply at once. It runs in steps (`parts`), and yields to the event
 * loop between them.
 */
export class LongCommand {
  readonly parts: Generator<undefined, unknown>;

  constructor(parts: Generator<undefined, unknown>) {
    this.parts = parts;
  }

  /** Runs all remaining steps synchronously. */
  finish(): void {
    while (this.parts.next().done !== true) continue;
  }
}

export interface StateMachine {
  readonly tag: MachineTag;
  /**
   * Whether `apply` can handle `data`. A leader checks this before it appends a command from a
   * peer, because every member must be able to apply whatever is in the log.
   */
  accepts(data: Uint8Array): boolean;
  /**
   * Applies a command, and returns the result for the local client that waits for it. Duplicate
   * commands are filtered out beforehand. Throws only if the member cannot continue.
   * The effect must depend only on the log. It may use `entry.term`, which is the same on all
   * members.
   * A slow command can return a `LongCommand`, which delivers the result later. Until then nothing
   * else is applied, and readers see the previous state.
   */
  apply(entry: Entry): unknown;
  /** Starts a consistent snapshot of the current state. It must not contain an empty chunk. */
  beginSnapshot(): SnapshotInProgress;
  /**
   * Replaces the state with a snapshot, or clears it if `chunks` is undefined. The state machine
   * must notify its own listeners.
   */
  restore(chunks: Iterable<Uint8Array> | undefined): void;
  /**
   * Like `restore`, but yields between steps, for large states. The visible state changes
   * atomically after the last yield.
   */
  restoreInParts?(chunks: Iterable<Uint8Array> | undefined): Generator<undefined, void>;
}
