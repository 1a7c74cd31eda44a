// The order of a search: a fault for every test before a second one for any, the most promising first.
import type { RequestFault, RecordedRequest } from '@corral/witness';
import { formatFaultId } from '../runs/fault-id.js';
import { masked } from './shapes.js';
import { sharedAmong } from './shared-requests.js';
import type { Planned, Subject } from './subject.js';

export type Target = { readonly subject: Subject; readonly planned: Planned };

/** How many tiers a fault falls back when the number of tries doubles: of its shape, and in its test. */
const repeatCost = { shape: 1.5, test: 1 };
const promisingTier = 3;

export class Plan {
  /** All tests, in the order in which they were listed. */
  readonly subjects: Subject[] = [];
  /** Without a baseline run so far. */
  readonly #waiting: Subject[] = [];
  readonly #visits = new Map<string | undefined, number>();
  readonly #shapes = new Map<string, number>();
  readonly #begun = new Map<Subject, number>();
  /** Faults at shared requests that some test has had. */
  readonly #sharedTried = new Set<string>();
  readonly #underWay = new Set<Target>();
  #shared: ReadonlySet<RecordedRequest> = new Set();

  add(subjects: readonly Subject[]): void {
    // A long list would overflow the stack as arguments.
    for (const subject of subjects) {
      this.subjects.push(subject);
      this.#waiting.push(subject);
    }
  }

  /** For a test whose subtests, or whose parent, take its place. */
  remove(subject: Subject): void {
    for (const all of [this.subjects, this.#waiting]) {
      if (all.includes(subject)) all.splice(all.indexOf(subject), 1);
    }
  }

  get waiting(): readonly Subject[] {
    return this.#waiting;
  }

  /** The next test that needs a baseline: of the group that has had the fewest. */
  takeWaiting(): Subject | undefined {
    const visits = ({ test }: Subject): number => this.#visits.get(test?.group) ?? 0;
    const next = leastBy(this.#waiting, visits);
    if (next === undefined) return undefined;
    this.#waiting.splice(this.#waiting.indexOf(next), 1);
    this.#visits.set(next.test?.group, visits(next) + 1);
    return next;
  }

  /** After a test got its baseline. */
  compareTests(): void {
    this.#shared = sharedAmong(this.subjects.map(({ requests }) => requests));
  }

  isShared({ request }: Planned, subject: Subject): boolean {
    if (request === undefined) return false;
    // The baseline that a fault was planned from may have been replaced since.
    const { name, count } = request;
    const same = subject.requests.find((one) => one.name === name && one.count === count);
    return this.#shared.has(same ?? request);
  }

  /** The best fault of a test that has had none, at a request of its own. */
  firstFault(isFree: (subject: Subject) => boolean): Target | undefined {
    const begun = new Set([
      ...this.#begun.keys(),
      ...[...this.#underWay].map((one) => one.subject),
    ]);
    const fresh = this.subjects.filter((one) => !begun.has(one) && isFree(one));
    return this.#best(
      fresh,
      (target) => this.#isOwnCase(target) && target.planned.request !== undefined,
    );
  }

  /** The best of all faults; shared set-up and clean-up come last. */
  nextCase(isFree: (subject: Subject) => boolean): Target | undefined {
    const free = this.subjects.filter(isFree);
    return (
      this.#best(free, (target) => this.#isOwnCase(target)) ??
      this.#best(free, (target) => target.planned.depth === 'case' && this.#isNew(target))
    );
  }

  /** The best promising fault of a shape that no test has had. */
  nextNovel(isFree: (subject: Subject) => boolean): Target | undefined {
    return this.#best(this.subjects.filter(isFree), (target) => {
      const { tier, shape } = target.planned;
      return this.#isOwnCase(target) && tier <= promisingTier && !this.#shapes.has(shape);
    });
  }

  /** For time that is left. */
  nextExtra(isFree: (subject: Subject) => boolean): Target | undefined {
    const free = this.subjects.filter(isFree);
    const of = (depth: Planned['depth']): Target | undefined =>
      this.#best(free, (target) => target.planned.depth === depth && this.#isNew(target));
    return of('similar') ?? of('pair');
  }

