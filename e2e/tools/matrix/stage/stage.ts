// Where a row plays: a cluster of its own, clients at work on it, who has led it, and what the row saw
// there. What a row breaks by other means than the cluster's faults it undoes with `defer`.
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

/** For what has to come, where it is judged elsewhere how soon. */
export const patienceMs = 60_000;
const slowWriteMs = 30;
/** Worth a word. */
const busy = 1.5;

export type StageOptions = {
  readonly world: World;
  readonly runtime: RuntimeKind;
  /** By which clients ask. */
  readonly api: ApiName;
  readonly seed: number;
  readonly prng: Prng;
  /** How long rows that go on for a while do so; undefined = as short as is of use. */
  readonly minutes: number | undefined;
  /** Tells people what goes on in a row that takes long. */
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
  /** What would be broken promises on a machine of one's own. */
  readonly unjudged: string[] = [];
  /** Why this machine cannot do what the row asks of it, as far as only trying could tell. */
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

  /** Names of the central nodes, leader first. */
  async names(): Promise<string[]> {
    await this.world.leader();
    return centralNames(await this.cluster.status({ units: false }));
  }

  /**
   * Sets clients to work, and one that watches all that they write; resolves when the first writes are
   * through. With the v3 API others take locks beside the first of them. All of it is judged at the end.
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

  /** Resolves when so many more writes have been acknowledged; on a busy machine that may take long. */
  progress(load: Workload, count: number): Promise<void> {
    return load.progress(count, patienceMs + count * slowWriteMs);
  }

  /** SIGKILL to everything on a node; its store is looked for afterwards. */
  kill(node: string): Promise<void> {
    return this.#strike(node, 'kill', 'gone');
  }

  /** SIGSTOP to everything on a node; its store is looked at afterwards. */
  pause(node: string): Promise<void> {
    return this.#strike(node, 'pause', 'still');
  }

  /** Any fault, with the look that kills and pauses get. */
  async inject(spec: FaultSpec): Promise<void> {
    if (spec.kind === 'kill') await this.kill(spec.node);
    else if (spec.kind === 'pause') await this.pause(spec.node);
    else await this.cluster.inject(spec);
  }

  /** Something broken by other means than the cluster's faults, and seen to be so. */
  broke(what: string): void {
    this.cluster.timeline.note(systemClock.now(), what, 'fault');
  }

  /** Each fault that was in force, without the names of nodes. Links are probed when they are cut. */
  get injected(): readonly string[] {
    const faults = this.cluster.timeline.marks.filter(({ kind }) => kind === 'fault');
    return faults.map(({ text }) => text.replace(/ [nw]\d.*/, ''));
  }

  /** A figure, and what was promised for it on a machine of one's own. */
  saw(what: string, value: number, unit = '', bound: Pick<Figure, 'most' | 'least'> = {}): void {
    const { slowdown } = this;
    const figure = onBusyMachine({ what, value: rounded(value), unit, ...bound }, slowdown);
    this.figures.push(figure);
    if (isWithin(figure)) return;
    const { most, least } = bound;
    const wanted = most === undefined ? `at least ${least ?? ''}` : `at most ${rounded(most)}`;
    if (unit === 'ms' && most !== undefined && slowdown > slowdownMax) {
      this.unjudged.push(`${what}: ${figure.value} ms, promised at most ${rounded(most)}`);
      return;
    }
    const isBusy = unit === 'ms' && slowdown >= busy;
    const but = isBusy ? `, and the machine was ${rounded(slowdown)} times as slow` : '';
    this.reasons.push(`${what}: ${`${figure.value} ${unit}`.trim()}, promised ${wanted}${but}`);
  }

  /**
   * How often something changed that lasts while every member gets a processor in time. A leader that
   * waits for one as long as an election time-out is replaced, and has to be: that proves nothing.
   */
  lasts(what: string, changes: number, most = 0): void {
    const isCalm = this.slowdown < slowdownMax;
    this.saw(what, changes, '', isCalm ? { most } : {});
    if (isCalm || changes <= most) return;
    this.unjudged.push(`${what}: ${changes}, promised at most ${most}`);
  }

  /** How many times as long as on a machine of one's own things took since the row began. */
  get slowdown(): number {
    return this.#share.slowdown;
  }

  /** Something that has to be so, in the words of the promise. */
  holds(what: string, isSo: boolean, seen = 'it is not so'): void {
    if (isSo) this.notes.push(what);
    else this.reasons.push(`${what}: ${seen}`);
  }

  /** Runs when the row is over, the latest first, whatever happened. */
  undo(end: () => Promise<unknown>): void {
    this.#undo.push(end);
  }

  /** What cannot be undone is told, and keeps nothing else from it. */
  async undoAll(): Promise<void> {
    for (let end = this.#undo.pop(); end !== undefined; end = this.#undo.pop()) {
      await end().catch((error: unknown) => {
        this.reasons.push(`not undone: ${errorMessage(error)}`);
      });
    }
  }

  /** Nobody works, watches or looks any more, whatever happened. */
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

  /** Milliseconds that something took. */
  async time(act: () => Promise<unknown>): Promise<number> {
    const begun = systemClock.now();
    await act();
    return systemClock.now() - begun;
  }

  /** Rejects when the store of the node does not become what the fault makes of it. */
  async #strike(node: string, kind: 'kill' | 'pause', wanted: 'gone' | 'still'): Promise<void> {
    // There is none on a node that is down already.
    const pid = await storePid(this, node).catch(() => undefined);
    await this.cluster.inject({ kind, node });
    if (pid === undefined) return;
    await until(`the store of ${node} to be ${wanted} after ${kind}`, () => lifeOf(pid) === wanted);
  }
}

function rounded(value: number): number {
  return Math.abs(value) < 10 ? Math.round(value * 10) / 10 : Math.round(value);
}
