// Raft traffic statistics for /v2/stats: the append messages sent and received, their rates over
// the last 200 messages (like etcd's statsQueue), and each follower's append latency.
import type { Clock } from '@corral/kit';
import type { Message } from '@corral/raft';
import type { FollowerStats } from '../common/backend.js';
import type { MemberMetrics } from '../common/member-metrics.js';

const windowSize = 200;
/** Samples older than this do not count toward the current rate. */
const windowMs = 10_000;
/** The minimum latency that etcd reports for a follower that has not replied yet: 2^63 - 1 nanoseconds. */
const unsetMinimumLatency = 9_223_372_036_854_776_000;

type HeartbeatOptions = {
  readonly heartbeatMs: number;
  readonly metrics: Pick<MemberMetrics, 'heartbeatsLate'> | undefined;
};

export class RaftStats {
  readonly #clock: Clock;
  readonly #heartbeatOptions: HeartbeatOptions | undefined;
  readonly #lastHeartbeats = new Map<string, number>();
  readonly sent: RateWindow;
  readonly received: RateWindow;
  readonly #followers = new Map<string, FollowerLatency>();

  constructor(clock: Clock, heartbeatOptions?: HeartbeatOptions) {
    this.#clock = clock;
    this.#heartbeatOptions = heartbeatOptions;
    this.sent = new RateWindow(clock);
    this.received = new RateWindow(clock);
  }

  onSend(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.kind === 'heartbeat') this.#onHeartbeat(message.to);
      if (message.kind !== 'append') continue;
      this.sent.add(appendBytes(message));
      const lastEntry = message.entries.at(-1);
      if (lastEntry !== undefined)
        this.#getOrCreateFollower(message.to).recordSend(lastEntry.index, this.#clock.now());
    }
  }

  #onHeartbeat(to: string): void {
    if (this.#heartbeatOptions === undefined) return;
    const { heartbeatMs, metrics } = this.#heartbeatOptions;
    const now = this.#clock.now();
    const isLate = now - (this.#lastHeartbeats.get(to) ?? now) > 2 * heartbeatMs;
    if (isLate) metrics?.heartbeatsLate.add();
    this.#lastHeartbeats.set(to, now);
  }

  onReceive(message: Message): void {
    if (message.kind === 'append') this.received.add(appendBytes(message));
    if (message.kind !== 'appendReply') return;
    // Ignore replies from peers that were never sent an append. Anyone can connect with any ID, so
    // the map could otherwise grow without bound.
    const follower = this.#followers.get(message.from);
    if (message.accepted) follower?.recordSuccess(message.index, this.#clock.now());
    else follower?.recordFailure();
  }

  onUnreachable(id: string): void {
    this.#followers.get(id)?.recordFailure();
  }

  /** Clears the statistics of all followers, including former members. Called when this member becomes leader. */
  reset(): void {
    this.#followers.clear();
    this.#lastHeartbeats.clear();
  }

  followers(ids: readonly string[]): readonly FollowerStats[] {
    return ids.map((id) => this.#getOrCreateFollower(id).toStats(id));
  }

  #getOrCreateFollower(id: string): FollowerLatency {
    let follower = this.#followers.get(id);
    if (follower === undefined) {
      follower = new FollowerLatency();
      this.#followers.set(id, follower);
    }
    return follower;
  }
}

export class RateWindow {
  readonly #clock: Clock;
  /** A ring buffer of the most recent messages. */
  readonly #samples: { readonly time: number; readonly bytes: number }[] = [];
  #count = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get count(): number {
    return this.#count;
  }

  add(bytes: number): void {
    this.#samples[this.#count % windowSize] = { time: this.#clock.now(), bytes };
    this.#count += 1;
  }

  /** Returns the rates per second, which are 0 without recent traffic. */
  rates(): { readonly messages: number; readonly bytes: number } {
    const now = this.#clock.now();
    const recent = this.#samples.filter(({ time }) => now - time <= windowMs);
    const seconds = (now - Math.min(now, ...recent.map(({ time }) => time))) / 1000;
    if (seconds === 0) return { messages: 0, bytes: 0 };
    const bytes = recent.reduce((sum, sample) => sum + sample.bytes, 0);
    return { messages: recent.length / seconds, bytes: bytes / seconds };
  }
}

class FollowerLatency {
  #sentIndex = 0;
  #sentAt = 0;
  #current = 0;
  #sum = 0;
  #sumOfSquares = 0;
  #minimum = Infinity;
  #maximum = 0;
  #sampleCount = 0;
  #successCount = 0;
  #failureCount = 0;

  recordSend(index: number, now: number): void {
    if (this.#sentIndex !== 0) return;
    this.#sentIndex = index;
    this.#sentAt = now;
  }

  recordSuccess(index: number, now: number): void {
    this.#successCount += 1;
    if (this.#sentIndex === 0 || index < this.#sentIndex) return;
    this.#sentIndex = 0;
    this.#current = now - this.#sentAt;
    this.#sum += this.#current;
    this.#sumOfSquares += this.#current * this.#current;
    this.#minimum = Math.min(this.#minimum, this.#current);
    this.#maximum = Math.max(this.#maximum, this.#current);
    this.#sampleCount += 1;
  }

  recordFailure(): void {
    this.#failureCount += 1;
    this.#sentIndex = 0;
  }

  toStats(id: string): FollowerStats {
    const average = this.#sampleCount === 0 ? 0 : this.#sum / this.#sampleCount;
    const variance =
      this.#sampleCount === 0 ? 0 : this.#sumOfSquares / this.#sampleCount - average ** 2;
    return {
      id,
      latency: {
        current: this.#current,
        average,
        standardDeviation: Math.sqrt(Math.max(0, variance)),
        minimum: this.#sampleCount === 0 ? unsetMinimumLatency : this.#minimum,
        maximum: this.#maximum,
      },
      counts: { fail: this.#failureCount, success: this.#successCount },
    };
  }
}

function appendBytes(message: Message & { readonly kind: 'append' }): number {
  let bytes = 64;
  for (const entry of message.entries) bytes += 13 + entry.data.length;
  return bytes;
}
