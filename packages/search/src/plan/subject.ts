// One test within a search: its baseline runs, the faults that follow from them, and what came of those.
import { applyVocabulary } from '@corral/witness';
import type { RequestFault, RecordedRequest, KeyVocabulary } from '@corral/witness';
import type { Test } from '../runners/runner.js';
import type { TestRun } from '../runs/test-run.js';
import type { Outcome, PlainRuns } from '../runs/examine.js';
import { formatFaultId } from '../runs/fault-id.js';
import type { Choice, Protocol } from '../runs/protocol.js';
import { shapeOf, vocabularyOf } from './shapes.js';

/** A word of a key that is not in all of them is random. */
const baselinesWanted = 3;
/** Each one more makes all outcomes of the test be assessed again. */
const referencesMost = 8;
/** Clients pause by themselves after a fault: npm's `etcd3` for 5 s, Python's gRPC for 10 s. */
const patienceMs = 20_000;

/** Why a test gets no faults, or no more. */
export type Aside = {
  readonly reason:
    | 'fails-alone'
    | 'flaky'
    | 'racy'
    | 'retried'
    | 'skipped'
    | 'not-run'
    | 'too-slow';
  readonly shown: TestRun;
};

/** A fault that is still to try. */
export type Planned = {
  readonly failure: RequestFault;
  /** `case`: the first of its class in this test. `similar`: another one. `pair`: two in a row. */
  readonly depth: 'case' | 'similar' | 'pair';
  readonly tier: number;
  /** The same for this kind of fault at like requests of all tests. */
  readonly shape: string;
  /** In the baseline; undefined for a fault that hits no request. */
  readonly request: RecordedRequest | undefined;
};

/** A fault that was tried. */
export type Trial = {
  outcome: Outcome;
  readonly planned: Planned;
  /** The fault has its name by this one. */
  readonly vocabulary: KeyVocabulary;
  /** Further runs with the fault, which the protocol's examiner has asked for. */
  readonly repeats: TestRun[];
  /** It has been repeated for a proof, whatever came of that. */
  isConfirmed?: boolean;
};

export class Subject {
  /** Undefined for the whole command. */
  readonly test: Test | undefined;
  /** The test that it is a part of, unless that is known to fail. */
  parent: Test | undefined;
  /** Its subtests do not take its place. */
  isUndivided = false;
  /** Those that its faults are planned from, passed or not. */
  readonly baselines: TestRun[] = [];
  /** Runs without a fault, to compare others with. */
  readonly references: TestRun[] = [];
  readonly plain: PlainRuns = { tries: 0, failed: 0 };
  readonly trials: Trial[] = [];
  /** Faults that would hit the test's own requests. */
  readonly ofTest: RequestFault[] = [];
  planned: Planned[] = [];
  /** Of a passing run, with the names that its faults have. */
  requests: readonly RecordedRequest[] = [];
  vocabulary: KeyVocabulary = { paths: [], words: [] };
  choice: Choice | undefined;
  aside: Aside | undefined;
  /** Its first baseline runs disagreed, so it only gets other orders of its requests. */
  isRacy = false;
  /** It has failed beside other runs, and passed alone. */
  runsAlone = false;
  /** It fails on a server that earlier runs have used, and passes on a new one. */
  needsNewServer = false;
  /** The time that its first run took for compiling has been given back. */
  isCompiled = false;
  readonly #protocol: Protocol;

  constructor(test: Test | undefined, protocol: Protocol) {
    this.test = test;
    this.parent = test?.parent;
    this.#protocol = protocol;
  }

  get passed(): readonly TestRun[] {
    return this.baselines.filter(({ code }) => code === 0);
  }

  get hasSettledNames(): boolean {
    return this.baselines.length >= baselinesWanted;
  }

  /** The first run may have compiled. */
  get usualMs(): number {
    const lengths = this.baselines.map(({ lengthMs }) => lengthMs);
    return Math.max(0, ...(lengths.length > 1 ? lengths.slice(1) : lengths));
  }

  /** A run that takes longer hangs. */
  get limitMs(): number {
    return this.usualMs + patienceMs;
  }

  addBaseline(run: TestRun): void {
    this.baselines.push(run);
    this.plain.tries += 1;
    if (run.code !== 0) this.plain.failed += 1;
    else this.addReference(run);
  }

  addReference(run: TestRun, { isNeeded = false } = {}): void {
    if (isNeeded || this.references.length < referencesMost) this.references.push(run);
  }

  /** They were made under conditions that do not suit the test. */
  forgetBaselines(): void {
    this.baselines.length = this.references.length = this.plain.tries = this.plain.failed = 0;
  }

  /** Chooses its faults from its baseline runs, but for those that it has had. */
  plan(isWanted: (planned: Planned) => boolean): void {
    const choice = this.#learn(vocabularyOf(this.baselines));
    const all = this.isRacy
      ? choice.races.map((one, i) => this.toPlanned(one, 'case', i))
      : [
          ...choice.cases.map((one, i) => this.toPlanned(one, 'case', i)),
          ...choice.similar.map((one, i) => this.toPlanned(one, 'similar', i)),
        ];
    const had = new Set(
      [...this.trials.map(({ outcome }) => outcome.failure), ...this.ofTest].map(formatFaultId),
    );
    const hasRequests = this.requests.length > 0;
    this.planned = all.filter(
      (one) => hasRequests && !had.has(formatFaultId(one.failure)) && isWanted(one),
    );
  }

  /** A search may have named these faults from fewer baseline runs, and so with other stars. */
  planOnly(only: readonly RequestFault[]): void {
    const knows = (vocabulary: KeyVocabulary): boolean => {
      const seen = this.passed.flatMap((run) => applyVocabulary(vocabulary, run.seen));
      return only.every(({ name }) => name === '' || seen.some((one) => one.name === name));
    };
    const all = this.baselines.map((_, i) => vocabularyOf(this.baselines.slice(0, i + 1)));
    const { races } = this.#learn(all.findLast(knows) ?? vocabularyOf(this.baselines));
    // The name of a fault does not tell how long a rival takes.
    const asSeen = (one: RequestFault): RequestFault =>
      races.find((race) => formatFaultId(race) === formatFaultId(one)) ?? one;
    // In the order given, whatever a plan would prefer.
    this.planned = only.map((one, i) => ({
      ...this.toPlanned(asSeen(one), 'case', i),
      tier: i * 100,
    }));
  }

  toPlanned(failure: RequestFault, depth: Planned['depth'], place: number): Planned {
    const { name, count, kind } = failure;
    const request = this.requests.find((one) => one.name === name && one.count === count);
    const tier = this.choice?.tierOf?.(failure, request) ?? place;
    const shape = (request && this.#protocol.shapeOf?.(request)) ?? shapeOf(name);
    return { failure, depth, tier, shape: `${kind} ${shape}`, request };
  }

  #learn(vocabulary: KeyVocabulary): Choice {
    this.vocabulary = vocabulary;
    const last = this.passed.at(-1);
    this.requests = applyVocabulary(vocabulary, last?.seen ?? []);
    if (last !== undefined) this.plain.shown = { ...last, seen: this.requests };
    this.choice = this.#protocol.choose(this.passed, vocabulary);
    return this.choice;
  }
}
