// Detects members that stay behind the committed log without applying anything. A member that makes
// any progress, or that reports work on a snapshot or a long command, is merely catching up.
import type { Clock } from '@corral/kit';
import type { RaftStatus } from '../store-adapters/store-adapter.js';

const stallMs = 3_000;

export class StallDetector {
  readonly #clock: Clock;
  /** The members that are behind, by node name, with the time since which `applied` has not changed. */
  readonly #laggingMembers = new Map<
    string,
    { readonly applied: number; readonly sinceMs: number }
  >();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Records a member's status. `commit` is the leader's commit index. Returns `suspect` for a member
   * that is behind, until it has either made progress or counts as stalled.
   */
  record(node: string, member: RaftStatus, commit: number): 'working' | 'suspect' | 'stalled' {
    const { applied, isCatchingUp, disk } = member;
    const previous = this.#laggingMembers.get(node);
    const now = this.#clock.now();
    // A member with a disk problem does not count as stalled, because that problem is reported separately.
    if (applied >= commit || isCatchingUp === true || disk !== undefined) {
      this.forget(node);
      return 'working';
    }
    if (previous?.applied === applied)
      return now - previous.sinceMs >= stallMs ? 'stalled' : 'suspect';
    this.#laggingMembers.set(node, { applied, sinceMs: now });
    return 'suspect';
  }

  /**
   * Resets the member's stall timer. Call this when the member has a reason to be behind, or its status is
   * unknown.
   */
  forget(node: string): void {
    this.#laggingMembers.delete(node);
  }
}

/** Describes how a member is stalled. The text is phrased to follow the name of the member's unit. */
export function explainStall({ role, commit, applied }: RaftStatus): string {
  if (applied < commit)
    return `has stopped applying entries at index ${applied}, although later ones are committed`;
  return role === 'candidate'
    ? `does not hear from the leader, and stays at index ${applied}`
    : `follows the leader but receives no entries, and stays at index ${applied}`;
}
