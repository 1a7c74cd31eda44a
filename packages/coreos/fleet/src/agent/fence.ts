// Fencing: stops this machine's units shortly before its TTL expires, because other machines may
// start them after that. Each successful heartbeat restarts the countdown. It also restarts while
// no units can be rescheduled: if probes show that the store has long been down for everyone, or if
// most machines vote that they cannot reach it.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import { isLongOutage, updateOutage } from '../model/outage.js';
import type { Outage } from '../model/outage.js';
import type { PeerQuorum } from '../peers/peer-quorum.js';
import type { EtcdMemberProber } from './etcd-member-prober.js';

/**
 * Persists the fence's countdown across daemon restarts. While the daemon is down, units keep
 * running and the machine's TTL keeps counting down.
 */
export interface FenceStorage {
  /** Returns the time since the countdown was last reset, or undefined if no earlier daemon has saved it. */
  ageMs(): number | undefined;
  /** Saves that the countdown was reset `ageMs` ago. */
  keep(ageMs: number): void;
}

export type FenceOptions = {
  readonly members: Pick<EtcdMemberProber, 'isComplete' | 'refresh' | 'probeAll' | 'close'>;
  readonly peers: Pick<PeerQuorum, 'hasPeers' | 'confirmOutage'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  readonly storage: FenceStorage;
  /** Stops the units. Until the countdown restarts, it is repeated once per TTL, or soon if it rejects. */
  readonly onFence: () => Promise<void>;
};

/**
 * How many times per TTL the fence runs its check while heartbeats are late. This is
 * often enough to confirm a long outage before the countdown expires.
 */
const checksPerTtl = 24;
/** How many times per TTL a won vote is repeated. Like a heartbeat, it leaves most of the countdown. */
const votesPerTtl = 6;
/** How many times per TTL a failed stop is retried. Several attempts fit in the stop margin. */
const stopRetriesPerTtl = 48;
/**
 * Two fractions of the TTL:
 * - `lateHeartbeatFraction`: after this long without a heartbeat, the fence starts probing the
 *   store.
 * - `stopMarginFraction`: units are stopped this long before the TTL expires, so that they have
 *   time to exit.
 */
const [lateHeartbeatFraction, stopMarginFraction] = [1 / 5, 1 / 12];

export class Fence {
  readonly #options: FenceOptions;
  readonly #checkTask: PeriodicTask;
  /** Separate from the check, so that a slow vote delays no probe. */
  readonly #voteTask: PeriodicTask;
  readonly #stopTask: PeriodicTask;
  #deadlineTimer: Timer;
  #countdownFromMs: number;
  #isFenced = false;
  #isClosed = false;
  #lastHeartbeatMs = -Infinity;
  #membersRefreshedMs = -Infinity;
  #hasRefreshFailed = false;
  #outage: Outage | undefined;
  #isOutageLogged = false;

