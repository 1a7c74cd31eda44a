// Supplies the rounds of a check of the user's project: the planned rounds, random ones, and at last the changes of
// addresses. It plans again before each round, because jobs complete and services write their first file late.
import { systemClock } from '@corral/kit';
import { nameRound } from '../engine/coverage.js';
import { warmUpMsMax } from '../engine/runner.js';
import type { RoundPlan, RoundSource } from '../engine/runner.js';
import type { Round } from '../engine/schedule.js';
import type { Gap } from '../report/facts.js';
import type { ContainerObserver } from './checked-service.js';
import { listAvailableKinds } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import type { GeneratorOptions } from './group-rounds.js';
import { generateCycles } from './mixed-rounds.js';
import { listIpChanges, listPlanGaps, listPlannedRounds } from './planned-rounds.js';
import type { ProjectFacts } from './project-facts.js';
import { listTargetServices, withoutJobs } from './project.js';
import type { ServiceLayout } from './project.js';

/** What a plan can find out about the running project. */
export type ProjectObserver = Pick<ProjectFacts, 'primaries' | 'hasNoPrimary'> & {
  readonly service: Pick<
    ContainerObserver,
    'listJobs' | 'listDataNodes' | 'listPowerSets' | 'listServerNodes'
  >;
  /** Whether all writes since `time` were acknowledged, although they may not have been processed yet. */
  hasQueuedWrites(time: number): boolean;
  /** Returns how long the requests took to succeed again after the last round. */
  getRecoveryMs(): number;
  /** Called before the first random round. */
  onRandomRounds(): void;
};

export type PlanOptions = Omit<GeneratorOptions, 'primary'> & {
  readonly forMs: number;
  /** Runs every planned round in full, and one cycle of random rounds, even if that takes longer than `forMs`. */
  readonly runsAllSituations?: boolean | undefined;
  /** How long the service was left alone after its setup. That counts toward the rest before the first round. */
  readonly idleMs?: number | undefined;
  /** When the clients began to send the requests that precede the first fault. */
  readonly servingSince: number;
};

/** The rest before a first round that is a situation. A service may accept writes before its nodes have all found each other. */
const settleMs = 6_000;
/** The number of average rounds by which a random round may delay the last ones. */
const spareRounds = 2;

export class FaultPlan implements RoundPlan<RoundSource> {
  readonly first: RoundSource = [];
  readonly later?: RoundSource;
  readonly servingSince: number;
  readonly #options: PlanOptions;
  readonly #observer: ProjectObserver;
  /** The names of the planned rounds that have had their turn. */
  readonly #done = new Set<string>();
  /** Set once the changes of addresses have begun. No other round may follow them, so none is expected any more. */
  #isLastPhase = false;
  #startedAt = 0;
  #roundCount = 0;
  #facts: ProjectFacts;

