// Polls a cluster for its status, its elections and its write rate, as long as anyone is watching.
// The daemon reports faults and node actions to it as they happen.
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { FaultRecord } from '@corral/trials';
import type { InspectOptions } from '../../model/runtime/runtime.js';
import { isElecting } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { electionsOf, outageBegin, readSteps } from './elections.js';
import { EventLog, newsInOrder } from './event-log.js';
import { doneAt, inOrderOfTime } from '../../model/news/event-times.js';
import type { ClusterEvent, ClusterNews, Happening, Past } from '../../model/news/news.js';
import { ratesOf, readCounters } from './rates.js';
import type { Counters } from './rates.js';

export type Sights = {
  status(options: InspectOptions): Promise<ClusterStatus>;
  faults(): readonly FaultRecord[];
  /** Whether nodes are being started and stopped because of a deliberate change to the cluster. */
  isChanging(): boolean;
  /** Whether a fault is being injected into the node. Its event is recorded once the injection has finished. */
  isBreaking(node: string): boolean;
  /** Returns the last lines of a running node's etcd log. */
  logLines(node: string, count: number): Promise<readonly string[]>;
  /** Returns the body of a member's /metrics, or undefined if the member does not respond. */
  metrics(clientUrl: string): Promise<string | undefined>;
};

const pauseMs = { calm: 1_000, moving: 50 };
const ratesMs = 2_000;
/** Unit states are refreshed on every tenth poll. The other polls may use cached states. */
const looksPerUnits = 10;
/**
 * More lines than a member logs over several elections. The limit matters because a member may run
 * for weeks before anyone watches.
 */
const logLines = 2_000;
/** How long log lines may lag behind the status. */
const logLateMs = 1_000;
const movingMs = 3_000;
/** How long a node may take to complete a requested action. */
const orderMs = 60_000;

export class Observer {
  readonly log: EventLog;
  readonly #sights: Sights;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #watchers = new Set<(news: ClusterNews) => void>();
  readonly #names = new Map<string, string>();
  #standing: Extract<ClusterNews, { readonly kind: 'status' }> | undefined;
  #shown = '';
  #looks = 0;
  #wasChanging = false;
  /** The wall time of the last poll, which may be long ago. */
  #lookedAt = 0;
  #lastLook: Promise<void> = Promise.resolve();
  #isRunning = false;
  #wake: () => void = () => undefined;
  /** The monotonic time until which the cluster is polled at the fast interval. */
  #movingUntil = 0;
  /** The last election that was recorded. */
  #won: { readonly at: number; readonly leader: string | null; readonly term: number };
  /** The monotonic time since which the status has shown a leader whose election is in no log. */
  #unexplainedSince: number | undefined;
  #counted: { readonly at: number; readonly members: ReadonlyMap<string, Counters> } | undefined;

  /**
   * Elections before `since` (milliseconds since the epoch) are not recorded. This excludes those
   * from before the cluster was last stopped.
   */
  constructor(options: { sights: Sights; clock: Clock; logger: Logger; since: number }) {
    this.#sights = options.sights;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.log = new EventLog(options.clock.wallTime());
    this.#won = { at: options.since, leader: null, term: 0 };
  }

  /**
   * Records an event and polls faster for a while, because the cluster is likely to change. `at` is
   * the time at which the event started.
   */
  tell(happening: Happening, at?: number): void {
    const now = this.#clock.wallTime();
    if (at === undefined || at >= now) this.log.add(now, happening);
    else this.log.add(at, happening, now - at);
    this.#movingUntil = this.#clock.now() + movingMs;
    this.#wake();
  }

  /**
   * Returns the events after the ID `after`. With `elections`, it first polls for elections that
   * have finished by now.
   */
  async past(after: number, elections: boolean): Promise<Past> {
    if (elections) await this.#look();
    while (elections && this.#unexplainedSince !== undefined) {
      await this.#clock.sleep(pauseMs.moving);
      await this.#look();
    }
    const past = this.log.after(after);
    return elections ? { ...past, events: inOrderOfTime(past.events) } : past;
  }

  /**
   * Emits the current status, then the events after the ID `after` (by default only new ones),
   * until `signal` aborts.
   */
  async watch(
    { after }: { readonly after?: number | undefined },
    emit: (news: ClusterNews) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const from = after ?? this.log.nextId - 1;
    const isFirst = this.#watchers.size === 0 || this.#standing === undefined;
    if (isFirst) {
      // Nothing polls while nobody watches, so the last status and counters are stale.
      this.#counted = undefined;
      await this.#look();
    }
    if (signal.aborted) return;
    if (this.#standing !== undefined) emit(this.#standing);
    const { events, isWhole } = this.log.after(from);
    if (!isWhole) emit({ kind: 'missed', first: events[0]?.id ?? this.log.nextId });
    for (const news of newsInOrder(events)) emit(news);
    const stop = this.log.listen((event) => emit({ kind: 'event', event }));
    this.#watchers.add(emit);
    if (!this.#isRunning) void this.#run();
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
    });
    stop();
    this.#watchers.delete(emit);
    if (this.#watchers.size === 0) this.#wake();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (;;) {
      const isMoving =
        this.#clock.now() < this.#movingUntil ||
        this.#unexplainedSince !== undefined ||
        (this.#standing !== undefined && isElecting(this.#standing.status));
      await this.#pause(isMoving ? pauseMs.moving : pauseMs.calm);
      if (this.#watchers.size === 0) break;
      await this.#look().catch((error: unknown) => {
        this.#logger.warn('failed to poll the cluster status', { error: errorMessage(error) });
      });
    }
    this.#isRunning = false;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(ms, () => resolve());
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  /** Serializes polls. Of two concurrent polls, the older could finish last and report a stale status. */
  #look(): Promise<void> {
    const look = this.#lastLook.then(() => this.#lookNow());
    this.#lastLook = look.catch(() => undefined);
    return look;
  }

