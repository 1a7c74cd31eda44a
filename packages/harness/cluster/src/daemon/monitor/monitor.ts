// Polls a cluster for its status, its elections and its write rate, as long as anyone is watching.
// The daemon reports faults and node actions to it as they happen.
import { once } from 'node:events';
import { errorFields, errorMessage, notObserved } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { FaultRecord } from '@corral/check';
import { takesDown } from '@corral/check/faults';
import type { InspectOptions } from '../../model/runtime/runtime.js';
import { SharedQuery } from '../../model/runtime/shared-query.js';
import { uncheckedProblem } from '../../model/status/problems.js';
import { isCentral, isElecting } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { findElections, parseElectionLog } from './elections.js';
import { findOutageStart } from './outages.js';
import { createHostTimeConverter } from '../../model/events/node-time.js';
import { EventLog, toEventUpdates } from './event-log.js';
import { logEvent } from './logged-events.js';
import { eventEndTime, sortByTime } from '../../model/events/event-times.js';
import type {
  ClusterEvent,
  ClusterUpdate,
  ClusterEventData,
  EventHistory,
} from '../../model/events/events.js';
import { computeRates, parseCounters } from './rates.js';
import type { Counters } from './rates.js';

type MonitorSource = {
  status(options: InspectOptions): Promise<ClusterStatus>;
  faults(): readonly FaultRecord[];
  /** Whether nodes are being started and stopped because of a deliberate change to the cluster. */
  isChanging(): boolean;
  /** Whether a fault is being injected into the node. Its event is recorded once the injection has finished. */
  isInjecting(node: string): boolean;
  logLines(node: string, count: number): Promise<readonly string[]>;
  /** Returns the body of a member's /metrics, or undefined if the member does not respond. */
  metrics(clientUrl: string): Promise<string | undefined>;
};

const pollIntervalMs = { idle: 1_000, fast: 50 };
/**
 * The fast polling interval is at least this long for each node. A poll queries every node, so a fixed
 * interval would overload a large cluster just when it has to recover.
 */
const fastIntervalPerNodeMs = 5;
/** Once a poll has taken this long, the previous status is too old to be shown as healthy. */
const pollDurationMaxMs = 10_000;
const ratesIntervalMs = 2_000;
/** Unit states are refreshed on every tenth poll. The other polls may use cached states. */
const pollsPerUnitRefresh = 10;
/**
 * How many log lines of each member are searched, which is enough for several elections. A limit is needed
 * because a member may have been logging for weeks.
 */
const logLinesMax = 2_000;
/** How long to wait for an election to appear in the logs after the status shows a new leader. */
const logDelayMaxMs = 1_000;
const fastPollingMs = 3_000;
/** How long a node may take to complete a requested action. */
const actionDurationMaxMs = 60_000;

export class StatusMonitor {
  readonly log: EventLog;
  readonly #source: MonitorSource;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #watchers = new Set<(update: ClusterUpdate) => void>();
  readonly #namesById = new Map<string, string>();
  #lastStatus: Extract<ClusterUpdate, { readonly kind: 'status' }> | undefined;
  #lastStatusJson = '';
  #pollCount = 0;
  #wasChanging = false;
  /** The wall time of the last poll, which may be long ago. */
  #lastPollAt = 0;
  readonly #polls = new SharedQuery(() => this.#pollNow());
  #isRunning = false;
  #wake: () => void = () => undefined;
  /** The monotonic time until which the monitor polls at the fast interval. */
  #fastPollingUntil = 0;
  #lastElection: { readonly at: number; readonly leader: string | null; readonly term: number };
  /** When the status first showed a leader whose election has not been found in the logs yet (monotonic time). */
  #awaitingElectionLogSince: number | undefined;
  #lastCounters:
    | { readonly at: number; readonly members: ReadonlyMap<string, Counters> }
    | undefined;

  /**
   * Elections before `since` (milliseconds since the epoch) are ignored, so that those from an
   * earlier run of the cluster are not reported.
   */
  constructor(options: { source: MonitorSource; clock: Clock; logger: Logger; since: number }) {
    this.#source = options.source;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.log = new EventLog(options.clock.wallTime());
    this.log.listen((event) => logEvent(options.logger, event));
    this.#lastElection = { at: options.since, leader: null, term: 0 };
  }

  /**
   * Adds an event to the log. `at` is the time at which the event started. Polling speeds up for a while,
   * because the cluster is likely to change.
   */
  record(data: ClusterEventData, at?: number): void {
    const now = this.#clock.wallTime();
    if (at === undefined || at >= now) this.log.add(now, data);
    else this.log.add(at, data, now - at);
    this.#fastPollingUntil = this.#clock.now() + fastPollingMs;
    this.#wake();
  }

