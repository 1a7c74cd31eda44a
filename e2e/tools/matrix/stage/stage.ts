// `ScenarioContext` holds everything that a scenario works with, including its cluster, workloads
// and leader history, and collects its observations. A scenario that changes anything outside the
// cluster's fault API must register a cleanup with `defer`.
import type {
  ApiName,
  Cluster,
  FaultSpec,
  RuntimeKind,
  Workload,
  WorkloadOptions,
} from '@corral/cluster';
import type { Prng } from '@corral/kit';
import { errorMessage, systemClock } from '@corral/kit';
import type { World } from '../../../support/world.js';
import { centralNames } from '../../../support/world.js';
import { ProcessorShare, isWithin, onBusyMachine, slowdownMax } from './figure.js';
import type { Figure } from './figure.js';
import { Leaders } from './leaders.js';
import { lifeOf, storePid } from './process-facts.js';
import { until } from './until.js';
import { Watcher } from './watcher.js';

/** A generous timeout for events that must happen eventually. Time limits are checked separately. */
export const patienceMs = 60_000;
const slowWriteMs = 30;
/** The slowdown at which a violation's message mentions the host's load. */
const busy = 1.5;

export type StageOptions = {
  readonly world: World;
  readonly runtime: RuntimeKind;
  /** The API that the clients use. */
  readonly api: ApiName;
  readonly seed: number;
  readonly prng: Prng;
  /** The duration of scenarios that run for a set time. If undefined, each uses its own default. */
  readonly minutes: number | undefined;
  /** Reports the progress of a long scenario. */
  readonly say: (text: string) => void;
};

export class Stage {
  readonly world: World;
  readonly cluster: Cluster;
  readonly runtime: RuntimeKind;
  readonly api: ApiName;
  readonly seed: number;
  readonly prng: Prng;
  readonly minutes: number | undefined;
  readonly say: (text: string) => void;
  readonly leaders: Leaders;
  readonly loads: Workload[] = [];
  readonly watchers: Watcher[] = [];
  readonly figures: Figure[] = [];
  readonly notes: string[] = [];
  readonly reasons: string[] = [];
  /** Exceeded limits that would be violations on an idle host. */
  readonly unjudged: string[] = [];
  /** Set if injecting a fault showed that this host does not support it. */
  unavailable: string | undefined;
  readonly #share = new ProcessorShare();
  readonly #undo: (() => Promise<unknown>)[] = [];

  constructor(options: StageOptions) {
    this.world = options.world;
    this.cluster = options.world.cluster;
    this.runtime = options.runtime;
    this.api = options.api;
    this.seed = options.seed;
    this.prng = options.prng;
    this.minutes = options.minutes;
    this.say = options.say;
    this.leaders = new Leaders(this.cluster);
  }

  /** Returns the names of the central nodes, with the leader first. */
  async names(): Promise<string[]> {
    await this.world.leader();
    return centralNames(await this.cluster.status({ units: false }));
  }

  /**
   * Starts a workload and, unless `watched` is false, watchers for its keys. Resolves after the
   * first writes are acknowledged. With the v3 API, the first call also starts a lock workload. All
   * of them are checked at the end of the scenario.
   */
  async load(options: WorkloadOptions & { readonly watched?: boolean } = {}): Promise<Workload> {
    const { watched = true, ...work } = options;
    const { api, seed } = this;
    const isV3 = api === 'v3';
    const isFirst = this.loads.length === 0;
    const watchers = isV3 && watched ? 2 : 0;
    const load = this.cluster.workload({ api, seed, watchers, ...work });
    this.loads.push(load);
    await load.start();
    if (isV3 && isFirst) {
      const through = work.through === undefined ? {} : { through: work.through };
      const locks = this.cluster.workload({ api, seed, keys: 'lock', ...through });
      this.loads.push(locks);
      await locks.start();
    }
    if (watched && !isV3)
      this.watchers.push(await Watcher.start(await this.world.client(), load, 'watcher'));
    await this.progress(load, 20);
    return load;
  }

  /** Waits until `count` more writes are acknowledged. The timeout grows with `count`, to allow for a busy host. */
  progress(load: Workload, count: number): Promise<void> {
    return load.progress(count, patienceMs + count * slowWriteMs);
  }

  /** Sends SIGKILL to all processes of a node, and verifies that its etcd process is gone. */
  kill(node: string): Promise<void> {
    return this.#strike(node, 'kill', 'gone');
  }

  /** Sends SIGSTOP to all processes of a node, and verifies that its etcd process is stopped. */
  pause(node: string): Promise<void> {
    return this.#strike(node, 'pause', 'still');
  }

