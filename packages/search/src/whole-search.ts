// A search from its first run to its findings: which failures it tries, and in which order.
import { ClusterError, counted, systemClock } from '@corral/kit';
import type { Failure } from '@corral/witness';
import { findingsOf } from './findings/findings.js';
import type { Findings } from './findings/findings.js';
import { pairsOf } from './plan/pairs.js';
import { mortalIn, plainRuns, runPlainly } from './runs/plain-runs.js';
import type { Known } from './runs/plain-runs.js';
import type { Protocol } from './runs/protocol.js';
import { search } from './runs/search.js';
import type { Searched, Work } from './runs/search.js';
import type { Stage } from './runs/stage.js';

export type WholeSearch = {
  readonly protocol: Protocol;
  /** Gives one more stage. The caller closes them. */
  readonly open: () => Promise<Stage>;
  /** So many stages at most. */
  readonly jobs: number;
  /** These failures alone; without any the search chooses. */
  readonly only: readonly Failure[];
  readonly timeMs: number;
  /** A run that takes longer hangs; undefined: by the length of the plain runs. */
  readonly limitMs: number | undefined;
  /** The word by which the stages know what they may kill. */
  readonly kill: string | undefined;
  readonly accepted: ReadonlySet<string>;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
};

/** Runs the command without a failure, and then with each that is worth it. Throws ClusterError, as `runPlainly` does. */
export async function searchWhole(wishes: WholeSearch): Promise<Findings> {
  const { protocol, open, jobs, only, kill, accepted, signal, say } = wishes;
  const begun = systemClock.now();
  say(`runs the command ${plainRuns} times without a failure first\n`);
  const first = await open();
  const known = await runPlainly(first, protocol, wishes.limitMs);
  const { said = [], spares, screen } = known.choice;
  for (const line of said) say(`${line}\n`);
  if (kill !== undefined) say(`may be killed: ${mortalIn(known.last.seen, kill).join(', ')}\n`);
  const cases =
    only.length > 0 ? only.map((one) => asSeen(one, known)) : chosenCases(known, protocol);
  const { tries, failed } = known.plain;
  const passed = failed === 0 ? tries : `${tries - failed} of ${tries}`;
  say(`passed ${passed} times without a failure; ${counted(cases.length, 'failure')} to try\n`);
  const stages = [first];
  while (stages.length < Math.min(jobs, cases.length)) stages.push(await open());
  const end = begun + wishes.timeMs + known.compilingMs;
  // A failure that somebody names is tried, whoever sends its request.
  const work = {
    cases,
    known,
    spares,
    screen: only.length > 0 ? undefined : screen,
    end,
    signal,
    say,
  };
  const similar = only.length > 0 || failed > 0 ? undefined : known.choice.similar;
  const { outcomes, ofTest, problems, others } = await searchOn(stages, work, {
    similar,
    accepted,
  });
  const tried = new Set([...outcomes.map(({ failure }) => failure), ...ofTest]);
  const isLeft = (one: Failure): boolean => !tried.has(one);
  return findingsOf(outcomes, cases.filter(isLeft), accepted, {
    similar: others.filter(isLeft),
    ofTest,
    failsAlone: failed > 0,
    problems,
    ...(known.plain.shown && { plain: known.plain.shown }),
  });
}

/** A command that fails by itself now and then gets other orders of its requests alone. */
function chosenCases({ choice, failed, plain }: Known, { run }: Protocol): readonly Failure[] {
  if (failed === 0) return choice.cases;
  if (choice.races.length > 0) return choice.races;
  const message = `the command failed ${failed} of ${plain.tries} times without any failure, and no two of its writes could change places`;
  throw new ClusterError('E_FAILED', message, {
    remedies: [`make it pass by itself first: ${run} --repeat 20 -- COMMAND`],
  });
}

/** The name of a failure does not tell how long a rival takes. */
function asSeen(failure: Failure, { choice }: Known): Failure {
  const { name, count, kind } = failure;
  const isSame = (one: Failure): boolean =>
    one.kind === kind && one.name === name && one.count === count;
  return choice.races.find(isSame) ?? failure;
}

/** Time that is left goes to similar requests, and then to two failures in a row, unless there is something to mend. */
async function searchOn(
  stages: readonly Stage[],
  work: Work,
  { similar, accepted }: { similar: readonly Failure[] | undefined; accepted: ReadonlySet<string> },
): Promise<Searched & { readonly others: readonly Failure[] }> {
  let { outcomes, ofTest, problems } = await search(stages, work);
  if (similar === undefined) return { outcomes, ofTest, problems, others: [] };
  const searchMore = async (cases: readonly Failure[], what: string): Promise<void> => {
    const { findings } = findingsOf(outcomes, [], accepted);
    const isCalm = findings.every(({ isAccepted }) => isAccepted) && problems.length === 0;
    const hasTime = systemClock.now() < work.end && !work.signal.aborted;
    if (!isCalm || !hasTime || cases.length === 0) return;
    work.say(`${counted(cases.length, 'failure')} ${what}, while there is time\n`);
    const more = await search(stages, { ...work, cases });
    outcomes = [...outcomes, ...more.outcomes];
    ofTest = [...ofTest, ...more.ofTest];
    problems = more.problems;
  };
  await searchMore(similar, 'of similar requests');
  const pairs = pairsOf(outcomes);
  await searchMore(pairs, 'that come twice in a row');
  return { outcomes, ofTest, problems, others: [...similar, ...pairs] };
}