  /**
   * Returns the events after the ID `after`. If `elections` is true, first polls the cluster, so that the
   * latest elections are included.
   */
  async history(after: number, elections: boolean): Promise<EventHistory> {
    if (elections) await this.#poll();
    while (elections && this.#awaitingElectionLogSince !== undefined) {
      await this.#clock.sleep(pollIntervalMs.fast);
      await this.#poll();
    }
    const history = this.log.after(after);
    return elections ? { ...history, events: sortByTime(history.events) } : history;
  }

  /**
   * Emits the current status, then the events after the ID `after` (by default only new ones),
   * until `signal` aborts.
   */
  async watch(
    { after }: { readonly after?: number | undefined },
    emit: (update: ClusterUpdate) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const from = after ?? this.log.nextId - 1;
    const isFirst = this.#watchers.size === 0 || this.#lastStatus === undefined;
    if (isFirst) {
      // Drop the stale counters and poll now, because nothing polls while nobody watches.
      this.#lastCounters = undefined;
      await this.#poll();
    }
    if (signal.aborted) return;
    if (this.#lastStatus !== undefined) emit(this.#lastStatus);
    const { events, isWhole } = this.log.after(from);
    if (!isWhole) emit({ kind: 'missed', first: events[0]?.id ?? this.log.nextId });
    for (const update of toEventUpdates(events)) emit(update);
    const unsubscribe = this.log.listen((event) => emit({ kind: 'event', event }));
    this.#watchers.add(emit);
    if (!this.#isRunning) void this.#run();
    await once(signal, 'abort');
    unsubscribe();
    this.#watchers.delete(emit);
    if (this.#watchers.size === 0) this.#wake();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (;;) {
      const pollsFast =
        this.#clock.now() < this.#fastPollingUntil ||
        this.#awaitingElectionLogSince !== undefined ||
        (this.#lastStatus !== undefined && isElecting(this.#lastStatus.status));
      const nodeCount = this.#lastStatus?.status.nodes.length ?? 0;
      const fastIntervalMs = Math.max(pollIntervalMs.fast, nodeCount * fastIntervalPerNodeMs);
      await this.#sleep(pollsFast ? fastIntervalMs : pollIntervalMs.idle);
      if (this.#watchers.size === 0) break;
      const staleTimer = this.#clock.setTimer(pollDurationMaxMs, () =>
        this.#publishUnchecked(`the query has not finished after ${pollDurationMaxMs / 1000} s`),
      );
      await this.#poll().catch((error: unknown) => {
        this.#logger.warn('failed to poll the cluster status', errorFields(error));
      });
      staleTimer.cancel();
    }
    this.#isRunning = false;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(ms, () => resolve());
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  /**
   * Polls the cluster once, after any poll in progress has finished. If polls overlapped, the older one could
   * finish last and report a stale status.
   */
  #poll(): Promise<void> {
    return this.#polls.run();
  }

  async #pollNow(): Promise<void> {
    const allowCached = this.#pollCount % pollsPerUnitRefresh !== 0;
    this.#pollCount += 1;
    const status = await this.#source
      .status({ units: true, asTold: allowCached })
      .catch((error: unknown) => {
        this.#publishUnchecked(errorMessage(error));
        throw error;
      });
    for (const { memberId, name } of status.nodes) {
      if (memberId !== null) this.#namesById.set(memberId, name);
    }
    this.#detectNodeChanges(status);
    this.#publish(status);
    await Promise.all([this.#detectElections(status), this.#updateRates(status)]);
  }

  /**
   * Republishes a healthy status as degraded after a poll has failed or hung. Watchers must not keep showing
   * a cluster as healthy when it can no longer be observed.
   */
  #publishUnchecked(reason: string): void {
    const last = this.#lastStatus?.status;
    if (last?.state === 'healthy') this.#publish(markUnchecked(last, reason));
  }

  #publish(status: ClusterStatus): void {
    const faults = this.#source.faults();
    this.#lastStatus = { kind: 'status', status, faults };
    const statusJson = JSON.stringify([status, faults]);
    if (statusJson !== this.#lastStatusJson) this.#broadcast(this.#lastStatus);
    this.#lastStatusJson = statusJson;
  }

  #broadcast(update: ClusterUpdate): void {
    for (const emit of this.#watchers) emit(update);
  }

  /** Records the nodes whose state changed without a fault or a requested action. */
  #detectNodeChanges({ nodes }: ClusterStatus): void {
    const previousNodes = new Map(this.#lastStatus?.status.nodes.map((node) => [node.name, node]));
    const at = this.#clock.wallTime();
    const isChanging = this.#source.isChanging();
    // Also check the previous poll: a change that has finished since then may have started or
    // stopped nodes.
    const areChangesExpected = isChanging || this.#wasChanging;
    this.#wasChanging = isChanging;
    for (const { name, state, faults } of areChangesExpected ? [] : nodes) {
      const previous = previousNodes.get(name);
      if (previous === undefined || previous.state === state || faults.length > 0) continue;
      if (this.#source.isInjecting(name)) continue;
      if (
        isExpectedState(this.log.all, {
          node: name,
          state,
          since: this.#lastPollAt - actionDurationMaxMs,
        })
      )
        continue;
      this.log.add(at, { kind: 'node', node: name, state });
    }
    this.#lastPollAt = at;
  }

  async #detectElections(status: ClusterStatus): Promise<void> {
    const leader = status.nodes.find(({ name }) => name === status.leader);
    const term = leader?.raft?.term;
    if (leader === undefined || term === undefined || term <= this.#lastElection.term) {
      this.#awaitingElectionLogSince = undefined;
      return;
    }
    const central = status.nodes.filter(isCentral);
    const resolveName = (id: string): string | undefined => this.#namesById.get(id);
    const logs = await Promise.all(
      central
        .filter(({ state }) => state === 'running')
        .map(async ({ name }) => {
          const lines = await this.#source.logLines(name, logLinesMax);
          const toHostTime = createHostTimeConverter(name, this.log.all, this.#clock.wallTime());
          return parseElectionLog(name, lines, resolveName).map((step) => ({
            ...step,
            at: toHostTime(step.at),
          }));
        }),
    );
    const names = central.map(({ name }) => name);
    for (const election of findElections(logs.flat(), this.#lastElection)) {
      const { at, ...data } = election;
      const outageStart = findOutageStart(election, this.log.all, names);
      const waitedMs =
        outageStart === undefined || election.before === null ? null : at - outageStart;
      this.log.add(at, { ...data, waitedMs });
      this.#lastElection = { at, leader: election.leader, term: election.term };
    }
    if (this.#lastElection.term >= term) {
      this.#awaitingElectionLogSince = undefined;
      return;
    }
    this.#awaitingElectionLogSince ??= this.#clock.now();
    if (this.#clock.now() - this.#awaitingElectionLogSince < logDelayMaxMs) return;
    const at = this.#clock.wallTime();
    const { leader: previousLeader } = this.#lastElection;
    const observedElection = {
      kind: 'election',
      term,
      leader: leader.name,
      before: previousLeader,
    } as const;
    this.log.add(at, { ...observedElection, waitedMs: null, steps: [] });
    this.#lastElection = { at, leader: leader.name, term };
    this.#awaitingElectionLogSince = undefined;
  }

  async #updateRates({ nodes }: ClusterStatus): Promise<void> {
    const [at, wallTime] = [this.#clock.now(), this.#clock.wallTime()];
    const previous = this.#lastCounters;
    if (previous !== undefined && at - previous.at < ratesIntervalMs) return;
    const members = nodes.filter(
      ({ raft, state, waitsForQuorum }) => raft !== null && state === 'running' && !waitsForQuorum,
    );
    const counters = await Promise.all(
      members.map(async ({ name, clientUrls: [url = ''] }) => {
        const text = await this.#source.metrics(url);
        return text === undefined ? [] : [[name, parseCounters(text)] as const];
      }),
    );
    const current = { at, members: new Map(counters.flat()) };
    this.#lastCounters = current;
    if (previous === undefined) return;
    const rates = { at: wallTime, ...computeRates(previous, current) };
    this.#broadcast({ kind: 'rates', rates });
  }
}

function markUnchecked(status: ClusterStatus, reason: string): ClusterStatus {
  const problems = [uncheckedProblem('status', notObserved(reason))];
  return {
    ...status,
    state: 'degraded',
    nodes: status.nodes.map((node) => ({ ...node, problems })),
  };
}

/** Whether the node is in `state` because of a recent fault, healed fault or action such as `stop`. */
function isExpectedState(
  events: readonly ClusterEvent[],
  { node, state, since }: { node: string; state: string; since: number },
): boolean {
  const lastFaultEvent = events.findLast(
    (event) => (event.kind === 'fault' || event.kind === 'healed') && takesDown(event.spec, node),
  );
  if (
    lastFaultEvent?.kind === 'fault' &&
    state !== 'running' &&
    eventEndTime(lastFaultEvent) >= since
  )
    return true;
  return events.some((event) => {
    if (event.at < since) return false;
    if (event.kind === 'order' && event.node === node) {
      return event.action !== (state === 'running' ? 'stop' : 'start');
    }
    const isStart = event.kind === 'healed' && state === 'running';
    return isStart && takesDown(event.spec, node);
  });
}
