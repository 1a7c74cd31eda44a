// Examines all failures, side by side on several clusters. Their findings stay when one of them breaks down.
import { errorMessage, systemClock } from '@corral/kit';
import type { Failure, Vocabulary } from '@corral/witness';
import type { Attempt } from './attempt.js';
import { examine, judgedAnew } from './examine.js';
import type { Outcome, PlainRuns } from './examine.js';
import { idOf } from './failure-id.js';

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
}

export type RunOptions = {
  readonly failure?: Failure | undefined;
  readonly vocabulary?: Vocabulary | undefined;
  /** Ends it when it takes longer. */
  readonly limitMs?: number;
  /** Ends it; default: the command's own. */
  readonly signal?: AbortSignal;
};

export type Work = {
  readonly cases: readonly Failure[];
  readonly known: Usual;
  readonly end: number;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
};

export type Searched = {
  readonly outcomes: readonly Outcome[];
  /** Each ended the search on one stage. */
  readonly problems: readonly Error[];
};

/** What timers take. */
const timerMsMax = 2 ** 31 - 1;

/** In their order, until the time is over or somebody calls it off: that ends the runs under way, too. */
export async function search(stages: readonly Stage[], work: Work): Promise<Searched> {
  const { end, say } = work;
  const timeIsUp = new AbortController();
  const signal = AbortSignal.any([work.signal, timeIsUp.signal]);
  const leftMs = Math.min(Math.max(0, end - systemClock.now()), timerMsMax);
  const timer = systemClock.setTimer(leftMs, () => timeIsUp.abort());
  const { vocabulary, limitMs, plain } = work.known;
  const waiting = [...work.cases];
  const outcomes: Outcome[] = [];
  const problems: Error[] = [];
  const isOver = (): boolean => signal.aborted;
  const searchOn = async (stage: Stage): Promise<void> => {
    while (!isOver()) {
      const next = waiting.shift();
      if (next === undefined) return;
      const run = (failure?: Failure): Promise<Attempt> =>
        stage.run({ failure, vocabulary, limitMs, signal });
      const outcome = await examine(next, run, { signal, plain }).catch((error: unknown) => {
        problems.push(error as Error);
        return errorMessage(error);
      });
      // A run that was cut says nothing of the program.
      if (isOver()) return;
      if (typeof outcome === 'string') {
        say(`  ! ${idOf(next)}: ${outcome}\n`);
        return;
      }
      outcomes.push(outcome);
      const mark = { survived: '✓', broken: '✗', unclear: '?', missed: '-' }[outcome.verdict];
      say(`  ${mark} ${idOf(next)}\n`);
    }
  };
  await Promise.all(stages.map(searchOn)).finally(() => timer.cancel());
  return { outcomes: outcomes.map((one) => judgedAnew(one, plain)), problems };
}