  /** No other job gets this fault meanwhile, nor its like at a shared request. */
  async during<T>(target: Target, work: () => Promise<T>): Promise<T> {
    this.#underWay.add(target);
    try {
      return await work();
    } finally {
      this.#underWay.delete(target);
    }
  }

  drop({ subject, planned }: Target): void {
    const id = formatFaultId(planned.failure);
    subject.planned = subject.planned.filter(({ failure }) => formatFaultId(failure) !== id);
  }

  /** The fault has had its run. */
  done(target: Target, hasReachedRequest: boolean): void {
    const { subject, planned } = target;
    this.drop(target);
    this.#shapes.set(planned.shape, (this.#shapes.get(planned.shape) ?? 0) + 1);
    this.#begun.set(subject, (this.#begun.get(subject) ?? 0) + 1);
    if (hasReachedRequest && this.#isCommon(target))
      this.#sharedTried.add(sharedKey(planned.failure));
  }

  /** The faults that a complete search would still try; one at a shared request counts once. */
  left(): readonly Target[] {
    const counted = new Set(this.#sharedTried);
    return targetsOf(this.subjects).filter((target) => {
      if (!this.#isCommon(target)) return true;
      const key = sharedKey(target.planned.failure);
      return !counted.has(key) && counted.add(key);
    });
  }

  /** Of `left`, those whose like no other test has had or will have, and one for each test that has had none. */
  needed(left: readonly Target[]): readonly Target[] {
    const owners = new Map<string, Subject>();
    for (const subject of this.subjects) {
      for (const { planned } of subject.trials) owners.set(planned.shape, subject);
    }
    const covered = new Set(this.#begun.keys());
    return left.filter(({ subject, planned }) => {
      if (planned.depth !== 'case') return false;
      if (!owners.has(planned.shape)) owners.set(planned.shape, subject);
      const isNeeded = owners.get(planned.shape) === subject || !covered.has(subject);
      covered.add(subject);
      return isNeeded;
    });
  }

  /** It would be the same in every test: at a shared request, or before any request. */
  #isCommon({ subject, planned }: Target): boolean {
    const { request, failure, tier } = planned;
    // The most promising faults are worth a run in every test: a bug may show in one alone.
    if (tier === 0) return false;
    if (failure.name !== '') return request !== undefined && this.#shared.has(request);
    const [first] = subject.requests;
    return first !== undefined && this.#shared.has(first);
  }

  #isOwnCase(target: Target): boolean {
    return target.planned.depth === 'case' && !this.#isCommon(target);
  }

  #isNew(target: Target): boolean {
    return !this.#isCommon(target) || !this.#sharedTried.has(sharedKey(target.planned.failure));
  }

  #isUnderWay(target: Target): boolean {
    const isLike = (other: Target): boolean =>
      this.#isCommon(target) &&
      sharedKey(other.planned.failure) === sharedKey(target.planned.failure);
    return [...this.#underWay].some((other) => other.planned === target.planned || isLike(other));
  }

  #best(subjects: readonly Subject[], suits: (target: Target) => boolean): Target | undefined {
    const fallback = (tries = 0): number => Math.log2(1 + tries);
    return leastBy(
      targetsOf(subjects).filter((target) => suits(target) && !this.#isUnderWay(target)),
      ({ subject, planned }) =>
        planned.tier +
        repeatCost.shape * fallback(this.#shapes.get(planned.shape)) +
        repeatCost.test * fallback(this.#begun.get(subject)),
    );
  }
}

function targetsOf(subjects: readonly Subject[]): readonly Target[] {
  return subjects.flatMap((subject) =>
    subject.aside === undefined ? subject.planned.map((planned) => ({ subject, planned })) : [],
  );
}

function sharedKey({ kind, name, times = 1 }: RequestFault): string {
  return `${kind} ${times} ${masked(name)}`;
}

/** The first one with the least score. */
function leastBy<T>(all: readonly T[], scoreOf: (one: T) => number): T | undefined {
  let best: { readonly one: T; readonly score: number } | undefined;
  for (const one of all) {
    const score = scoreOf(one);
    if (best === undefined || score < best.score) best = { one, score };
  }
  return best?.one;
}
