// Plans the rounds of a project with several services: the aimed rounds of its replicated groups, the failure of each
// service alone, the failures of several at once, and then random rounds.
import { systemClock } from '@corral/kit';
import { narrowLayout } from '../engine/layout.js';
import type { RoundPlan, RoundSource } from '../engine/runner.js';
import { describeSituation } from '../engine/schedule.js';
import type { Round } from '../engine/schedule.js';
import { isIsolation } from '../engine/situations.js';
import { explainExcluded } from './fault-kinds.js';
import { generateRounds, listCrashesOfAll, listSituations } from './generate-schedule.js';
import type { GeneratorOptions, PrimaryKnowledge } from './generate-schedule.js';
import { generateCycles } from './mixed-rounds.js';
import { hasData, listGroups, listNodes, listTargetServices, withoutJobs } from './project.js';
import type { Service, ServiceLayout } from './project.js';
import { listCrashesWithBacklog, listSingleFailures } from './single-failures.js';
import type { SingleFailure } from './single-failures.js';

/** What a plan can find out about the running project. */
export type ProjectObserver = {
  readonly primaries: readonly string[];
  readonly hasNoPrimary: boolean;
  /** Returns the nodes whose one-shot jobs have completed. */
  listJobs(): Promise<readonly string[]>;
  /** Returns the nodes on which a service has written to its disk. */
  listDataNodes(): Promise<readonly string[]>;
  /** Whether all writes since `time` were acknowledged, although they may not have been processed yet. */
  hasQueuedWrites(time: number): boolean;
  /** Called before the first random round. */
  onRandomRounds(): void;
};

type ReplicaSet = {
  readonly group: readonly string[];
  readonly layout: ServiceLayout;
  readonly primary: PrimaryKnowledge;
  readonly isAimed: boolean;
};

export class ProjectPlan {
  /** The failures that the plan has for each service, whether or not the run has reached them. */
  singleFailures: readonly SingleFailure[] = [];
  #layout: ServiceLayout;
  #dataNodes: readonly string[] = [];
  readonly #options: GeneratorOptions;
  readonly #observer: ProjectObserver;

  constructor(layout: ServiceLayout, options: GeneratorOptions, observer: ProjectObserver) {
    this.#layout = layout;
    this.#options = options;
    this.#observer = observer;
  }