  /** Creates the fence and starts its countdown. */
  constructor(options: FenceOptions) {
    this.#options = options;
    const { clock, ttlMs, logger, storage, onFence } = options;
    this.#stopTask = new PeriodicTask({
      clock,
      periodMs: ttlMs,
      retryMs: ttlMs / stopRetriesPerTtl,
      gatherMs: 0,
      round: () => (this.#isFenced ? onFence() : Promise.resolve()),
      logger,
      failure: 'cannot stop units that other machines may start',
    });
    this.#countdownFromMs = clock.now() - (storage.ageMs() ?? 0);
    this.#deadlineTimer = this.#scheduleDeadline();
    const whileLate = {
      clock,
      logger,
      periodMs: ttlMs / checksPerTtl,
      idleUntilMs: () => this.#lateFromMs,
      gatherMs: 0,
    };
    this.#checkTask = new PeriodicTask({
      ...whileLate,
      round: () => this.#check(),
      failure: 'cannot list the etcd members',
    });
    this.#voteTask = new PeriodicTask({
      ...whileLate,
      round: () => this.#startPoll(),
      failure: 'cannot poll the other machines',
    });
  }

  /** Restarts the countdown after a successful heartbeat, which the registry received at or after `atMs`. */
  recordHeartbeat(atMs: number): void {
    this.#lastHeartbeatMs = atMs;
    this.#isOutageLogged = false;
    this.#restartCountdown(atMs);
    if (this.#outage !== undefined || this.#isMemberListDue) this.#checkTask.wake();
  }

  async close(): Promise<void> {
    await Promise.all([this.#checkTask.close(), this.#voteTask.close()]);
    this.#isClosed = true;
    this.#deadlineTimer.cancel();
    await this.#stopTask.close();
    this.#options.members.close();
  }

  get #lateFromMs(): number {
    return this.#lastHeartbeatMs + this.#options.ttlMs * lateHeartbeatFraction;
  }

  get #deadlineMs(): number {
    return this.#countdownFromMs + this.#options.ttlMs * (1 - stopMarginFraction);
  }

  /**
   * A probe learns of new members from those without a leader. Without peers, refused connections count
   * as proof too, and they name no members. So the list must then follow every heartbeat.
   */
  get #isMemberListDue(): boolean {
    const { members, peers, ttlMs } = this.#options;
    const ageMs = this.#lastHeartbeatMs - this.#membersRefreshedMs;
    return ageMs > (peers.hasPeers && members.isComplete && !this.#hasRefreshFailed ? ttlMs : 0);
  }

  async #check(): Promise<void> {
    const { members, clock } = this.#options;
    if (clock.now() < this.#lateFromMs) {
      this.#outage = undefined;
      if (!this.#isMemberListDue) return;
      this.#membersRefreshedMs = this.#lastHeartbeatMs;
      this.#hasRefreshFailed = true;
      await members.refresh();
      this.#hasRefreshFailed = false;
      return;
    }
    // The heartbeat is late, so probe the etcd members. Do so even while the other machines confirm an
    // outage by vote, because they may become unreachable later.
    if (!this.#isFenced) await this.#probeMembers();
  }

  async #probeMembers(): Promise<void> {
    const { members, peers, clock, ttlMs } = this.#options;
    // Take the timestamp before probing. The store may recover right after it responds, so a later
    // time would overstate the outage.
    const probedAtMs = clock.now();
    // Treat a refused connection as no response, because it may come from a firewall. Take it as proof that
    // the member is down only if there are no other machines to poll.
    const results = (await members.probeAll()).map((result) =>
      result === 'refused' && peers.hasPeers ? 'silent' : result,
    );
    this.#outage = updateOutage(this.#outage, results, probedAtMs);
    if (this.#outage === undefined) return;
    const { sinceMs, lastSeenMs } = this.#outage;
    this.#logOutage('etcd has no quorum; units keep running');
    if (isLongOutage(lastSeenMs - sinceMs, ttlMs)) this.#restartCountdown(lastSeenMs);
  }

  /**
   * Waits only briefly for the result, because lost requests must be retried soon. The poll stays open
   * meanwhile, because the other machines may just be slow.
   */
  async #startPoll(): Promise<void> {
    const { clock, ttlMs } = this.#options;
    if (this.#isFenced || clock.now() - this.#countdownFromMs < ttlMs / votesPerTtl) return;
    await new Promise<void>((resolve, reject) => {
      const timer = clock.setTimer(Math.min(1_000, ttlMs / 8), resolve);
      this.#pollPeers()
        .finally(() => timer.cancel())
        .then(resolve, reject);
    });
  }

  async #pollPeers(): Promise<void> {
    const { peers, clock } = this.#options;
    // Accept the result only before the deadline. Later votes may have been cast after an engine moved the
    // units.
    const polledAtMs = await peers.confirmOutage(() => clock.now() < this.#deadlineMs);
    if (polledAtMs === undefined || this.#isFenced || this.#isClosed) return;
    this.#logOutage('most machines cannot reach etcd; units keep running');
    this.#restartCountdown(polledAtMs);
  }

  #logOutage(message: string): void {
    if (!this.#isOutageLogged) this.#options.logger.warn(message);
    this.#isOutageLogged = true;
  }

  #restartCountdown(fromMs: number): void {
    const { storage, clock } = this.#options;
    // Never move the countdown's start backward. `fromMs` may be the start of a slow heartbeat that was
    // sent before the last outage vote.
    this.#countdownFromMs = Math.max(this.#countdownFromMs, fromMs);
    storage.keep(clock.now() - this.#countdownFromMs);
    this.#isFenced = false;
    this.#deadlineTimer.cancel();
    this.#deadlineTimer = this.#scheduleDeadline();
  }

  #scheduleDeadline(): Timer {
    const { clock } = this.#options;
    return clock.setTimer(this.#deadlineMs - clock.now(), () => {
      this.#isFenced = true;
      this.#stopTask.wake();
    });
  }
}
