// What a whole search has found.
import type { RequestFault } from '@corral/witness';
import type { Aside } from '../plan/subject.js';
import type { TestRun } from '../runs/test-run.js';
import { isSilent, isSuspect } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { isAcceptedIn } from './accepted-entries.js';
import { groupsOf } from './alike.js';
import { rankingBy, strictRanker } from './rank.js';
import type { Ranker, Ranking } from './rank.js';

/** Runs in which the same assertion fails, or the same data ends differently. */
export type Finding = {
  readonly outcome: Outcome;
  /** Others that say the same. */
  readonly alike: readonly Outcome[];
  readonly ranking: Ranking;
  /** The application passed the error up, where it survives most others. */
  readonly givesUp: boolean;
  readonly isAccepted: boolean;
};

/** `test` is undefined for the whole command. */
export type Untried = RequestFault & { readonly test?: string | undefined };

export type Coverage = {
  /** Undefined where the whole command is the unit. */
  readonly runner: string | undefined;
  /** The tests and faults are those of one shard. */
  readonly isShard: boolean;
  readonly tests: number;
  /** They were hit by a fault. */
  readonly faulted: number;
  /** They pass, and send no request of their own. */
  readonly idle: number;
  /** The time was over before their baseline run had ended. */
  readonly unrun: readonly (string | undefined)[];
  readonly setAside: readonly Aside[];
  /** Faults that had a run, whatever its outcome: the count in the progress lines. */
  readonly tried?: number;
  /** The user stopped the search, so more time would not have helped. */
  readonly isInterrupted?: boolean;
  readonly spentMs: number;
  /** What a complete search would take. Faults at similar requests count once all others have been tried. */
  readonly completeMs: number;
};

export type Findings = {
  readonly findings: readonly Finding[];
  readonly toReview: readonly Finding[];
  /** The test failed with the injected error. */
  readonly passedUp: readonly Outcome[];
  readonly survived: readonly Outcome[];
  /** The test passed, and the fault may have hit one of its own requests. */
  readonly unattributed: readonly Outcome[];
  /** The runs do not prove the fault to be the cause. Those that suggest it are to review, too. */
  readonly unclear: readonly Outcome[];
  readonly missed: readonly Outcome[];
  /** There was no time for them. */
  readonly untried: readonly Untried[];
  /** The same for requests like those that were tried. */
  readonly similar: readonly Untried[];
  /** They hit, or would have hit, requests that the test itself seems to send. */
  readonly ofTest: readonly RequestFault[];
  /** Every test that got faults is flaky. */
  readonly failsAlone: boolean;
  /** Each ended the search on one stage. */
  readonly problems: readonly Error[];
  /** A baseline run, to compare with a run that has none of its own. */
  readonly plain?: TestRun;
  readonly coverage?: Coverage;
};

type Rest = Partial<
  Pick<Findings, 'similar' | 'ofTest' | 'failsAlone' | 'problems' | 'plain' | 'coverage'>
> & { readonly rank?: Ranker };

export function findingsOf(
  outcomes: readonly Outcome[],
  untried: readonly Untried[],
  accepted: ReadonlySet<string>,
  { rank = strictRanker, ...rest }: Rest = {},
): Findings {
  const of = (verdict: Outcome['verdict']): readonly Outcome[] =>
    outcomes.filter((one) => one.verdict === verdict);
  const failed = [...of('broken'), ...of('unclear')];
  const passedUp = new Set(failed.filter((one) => rank(one).rank === 'passed-up'));
  const telling = failed.filter(
    (one) => !passedUp.has(one) && (one.verdict === 'broken' || isSuspect(one)),
  );
  // A difference that was seen once counts only beside a finding that has it, too.
  const once = new Set(failed.filter((one) => isSilent(one) && !telling.includes(one)));
  const all = groupsOf([...telling, ...once], rank).filter(([first]) => !once.has(first));
  const groups = all.map(([outcome, ...others]): Finding => {
    const ranked = rank(outcome);
    // Proven ones come first, and prove those in which the same assertion fails.
    const isOpen = ranked.rank === 'finding' && outcome.verdict !== 'broken';
    const ranking = isOpen ? unconfirmed : ranked;
    const alike = others.filter((one) => ranking.rank === 'finding' || !once.has(one));
    const isAccepted = [outcome, ...alike].every((one) => isAcceptedIn(accepted, one));
    return { outcome, alike, ranking, givesUp: ranking.evidence === 'gave-up', isAccepted };
  });
  const findings = groups.filter(({ ranking }) => ranking.rank === 'finding');
  const proven = new Set(findings.flatMap(outcomesOf));
  return {
    findings,
    toReview: groups.filter(({ ranking }) => ranking.rank === 'to-review'),
    passedUp: [...passedUp],
    survived: of('survived').filter(({ sender }) => sender !== 'unknown'),
    unattributed: of('survived').filter(({ sender }) => sender === 'unknown'),
    unclear: of('unclear').filter((one) => !passedUp.has(one) && !proven.has(one)),
    missed: of('missed'),
    untried,
    similar: [],
    ofTest: [],
    failsAlone: false,
    problems: [],
    ...rest,
  };
}

export function outcomesOf({ outcome, alike }: Finding): readonly Outcome[] {
  return [outcome, ...alike];
}

const unconfirmed = rankingBy(
  'unconfirmed',
  'this looks like a bug, but there were too few runs to confirm that the fault is the cause',
);