  /** Injects a fault of any kind. Kills and pauses are verified, as in `kill` and `pause`. */
  async inject(spec: FaultSpec): Promise<void> {
    if (spec.kind === 'kill') await this.kill(spec.node);
    else if (spec.kind === 'pause') await this.pause(spec.node);
    else await this.cluster.inject(spec);
  }

  /**
   * Adds a fault to the timeline that the scenario injected and verified itself, outside the
   * cluster's fault API.
   */
  broke(what: string): void {
    this.cluster.timeline.note(systemClock.now(), what, 'fault');
  }

  /** The faults that were in effect, without node names. The cluster verifies a cut link by probing it. */
  get injected(): readonly string[] {
    const faults = this.cluster.timeline.marks.filter(({ kind }) => kind === 'fault');
    return faults.map(({ text }) => text.replace(/ [nw]\d.*/, ''));
  }

  /** Records a metric, and a violation if it is outside `limits`. Time limits are given for an idle host. */
  saw(what: string, value: number, unit = '', bound: Pick<Figure, 'most' | 'least'> = {}): void {
    const { slowdown } = this;
    const figure = onBusyMachine({ what, value: rounded(value), unit, ...bound }, slowdown);
    this.figures.push(figure);
    if (isWithin(figure)) return;
    const { most, least } = bound;
    const wanted = most === undefined ? `at least ${least ?? ''}` : `at most ${rounded(most)}`;
    if (unit === 'ms' && most !== undefined && slowdown > slowdownMax) {
      this.unjudged.push(`${what}: ${figure.value} ms, expected at most ${rounded(most)}`);
      return;
    }
    const isBusy = unit === 'ms' && slowdown >= busy;
    const but = isBusy ? `, and the host was ${rounded(slowdown)} times slower than when idle` : '';
    this.reasons.push(`${what}: ${`${figure.value} ${unit}`.trim()}, expected ${wanted}${but}`);
  }

  /**
   * Records a count of leader or term changes, and checks it against `max`. On a very busy host an
   * excess is only inconclusive, because a leader that gets no CPU for an election timeout is
   * rightly replaced.
   */
  lasts(what: string, changes: number, most = 0): void {
    const isCalm = this.slowdown < slowdownMax;
    this.saw(what, changes, '', isCalm ? { most } : {});
    if (isCalm || changes <= most) return;
    this.unjudged.push(`${what}: ${changes}, expected at most ${most}`);
  }

  /** How many times slower the host has been than when idle, since the scenario started. */
  get slowdown(): number {
    return this.#share.slowdown;
  }

  /** Records `description` as a note if `condition` is true, and as a violation otherwise. */
  holds(what: string, isSo: boolean, seen = 'false'): void {
    if (isSo) this.notes.push(what);
    else this.reasons.push(`${what}: ${seen}`);
  }

  /** Registers a cleanup that runs when the scenario ends, even if it throws. Cleanups run in reverse order. */
  undo(end: () => Promise<unknown>): void {
    this.#undo.push(end);
  }

  /** Runs all cleanups. A failed cleanup is recorded as a violation and does not stop the others. */
  async undoAll(): Promise<void> {
    for (let end = this.#undo.pop(); end !== undefined; end = this.#undo.pop()) {
      await end().catch((error: unknown) => {
        this.reasons.push(`cleanup failed: ${errorMessage(error)}`);
      });
    }
  }

  /** Stops the leader tracker, the workloads and the watchers. */
  async end(): Promise<void> {
    await this.leaders.stop();
    await Promise.all([
      ...this.loads.map((load) => load.halt()),
      ...this.watchers.map((one) => one.end()),
    ]);
  }

  sleep(ms: number): Promise<void> {
    return systemClock.sleep(ms);
  }

  /** Runs `action` and returns its duration. */
  async time(act: () => Promise<unknown>): Promise<number> {
    const begun = systemClock.now();
    await act();
    return systemClock.now() - begun;
  }

  /** Injects the fault, and rejects unless the node's etcd process reaches `expectedState`. */
  async #strike(node: string, kind: 'kill' | 'pause', wanted: 'gone' | 'still'): Promise<void> {
    // A node that is already down has no pid.
    const pid = await storePid(this, node).catch(() => undefined);
    await this.cluster.inject({ kind, node });
    if (pid === undefined) return;
    await until(`etcd on ${node} to be ${wanted} after ${kind}`, () => lifeOf(pid) === wanted);
  }
}

function rounded(value: number): number {
  return Math.abs(value) < 10 ? Math.round(value * 10) / 10 : Math.round(value);
}