  async #lookNow(): Promise<void> {
    const asTold = this.#looks % looksPerUnits !== 0;
    this.#looks += 1;
    const status = await this.#sights.status({ units: true, asTold });
    for (const { memberId, name } of status.nodes) {
      if (memberId !== null) this.#names.set(memberId, name);
    }
    this.#tellNodes(status);
    const faults = this.#sights.faults();
    this.#standing = { kind: 'status', status, faults };
    const shown = JSON.stringify([status, faults]);
    if (shown !== this.#shown) this.#spread(this.#standing);
    this.#shown = shown;
    await Promise.all([this.#tellElections(status), this.#tellRates(status)]);
  }

  #spread(news: ClusterNews): void {
    for (const emit of this.#watchers) emit(news);
  }

  /** Records the nodes whose state changed without a fault or a requested action. */
  #tellNodes({ nodes }: ClusterStatus): void {
    const before = new Map(this.#standing?.status.nodes.map((node) => [node.name, node]));
    const at = this.#clock.wallTime();
    const isChanging = this.#sights.isChanging();
    // A change that was in progress at the last poll may have affected nodes before it finished.
    const isMeantForAll = isChanging || this.#wasChanging;
    this.#wasChanging = isChanging;
    for (const { name, state, faults } of isMeantForAll ? [] : nodes) {
      const last = before.get(name);
      if (last === undefined || last.state === state || faults.length > 0) continue;
      if (this.#sights.isBreaking(name)) continue;
      if (isMeant(this.log.all, { node: name, state, since: this.#lookedAt - orderMs })) continue;
      this.log.add(at, { kind: 'node', node: name, state });
    }
    this.#lookedAt = at;
  }

  async #tellElections(status: ClusterStatus): Promise<void> {
    const leader = status.nodes.find(({ name }) => name === status.leader);
    const term = leader?.raft?.term;
    if (leader === undefined || term === undefined || term <= this.#won.term) {
      this.#unexplainedSince = undefined;
      return;
    }
    const central = status.nodes.filter(({ role }) => role === 'central');
    const nameOf = (id: string): string | undefined => this.#names.get(id);
    const logs = await Promise.all(
      central
        .filter(({ state }) => state === 'running')
        .map(async ({ name }) =>
          readSteps(name, await this.#sights.logLines(name, logLines), nameOf),
        ),
    );
    const names = central.map(({ name }) => name);
    for (const election of electionsOf(logs.flat(), this.#won)) {
      const { at, ...happening } = election;
      const begin = outageBegin(election, this.log.all, names);
      const waitedMs = begin === undefined || election.before === null ? null : at - begin;
      this.log.add(at, { ...happening, waitedMs });
      this.#won = { at, leader: election.leader, term: election.term };
    }
    if (this.#won.term >= term) {
      this.#unexplainedSince = undefined;
      return;
    }
    this.#unexplainedSince ??= this.#clock.now();
    if (this.#clock.now() - this.#unexplainedSince < logLateMs) return;
    const at = this.#clock.wallTime();
    const { leader: before } = this.#won;
    const seen = { kind: 'election', term, leader: leader.name, before } as const;
    this.log.add(at, { ...seen, waitedMs: null, steps: [] });
    this.#won = { at, leader: leader.name, term };
    this.#unexplainedSince = undefined;
  }

  async #tellRates({ nodes }: ClusterStatus): Promise<void> {
    const [at, wallTime] = [this.#clock.now(), this.#clock.wallTime()];
    const last = this.#counted;
    if (last !== undefined && at - last.at < ratesMs) return;
    const members = nodes.filter(
      ({ raft, state, waitsForQuorum }) => raft !== null && state === 'running' && !waitsForQuorum,
    );
    const told = await Promise.all(
      members.map(async ({ name, clientUrls: [url = ''] }) => {
        const text = await this.#sights.metrics(url);
        return text === undefined ? [] : [[name, readCounters(text)] as const];
      }),
    );
    const now = { at, members: new Map(told.flat()) };
    this.#counted = now;
    if (last === undefined) return;
    const rates = { at: wallTime, ...ratesOf(last, now) };
    this.#spread({ kind: 'rates', rates });
  }
}

/** Whether a recent fault, healing or action explains why the node is in this state. */
function isMeant(
  events: readonly ClusterEvent[],
  { node, state, since }: { node: string; state: string; since: number },
): boolean {
  const ofFaults = events.findLast(
    (event) =>
      (event.kind === 'fault' || event.kind === 'healed') &&
      'node' in event.spec &&
      event.spec.node === node,
  );
  if (ofFaults?.kind === 'fault' && state !== 'running' && doneAt(ofFaults) >= since) return true;
  return events.some((event) => {
    if (event.at < since) return false;
    if (event.kind === 'order' && event.node === node) {
      return event.action !== (state === 'running' ? 'stop' : 'start');
    }
    const isStart = event.kind === 'healed' && state === 'running';
    return isStart && 'node' in event.spec && event.spec.node === node;
  });
}
