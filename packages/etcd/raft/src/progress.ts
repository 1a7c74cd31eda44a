// The leader's view of one follower's replication progress. All state transitions are methods of
// `Progress`. In "probe", the leader sends one message at a time until it knows the follower's
// position. In "replicate", it pipelines messages within a window. In "snapshot", it waits for a
// snapshot to be delivered.
import type { Index } from './messages.js';
import type { ProgressStatus } from './ready.js';

type InflightMessage = { readonly lastIndex: Index; readonly bytes: number };

type InflightLimits = { readonly messages: number; readonly bytes: number };

export class Progress {
  /** The highest index known to be durable on the follower. */
  match: Index = 0;
  /** The next index to send. Always greater than `match`. */
  next: Index;
  state: ProgressStatus['state'] = 'probe';
  /** True if the follower has replied since the last CheckQuorum round. */
  recentlyActive = false;
  /** The last commit index sent to the follower. */
  commitSent: Index = 0;
  /** The highest index that a client of the follower is waiting to see committed. */
  awaitedIndex: Index = 0;
  #probeSent = false;
  /** Index of the last snapshot sent. */
  #pendingSnapshot: Index = 0;
  #inflight: InflightMessage[] = [];
  #inflightBytes = 0;
  readonly #limits: InflightLimits;

  constructor(next: Index, limits: InflightLimits) {
    this.next = next;
    this.#limits = limits;
  }

  /** True if no entries may be sent until the follower replies. */
  get paused(): boolean {
    switch (this.state) {
      case 'probe':
        return this.#probeSent;
      case 'replicate':
        return (
          this.#inflight.length >= this.#limits.messages ||
          this.#inflightBytes >= this.#limits.bytes
        );
      case 'snapshot':
        return true;
      default:
        return this.state satisfies never;
    }
  }

  onEntriesSent(lastIndex: Index, bytes: number): void {
    if (this.state === 'probe') {
      this.#probeSent = true;
      return;
    }
    this.next = lastIndex + 1;
    this.#inflight.push({ lastIndex, bytes });
    this.#inflightBytes += bytes;
  }

  /** Records that an empty append was sent. In the probe state, sending pauses until the reply arrives. */
  onProbeSent(): void {
    this.#probeSent = true;
  }

  /** Records an acknowledgment up to `index`. Returns true if `match` advanced. */
  onAccepted(index: Index): boolean {
    const advanced = index > this.match;
    if (advanced) this.match = index;
    this.next = Math.max(this.next, index + 1);
    while ((this.#inflight[0]?.lastIndex ?? Infinity) <= index) this.#freeOldestInflight();
    const hasSnapshot = this.state === 'snapshot' && this.match >= this.#pendingSnapshot;
    if (this.state === 'probe' || hasSnapshot) this.#become('replicate');
    return advanced;
  }

  /** Records a rejection at `index`, with `nextProbe` as the hint. Returns false if the rejection is stale. */
  onRejected(index: Index, nextProbe: Index): boolean {
    if (this.state === 'snapshot') return false;
    const isStale = this.state === 'replicate' ? index <= this.match : index !== this.next - 1;
    if (isStale) return false;
    this.#become('probe');
    this.next = Math.max(this.match + 1, Math.min(index, nextProbe + 1));
    return true;
  }

  /** A heartbeat reply resumes a paused probe, or frees one slot in a full window. */
  onHeartbeatReply(): void {
    this.recentlyActive = true;
    this.#probeSent = false;
    if (this.paused) this.#freeOldestInflight();
  }

  onSnapshotSent(index: Index): void {
    this.#become('snapshot');
    this.#pendingSnapshot = index;
  }

  /**
   * Records the result of a snapshot transfer. `match` advances only when the follower itself
   * acknowledges the snapshot.
   */
  onSnapshotFinished(succeeded: boolean): void {
    if (this.state !== 'snapshot') return;
    this.#become('probe');
    if (succeeded) this.next = this.#pendingSnapshot + 1;
    // Pause until the follower replies to the snapshot or to the next heartbeat, so that a failing
    // snapshot is not retried in a tight loop.
    this.#probeSent = true;
  }

  /** Falls back to probing, because messages in flight may have been lost with the connection. */
  onUnreachable(): void {
    if (this.state === 'replicate') this.#become('probe');
  }

  status(): ProgressStatus {
    const { match, next, state, recentlyActive } = this;
    return { match, next, state, inflight: this.#inflight.length, recentlyActive };
  }

  /** Removes the oldest message from the in-flight window, because it was acknowledged or is presumed lost. */
  #freeOldestInflight(): void {
    this.#inflightBytes -= this.#inflight.shift()?.bytes ?? 0;
  }

  #become(state: ProgressStatus['state']): void {
    this.state = state;
    this.next = this.match + 1;
    this.#probeSent = false;
    this.#inflight = [];
    this.#inflightBytes = 0;
  }
}
