// Whether a program survives a failure: one that fails with it is tried again, with and without, until it is clear
// whether the failure is the cause.
import type { RequestFault } from '@corral/witness';
import { wasFaultInjected } from './test-run.js';
import type { TestRun } from './test-run.js';
import type { Assessment } from './examiner.js';

export type Outcome = {
  readonly failure: RequestFault;
  /** `unclear`: chance explains why it fails with the failure. `missed`: the request did not come. */
  readonly verdict: 'survived' | 'broken' | 'unclear' | 'missed';
  readonly failed: number;
  readonly tries: number;
  readonly plainFailed: number;
  /** With the runs that the search has begun with. */
  readonly plainTries: number;
  /** The run by which it is ranked: the first one, unless an examiner prefers another. */
  readonly shown: TestRun;
  /** The request belongs to the set-up or clean-up that the tests share. */
  readonly isShared?: boolean;
} & Partial<Pick<Assessment, 'sender' | 'differences' | 'harm'>>;

type Counts = Pick<Outcome, 'failed' | 'tries' | 'plainFailed' | 'plainTries'>;

/** Runs with the failure before the first one without it. */
const triesFirst = 3;
/** A search tries dozens of failures: where a command fails now and then, chance gets as many chances. */
const sure = { regular: 0.03, irregular: 0.01 };
/** Behind so many tries, what is more likely than this will not become clear any more. */
const hopeless = { tries: 6, chance: 0.2 };
const triesMost = 12;

/** All baseline runs of one test. They are alike, whatever is examined. */
export type PlainRuns = {
  tries: number;
  failed: number;
  /** The last one that passed, to compare with. Its requests have the names of those with a failure. */
  shown?: TestRun;
  /** The last one that failed while a fault was repeated. */
  failing?: TestRun;
};

/** The outcome of the first run with a fault. A failure is `unclear` until `confirm` has repeated it. */
export function outcomeOf(failure: RequestFault, shown: TestRun, plain: PlainRuns): Outcome {
  const tries = wasFaultInjected(shown) ? 1 : 0;
  const failed = shown.code === 0 ? 0 : tries;
  const verdict = tries === 0 ? 'missed' : failed === 0 ? 'survived' : 'unclear';
  return { failure, verdict, failed, tries, shown, ...baselineCounts(plain) };
}

/**
 * Goes on from the counts of `before`, and adds its runs without the fault to `plain`. `run` gives undefined when the
 * search is over.
 */
export async function confirm(
  before: Outcome,
  run: (failure?: RequestFault) => Promise<TestRun | undefined>,
  plain: PlainRuns,
): Promise<Outcome> {
  let { failed, tries } = before;
  /** Its own baseline runs: what passed before may fail in each run since. */
  const since = { tries: 0, failed: 0 };
  const outcome = (verdict: Outcome['verdict']): Outcome => {
    return { ...before, verdict, failed, tries, ...baselineCounts(plain) };
  };
  for (let missed = 0; missed < triesMost;) {
    if (since.tries > 0) {
      if (isCause(outcome('broken'))) return outcome('broken');
      if (tries >= triesMost) break;
      if (tries >= hopeless.tries && !isSuspect(outcome('unclear'))) break;
      const chance = chanceOf({ failed, tries, ...baselineCounts(since) });
      if (tries >= hopeless.tries && since.failed > 0 && chance > hopeless.chance) break;
    }
    // Baseline runs are the quick ones where the fault makes the test hang.
    const needsBaseline = since.tries <= tries - triesFirst || plain.tries <= triesFirst;
    const isBaseline = tries >= triesFirst && needsBaseline;
    const attempt = await run(isBaseline ? undefined : before.failure);
    if (attempt === undefined) break;
    const failing = attempt.code === 0 ? 0 : 1;
    if (isBaseline) {
      for (const runs of [plain, since]) {
        runs.tries += 1;
        runs.failed += failing;
      }
      if (failing === 0) plain.shown = attempt;
      else plain.failing = attempt;
    } else if (wasFaultInjected(attempt)) {
      tries += 1;
      failed += failing;
    } else missed += 1;
  }
  return outcome('unclear');
}

function baselineCounts({ tries, failed }: PlainRuns): Pick<Counts, 'plainTries' | 'plainFailed'> {
  return { plainTries: tries, plainFailed: failed };
}

/** By all runs without a failure that there have been since: a search judges its findings by these in the end. */
export function judgedAnew(outcome: Outcome, { tries, failed }: PlainRuns): Outcome {
  if (outcome.verdict !== 'broken') return outcome;
  const anew = { ...outcome, plainTries: tries, plainFailed: failed };
  return isCause(anew) ? anew : { ...anew, verdict: 'unclear' };
}

/** The test has passed, and the harm shows in the data alone. */
export function isSilent({
  shown,
  differences = [],
}: Pick<Outcome, 'shown' | 'differences'>): boolean {
  return shown.code === 0 && differences.length > 0;
}

/** The runs speak for the failure as the cause, and are too few to prove it. One end in many does not. */
export function isSuspect(counts: Counts & Pick<Outcome, 'shown' | 'differences'>): boolean {
  // Most differences that a single passed run shows come from its timing.
  if (isSilent(counts) && counts.failed === 1) return false;
  if (counts.plainFailed > 0) return chanceOf(counts) <= hopeless.chance;
  return counts.failed > 1 || (counts.failed === 1 && counts.tries < hopeless.tries);
}

function isCause(counts: Counts): boolean {
  const isRegular = counts.failed === counts.tries && counts.plainFailed === 0;
  return chanceOf(counts) <= (isRegular ? sure.regular : sure.irregular);
}

/**
 * How likely it is that the command fails so much more often with the failure, if the failure makes no difference.
 * (Fisher's exact test, one-sided)
 */
export function chanceOf({ failed, tries, plainFailed, plainTries }: Counts): number {
  const [runs, failures] = [tries + plainTries, failed + plainFailed];
  let chance = 0;
  for (let i = failed; i <= Math.min(tries, failures); i += 1) {
    chance += ways(tries, i) * ways(plainTries, failures - i);
  }
  return chance / ways(runs, failures);
}

/** How many groups of `some` there are among `all`. */
function ways(all: number, some: number): number {
  if (some > all) return 0;
  let count = 1;
  for (let i = 1; i <= some; i += 1) count = (count * (all - some + i)) / i;
  return count;
}