  /** With `runsInFull`, the time limit applies only after the first cycle of random rounds. */
  async create(runsInFull: boolean): Promise<RoundPlan<RoundSource>> {
    await this.#observe();
    const sets = this.#listReplicaSets();
    const aimed = sets.flatMap(({ group, layout, primary, isAimed }) => {
      const rounds = isAimed ? listSituations(layout, this.#listKinds(layout), primary) : [];
      // The other rounds may show that the group needs all its nodes, which ends a guessed isolation early.
      const isLast = ({ name = '' }: Round): number =>
        Number(primary === 'unknown' && isIsolation(name));
      return rounds.toSorted((a, b) => isLast(a) - isLast(b)).map((round) => ({ ...round, group }));
    });
    const hasCrashedAll = aimed.some(({ group }) => group.length === this.#layout.targets.length);
    const crashes = hasCrashedAll ? [] : listCrashesOfAll(this.#layout, this.#options.kinds);
    const cycles = generateCycles(
      this.#layout,
      this.#options,
      this.#dataNodes,
      sets.flatMap((set) => this.#generateGroupRounds(set)),
    );
    const planned = this.#generatePlanned(aimed, crashes, cycles.next().value);
    const later = this.#generateLater(runsInFull ? [] : planned, cycles);
    return {
      first: runsInFull ? planned : [],
      later,
      expected: [...aimed, ...crashes].flatMap((round) => describeSituation(round) ?? []),
    };
  }

  async #observe(): Promise<void> {
    this.#layout = withoutJobs(this.#layout, await this.#observer.listJobs());
    this.#dataNodes = await this.#observer.listDataNodes();
    this.singleFailures = listSingleFailures(this.#layout, this.#options.kinds, this.#dataNodes);
  }

  #listReplicaSets(): readonly ReplicaSet[] {
    const { primaries, hasNoPrimary } = this.#observer;
    const sets = listGroups(listTargetServices(this.#layout));
    return sets.map((services) => {
      const group = listNodes(services);
      const hasPrimary = group.some((node) => primaries.includes(node));
      const isStateful = hasPrimary || hasData(services, this.#dataNodes);
      return {
        group,
        layout: narrowLayout(this.#layout, group),
        primary: hasNoPrimary ? 'none' : hasPrimary ? 'known' : 'unknown',
        isAimed:
          sets.length === 1
            ? group.length > 1 || services.length > 1
            : group.length > 1 && isStateful,
      };
    });
  }

  #listKinds(layout: ServiceLayout): GeneratorOptions['kinds'] {
    return this.#options.kinds.filter(
      (kind) =>
        explainExcluded(kind, layout) === undefined &&
        (kind !== 'corrupt' || layout.targets.length > 2),
    );
  }

  /** A group without aimed rounds needs rounds of its own only for `corrupt`, which must stay within a minority. */
  #generateGroupRounds({ group, layout, primary, isAimed }: ReplicaSet): Iterator<Round, never>[] {
    const kinds = this.#listKinds(layout).filter((kind) => isAimed || kind === 'corrupt');
    // An isolation that is not aimed at a known primary is not worth repeating.
    const options = {
      ...this.#options,
      kinds,
      primary: primary === 'known' ? primary : 'none',
    } as const;
    const rounds = generateRounds(layout, options);
    return kinds.length === 0
      ? []
      : [{ next: () => ({ value: { ...rounds.next().value, group } }) }];
  }

  async *#generatePlanned(
    aimed: readonly Round[],
    crashes: readonly Round[],
    random: readonly Round[],
  ): AsyncGenerator<Round> {
    yield* this.#withoutJobs(aimed);
    const done = new Set<string>();
    const consumers: Service[] = [];
    // A service may write its first file late, so the second pass adds the power losses that the first has lacked.
    for (let pass = 0; pass < 2; pass += 1) {
      if (pass > 0) await this.#observe();
      for (const { mode, isWhole, services, round } of this.singleFailures) {
        const key = JSON.stringify(round);
        if (done.has(key)) continue;
        done.add(key);
        const since = systemClock.now();
        yield* this.#withoutJobs([round]);
        const isPause = mode === 'silence' && round.faults[0]?.unit === undefined;
        if (isPause && isWhole && this.#observer.hasQueuedWrites(since))
          consumers.push(...services);
      }
    }
    const { kinds } = this.#options;
    yield* this.#withoutJobs(
      listCrashesWithBacklog(this.#layout, kinds, this.#dataNodes, consumers),
    );
    yield* this.#withoutJobs(crashes);
    this.#observer.onRandomRounds();
    yield* this.#withoutJobs(random);
  }

  async *#generateLater(
    planned: RoundSource,
    cycles: Iterator<readonly Round[], never>,
  ): AsyncGenerator<Round> {
    yield* planned;
    while (this.#layout.targets.length > 0) {
      const cycle = cycles.next().value;
      if (cycle.length === 0) return;
      yield* this.#withoutJobs(cycle);
    }
  }

  /** Spares the jobs that have completed since the rounds were planned. */
  async *#withoutJobs(rounds: readonly Round[]): AsyncGenerator<Round> {
    for (const round of rounds) {
      const jobs = await this.#observer.listJobs();
      this.#layout = withoutJobs(this.#layout, jobs);
      const faults = round.faults
        .map((fault) => ({ ...fault, nodes: fault.nodes.filter((node) => !jobs.includes(node)) }))
        .filter(({ nodes }) => nodes.length > 0);
      if (faults.length > 0 && round.group?.some((node) => jobs.includes(node)) !== true)
        yield { ...round, faults };
    }
  }
}