  /** `options.kinds` are the requested kinds of faults, whether or not the layout allows them. */
  constructor(layout: ServiceLayout, options: PlanOptions, observer: ProjectObserver) {
    const { primaries, hasNoPrimary } = observer;
    this.servingSince = options.servingSince;
    this.#options = options;
    this.#observer = observer;
    this.#facts = {
      layout,
      kinds: listAvailableKinds(options.kinds, layout),
      primaries,
      hasNoPrimary,
      dataNodes: layout.diskTargets,
      powerSets: [],
      serverNodes: undefined,
      consumerNodes: [],
      startMs: 0,
    };
    if (options.runsAllSituations === true) this.first = this.#generate();
    else this.later = this.#generate();
  }

  get expected(): readonly string[] {
    const planned = listPlannedRounds(this.#facts)
      .map(nameRound)
      .filter((name) => !this.#isLastPhase || this.#done.has(name));
    return [...planned, ...this.#listRandomKinds(), ...listIpChanges(this.#facts).map(nameRound)];
  }

  get gaps(): readonly Gap[] {
    return listPlanGaps(this.#facts, this.#options.kinds);
  }

  /** Looks at the running project. Call this before the run. */
  async prepare(): Promise<void> {
    await Promise.all([this.#observeJobs(), this.#observeData()]);
  }

  async *#generate(): AsyncGenerator<Round> {
    this.#startedAt = systemClock.now();
    yield* this.#generatePlanned(listPlannedRounds);
    await this.#observeServers();
    this.#observer.onRandomRounds();
    yield* this.#generateRandom();
    await Promise.all([this.prepare(), this.#observeServers()]);
    yield* this.#generatePlanned(listPlannedRounds);
    // An application that resolves a name only once fails here for good, which would hide any later finding.
    this.#isLastPhase = true;
    yield* this.#generatePlanned(listIpChanges);
  }

  async *#generatePlanned(list: (facts: ProjectFacts) => readonly Round[]): AsyncGenerator<Round> {
    const findNext = () => list(this.#facts).find((round) => !this.#done.has(nameRound(round)));
    for (let round = findNext(); round !== undefined; round = findNext()) {
      this.#done.add(nameRound(round));
      const since = systemClock.now();
      yield this.#count(round);
      this.#observeConsumers(round, since);
      this.#observeStart(round);
      await this.#observeJobs();
      // The search for data takes time, so it runs only where its result can still change a round.
      const mayMatter = findNext()?.faults.some(({ kind }) => kind === 'power-loss') ?? true;
      if (mayMatter && !this.#isLastPhase) await this.#observeData();
    }
  }

  /** Each pass of the loop yields a round or has found a new job, so it cannot spin. */
  async *#generateRandom(): AsyncGenerator<Round> {
    const restart = () => generateCycles(this.#facts, this.#options, this.#listRandomKinds());
    let cycles = restart();
    let rounds = [...cycles.next().value];
    let isRequired = this.#options.runsAllSituations === true;
    while (rounds.length > 0 && (isRequired || this.#hasTime())) {
      if (await this.#observeJobs()) [cycles, rounds] = [restart(), []];
      else {
        yield* rounds.splice(0, 1).map((round) => this.#count(round));
        isRequired &&= rounds.length > 0;
      }
      if (rounds.length === 0) rounds = [...cycles.next().value];
    }
  }

  /** The clients have just run without faults, so only a situation needs a rest before the first round. */
  #count(round: Round): Round {
    const { idleMs = 0, forMs } = this.#options;
    this.#roundCount += 1;
    if (this.#roundCount > 1) return round;
    const restMs = Math.min(settleMs - idleMs, Math.round(forMs / 10));
    return { ...round, restMs: round.name === undefined ? 0 : restMs };
  }

  /** A time limit must leave room for the changes of addresses, their rests, and a repetition of the baseline. */
  #hasTime(): boolean {
    const elapsedMs = systemClock.now() - this.#startedAt;
    const lastRounds = this.later === undefined ? 0 : listIpChanges(this.#facts).length;
    const baselineMs = this.#startedAt - this.servingSince;
    const roundMs = elapsedMs / Math.max(1, this.#roundCount) + Math.min(baselineMs, warmUpMsMax);
    const reserveMs = lastRounds === 0 ? 0 : baselineMs + (lastRounds + spareRounds) * roundMs;
    return elapsedMs + reserveMs < this.#options.forMs;
  }

  /** Returns the kinds of faults that only a random round can inject. */
  #listRandomKinds(): readonly ServiceFaultKind[] {
    // The refusals of the planned rounds stand for services that are down, and not for a requested `refuse`.
    const faults = listPlannedRounds(this.#facts)
      .flatMap((round) => round.faults)
      .filter(({ kind }) => kind !== 'refuse');
    return this.#facts.kinds.filter(
      (kind) => kind !== 'ip-change' && faults.every((fault) => fault.kind !== kind),
    );
  }

  /** Returns whether another job has completed. */
  async #observeJobs(): Promise<boolean> {
    const jobs = await this.#observer.service.listJobs();
    if (!this.#facts.layout.services.some(({ nodes }) => nodes.some((node) => jobs.includes(node))))
      return false;
    const layout = withoutJobs(this.#facts.layout, jobs);
    this.#update({ layout, kinds: listAvailableKinds(this.#options.kinds, layout) });
    return true;
  }

  async #observeData(): Promise<void> {
    const [dataNodes, powerSets] = await Promise.all([
      this.#observer.service.listDataNodes(),
      this.#observer.service.listPowerSets(),
    ]);
    this.#update({ dataNodes, powerSets });
  }

  async #observeServers(): Promise<void> {
    if (!this.#facts.kinds.includes('ip-change')) return;
    const nodes = await this.#observer.service.listServerNodes();
    this.#update({ serverNodes: [...(this.#facts.serverNodes ?? []), ...nodes] });
  }

  /** A whole service without which writes are still acknowledged, but not processed, consumes a queue. */
  #observeConsumers({ name, faults: [fault] }: Round, since: number): void {
    if (name !== undefined || fault?.kind !== 'pause' || fault.unit !== undefined) return;
    const { layout, consumerNodes } = this.#facts;
    const paused = listTargetServices(layout).flatMap(({ nodes }) =>
      nodes.every((node) => fault.nodes.includes(node)) ? nodes : [],
    );
    if (this.#observer.hasQueuedWrites(since))
      this.#update({ consumerNodes: [...consumerNodes, ...paused] });
  }

  /** After the crash of a store, the recovery shows how slowly its clients reconnect, and not how fast it starts. */
  #observeStart({ name, faults: [fault] }: Round): void {
    const { dataNodes, startMs } = this.#facts;
    if (name !== undefined || fault?.kind !== 'kill-unit') return;
    if (!fault.nodes.some((node) => dataNodes.includes(node)))
      this.#update({ startMs: Math.max(startMs, this.#observer.getRecoveryMs()) });
  }

  #update(facts: Partial<ProjectFacts>): void {
    this.#facts = { ...this.#facts, ...facts };
  }
}
