// Examines all failures, side by side on several clusters. Their findings stay when one of them breaks down.
import { errorMessage, systemClock } from '@corral/kit';
import type { Failure, ProtocolName, Vocabulary } from '@corral/witness';
import type { Attempt } from './attempt.js';
import { examine, judgedAnew } from './examine.js';
import type { Outcome, PlainRuns } from './examine.js';
import { idOf } from './failure-id.js';
import type { Screen, Spares } from './protocol.js';
import type { Stage } from './stage.js';

/** All that plain runs have in common. */
export type Usual = {
  readonly protocol: ProtocolName;
  readonly vocabulary: Vocabulary;
  /** A run that takes longer hangs. */
  readonly limitMs: number;
  /** It grows while a search goes on. */
  readonly plain: PlainRuns;
};

export type Work = {
  readonly cases: readonly Failure[];
  readonly known: Usual;
  readonly spares?: Spares | undefined;
  readonly screen?: Screen | undefined;
  readonly end: number;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
};

export type Searched = {
  readonly outcomes: readonly Outcome[];
  /** They would hit the test's own requests. */
  readonly ofTest: readonly Failure[];
  /** Each ended the search on one stage. */
  readonly problems: readonly Error[];
};

/** What timers take. */
const timerMsMax = 2 ** 31 - 1;
const marks = { survived: '✓', broken: '✗', unclear: '?', missed: '-' };

/** In their order, until the time is over or somebody calls it off: that ends the runs under way, too. */
export async function search(stages: readonly Stage[], work: Work): Promise<Searched> {
  const { end, say, spares, screen } = work;
  const timeIsUp = new AbortController();
  const signal = AbortSignal.any([work.signal, timeIsUp.signal]);
  const leftMs = Math.min(Math.max(0, end - systemClock.now()), timerMsMax);
  const timer = systemClock.setTimer(leftMs, () => timeIsUp.abort());
  const { vocabulary, limitMs, plain } = work.known;
  const outcomes = new Map<Failure, Outcome>();
  const ofTest: Failure[] = [];
  const problems: Error[] = [];
  const working = new Set(stages);
  const searchOn = async (stage: Stage, waiting: Failure[]): Promise<void> => {
    const run = async (failure?: Failure): Promise<Attempt> => ({
      ...(await stage.run({ failure, vocabulary, spares, limitMs, signal })),
      protocol: work.known.protocol,
    });
    for (let next = waiting.shift(); next !== undefined && !isOver(); next = waiting.shift()) {
      try {
        const screened = screen === undefined ? run : await screen(next, run);
        if (isOver()) return;
        if (screened === undefined) {
          ofTest.push(next);
          continue;
        }
        const outcome = await examine(next, screened, { signal, plain });
        // Runs that came to their end count, also when the time is over.
        if (isOver() && (outcome.failed === 0 || outcomes.has(next))) return;
        outcomes.set(next, outcome);
        say(`  ${marks[outcome.verdict]} ${idOf(next)}\n`);
      } catch (error) {
        if (isOver()) return;
        problems.push(error as Error);
        working.delete(stage);
        say(`  ! ${idOf(next)}: ${errorMessage(error)}\n`);
        return;
      }
    }
  };
  const isOver = (): boolean => signal.aborted;
  const searchFor = (waiting: Failure[]): Promise<unknown> =>
    Promise.all([...working].map((stage) => searchOn(stage, waiting)));
  await searchFor([...work.cases]);
  // The command has failed by itself since, so that their runs prove too little.
  const doubted = [...outcomes.values()].filter(
    (one) => judgedAnew(one, plain).verdict !== one.verdict,
  );
  await searchFor(doubted.map(({ failure }) => failure));
  timer.cancel();
  return {
    outcomes: [...outcomes.values()].map((one) => judgedAnew(one, plain)),
    ofTest,
    problems,
  };
}
