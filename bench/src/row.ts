// One line of work that both sides get, and what it has to show.
import type { Api, Side, Trio } from './trio.js';

/** A figure has to reach all that is given. Ratios are ours to theirs. */
export type Goal = {
  readonly ratioLeast?: number;
  readonly ratioMost?: number;
  /** Of our own value. */
  readonly most?: number;
};

/** Ours first, theirs second: what happens to one happens to the other in the same minute. */
export type Pair<T> = readonly [ours: T, theirs: T];

export type Figure = {
  /** As people say it: "requests", "p99". */
  readonly what: string;
  readonly unit: string;
  /** One value for each round. */
  readonly values: Pair<readonly number[]>;
  readonly goal?: Goal | undefined;
};

export type Context = {
  readonly sides: Pair<Side>;
  /** An empty folder for this row alone. */
  readonly folder: string;
  /** How often each side has its turn. */
  readonly rounds: number;
  /** Seconds of load in one turn. */
  readonly seconds: number;
  /** 1 is the full size of the rows that fill a store. */
  readonly scale: number;
  readonly say: (text: string) => void;
  /** Three members of each side that all rows of an API share which leave them as they were. */
  readonly shared: (api: Api) => Promise<Pair<Trio>>;
};

export type Row = {
  readonly id: string;
  readonly what: string;
  /** It takes minutes: played when it is named, or with --all. */
  readonly long?: boolean;
  /** Real etcd needs more memory for it than most machines have, so it runs only when it is named. */
  readonly isHuge?: boolean;
  /** All that it asks for; default v2, which the newest etcds lack. */
  readonly api?: Api;
  /** It asks the members that rows share. Others have the machine to themselves. */
  readonly isWarm?: boolean;
  readonly play: (context: Context) => Promise<readonly Figure[]>;
};

/**
 * Gives both sides their turns, one after the other in each round. Who was second is first in the next
 * one: what a turn leaves behind, such as pages that are still on their way to the disk, meets both.
 */
export async function turns<T>(
  context: Pick<Context, 'rounds' | 'say'>,
  turn: (side: 0 | 1, round: number) => Promise<T>,
): Promise<Pair<readonly T[]>> {
  const results: [T[], T[]] = [[], []];
  for (let round = 0; round < context.rounds; round += 1) {
    const order = round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const);
    for (const side of order) results[side].push(await turn(side, round));
    context.say(`round ${round + 1} of ${context.rounds}`);
  }
  return results;
}

/** One figure of many results. */
export function figure<T>(
  results: Pair<readonly T[]>,
  what: string,
  unit: string,
  of: (result: T) => number,
  goal?: Goal,
): Figure {
  return { what, unit, values: [results[0].map(of), results[1].map(of)], goal };
}
