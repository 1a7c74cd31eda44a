// Whether a program survives a failure: one that fails with it is tried again, with and without, until it is clear
// whether the failure is the cause.
import type { Failure } from '@corral/witness';
import type { Attempt } from './attempt.js';

export type Outcome = {
  readonly failure: Failure;
  /** `unclear`: chance explains why it fails with the failure. `missed`: the request did not come. */
  readonly verdict: 'survived' | 'broken' | 'unclear' | 'missed';
  readonly failed: number;
  readonly tries: number;
  readonly plainFailed: number;
  /** With the runs that the search has begun with. */
  readonly plainTries: number;
  /** The last one that failed, else the last one. */
  readonly shown: Attempt;
};

type Counts = Pick<Outcome, 'failed' | 'tries' | 'plainFailed' | 'plainTries'>;

/** Runs with the failure before the first one without it. */
const triesFirst = 3;
/** A search tries dozens of failures: where a command fails now and then, chance gets as many chances. */
const sure = { regular: 0.03, irregular: 0.01 };
/** Behind so many tries, what is more likely than this will not become clear any more. */
const hopeless = { tries: 6, chance: 0.2 };
const triesMost = 12;

/** All runs of a search without a failure. They are alike, whatever is examined. */
export type PlainRuns = {
  tries: number;
  failed: number;
  /** The last one that passed, to compare with. Its requests have the names of those with a failure. */
  shown?: Attempt;
};

/** Adds its runs without the failure to `plain`. A run that `signal` has cut says nothing, and is not counted. */
export async function examine(
  failure: Failure,
  run: (failure?: Failure) => Promise<Attempt>,
  { signal, plain }: { readonly signal?: AbortSignal; readonly plain: PlainRuns },
): Promise<Outcome> {
  const counts = { failed: 0, tries: 0 };
  /** Its own ones: what passed before may fail in each run since. */
  const since = { tries: 0, failed: 0 };
  let shown: Attempt | undefined;
  const isCut = (): boolean => signal?.aborted === true;
  const again = async (): Promise<Attempt> => {
    const attempt = await run(failure);
    if (isCut() || !isReached(attempt)) return attempt;
    counts.tries += 1;
    if (attempt.code !== 0) counts.failed += 1;
    if (attempt.code !== 0 || shown === undefined) shown = attempt;
    return attempt;
  };
  const runPlainly = async (): Promise<void> => {
    const attempt = await run();
    if (isCut()) return;
    const failed = attempt.code === 0 ? 0 : 1;
    if (failed === 0) plain.shown = attempt;
    for (const runs of [plain, since]) {
      runs.tries += 1;
      runs.failed += failed;
    }
  };
  const outcome = (verdict: Outcome['verdict'], last: Attempt): Outcome => {
    const { tries: plainTries, failed: plainFailed } = plain;
    return { failure, verdict, ...counts, plainTries, plainFailed, shown: shown ?? last };
  };
  let first = await again();
  // A command that fails by itself has other orders in each run, and may have this one in the next.
  for (let i = 1; i < triesFirst && counts.tries === 0 && plain.failed > 0 && !isCut(); i += 1) {
    first = await again();
  }
  if (counts.tries === 0) return outcome('missed', first);
  if (first.code === 0) return outcome('survived', first);
  let missed = 0;
  while (missed < triesMost && !isCut()) {
    if (since.tries > 0) {
      if (isCause(outcome('broken', first))) return outcome('broken', first);
      if (counts.tries >= triesMost) break;
      if (counts.tries >= hopeless.tries && !isSuspect(outcome('unclear', first))) break;
      const chance = chanceOf({ ...counts, plainTries: since.tries, plainFailed: since.failed });
      if (counts.tries >= hopeless.tries && since.failed > 0 && chance > hopeless.chance) break;
    }
    if (counts.tries >= triesFirst && since.tries <= counts.tries - triesFirst) await runPlainly();
    else if (!isReached(await again())) missed += 1;
  }
  return outcome('unclear', first);
}

/** By all runs without a failure that there have been since: a search judges its findings by these in the end. */
export function judgedAnew(outcome: Outcome, { tries, failed }: PlainRuns): Outcome {
  if (outcome.verdict !== 'broken') return outcome;
  const anew = { ...outcome, plainTries: tries, plainFailed: failed };
  return isCause(anew) ? anew : { ...anew, verdict: 'unclear' };
}

/** The runs speak for the failure as the cause, and are too few to prove it. One end in many does not. */
export function isSuspect(counts: Counts): boolean {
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

function isReached({ failure, seen }: Attempt): boolean {
  const hits = seen.filter((one) => one.failure !== undefined).length;
  return failure?.kind === 'late-start' || hits >= (failure?.times ?? 1);
}

/** Its program ended with the error that the failure gave it, and asked for nothing more. */
export function givesUp({ shown: { seen, output, isHung } }: Outcome): boolean {
  const at = seen.findIndex(({ failure }) => failure !== undefined);
  // A program that was killed has given nothing up.
  const isLast = at === seen.length - 1 && seen[at]?.failure?.startsWith('killed-') !== true;
  return !isHung && isLast && output.some(({ text }) => injected.test(text));
}

/** As clients of several languages word it. */
const injected =
  /unavailable|econnre(set|fused)|connection (reset|refused|closed|aborted)|socket hang ?up|\beof\b|no leader|transport|remote end closed/i;
