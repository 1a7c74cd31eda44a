// Examines all failures, side by side on several clusters. Their findings stay when one of them breaks down.
import { errorMessage, systemClock } from '@corral/kit';
import type { Failure, Vocabulary } from '@corral/witness';
import type { Invocation } from '../runners/runner.js';
import type { Attempt } from './attempt.js';
import { examine, judgedAnew } from './examine.js';
import type { Outcome, PlainRuns } from './examine.js';
import { idOf } from './failure-id.js';
import type { Screen, Spares } from './protocol.js';

/** All that plain runs have in common. */
export type Usual = {
  readonly vocabulary: Vocabulary;
  /** A run that takes longer hangs. */
  readonly limitMs: number;
  /** It grows while a search goes on. */
  readonly plain: PlainRuns;
};

/** Where the command runs again and again, each time with an empty store. */
export interface Stage {
  run(options: RunOptions): Promise<Attempt>;
  /** How many requests the present run has sent, those that cannot fail included. */
  requestsSoFar?(): number;
  /** Where clients look for the server when nobody tells them. Undefined when the user has named an address. */
  readonly usualPort?: UsualPort | undefined;
}

export interface UsualPort {
  readonly number: number;
  /** Serves the cluster there from now on, also during a run. False when the port is taken. */
  take(): Promise<boolean>;
}

export type RunOptions = {
  /** Default: the user's whole command. */
  readonly invocation?: Invocation | undefined;
  readonly failure?: Failure | undefined;
  readonly vocabulary?: Vocabulary | undefined;
  readonly spares?: Spares | undefined;
  /** Ends it when it takes longer. */
  readonly limitMs?: number;
  /** Ends it; default: the command's own. */
  readonly signal?: AbortSignal;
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
    const run = (failure?: Failure): Promise<Attempt> =>
      stage.run({ failure, vocabulary, spares, limitMs, signal });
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
