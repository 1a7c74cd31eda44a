// The runs without a failure that a search begins with, and what follows from them.
import { ClusterError } from '@corral/kit';
import { learn } from '@corral/witness';
import type { Seen } from '@corral/witness';
import { compilingMs, usualLengthMs } from './attempt.js';
import type { Attempt } from './attempt.js';
import type { Choice, Protocol } from './protocol.js';
import type { Usual } from './search.js';
import type { Stage } from './stage.js';

/** Clients pause by themselves after a failure: npm's `etcd3` for 5 s, Python's gRPC for 10 s. */
const patienceMs = 20_000;
/** A word of a key that is not in all of them comes by chance. */
export const plainRuns = 3;
/** A command whose race is lost half of the time passes in one of so many, but for three searches in a hundred. */
const failingRunsMost = 5;
const outputMax = 20;

export type Known = Usual & {
  /** The last one that passed. */
  readonly last: Attempt;
  readonly choice: Choice;
  readonly compilingMs: number;
  /** Plain runs that failed. */
  readonly failed: number;
};

/**
 * A command that fails now and then without a failure may have a race, for which there is a search, too. Throws
 * ClusterError E_FAILED for one that always fails, and where nothing can be learned.
 */
export async function runPlainly(
  stage: Stage,
  protocol: Protocol,
  limitMs: number | undefined,
): Promise<Known> {
  const runs: Attempt[] = [];
  const passed: Attempt[] = [];
  const vocabulary = (): Usual['vocabulary'] => learn(runs.map(({ seen }) => seen));
  while (runs.length < plainRuns || passed.length === 0) {
    // The first run may have to compile.
    const isLimited = limitMs === Infinity || runs.length > 0;
    const ran = await stage.run(limitMs !== undefined && isLimited ? { limitMs } : {});
    const run = { ...ran, protocol: protocol.name };
    runs.push(run);
    if (run.code === 0) passed.push(run);
    if (passed.length > 0 || runs.length < 2) continue;
    const mayBeRace = protocol.choose([run], vocabulary()).races.length > 0;
    if (!mayBeRace || runs.length === failingRunsMost)
      throw alwaysFails(run, runs.length, protocol);
  }
  const last = passed.at(-1);
  const choice = protocol.choose(passed, vocabulary());
  if (
    last === undefined ||
    last.seen.length === 0 ||
    choice.cases.length + choice.races.length === 0
  ) {
    throw protocol.unasked(passed);
  }
  const failed = runs.length - passed.length;
  return {
    protocol: protocol.name,
    vocabulary: vocabulary(),
    last,
    choice,
    limitMs: limitMs ?? usualLengthMs(runs) + patienceMs,
    plain: { tries: runs.length, failed },
    failed,
    compilingMs: compilingMs(runs),
  };
}

function alwaysFails({ code, output }: Attempt, runs: number, { run }: Protocol): ClusterError {
  const lines = output.slice(-outputMax).map(({ text }) => `  ${text}`);
  const often = runs === 2 ? 'twice' : `${runs} times`;
  const message = `the command ends with ${code} without any failure, ${often} in a row:\n${lines.join('\n')}`;
  return new ClusterError('E_FAILED', message, {
    remedies: [`make it pass by itself first: ${run} -- COMMAND`],
  });
}

/** The command lines with that word that sent a write. Throws ClusterError E_USAGE where there are none. */
export function mortalIn(seen: readonly Seen[], word: string): readonly string[] {
  const linesOf = (some: readonly Seen[]): readonly string[] => [
    ...new Set(some.flatMap(({ process: line }) => line ?? [])),
  ];
  const writes = seen.filter(({ sort }) => sort === 'write');
  const mortal = linesOf(writes.filter(({ isKillable }) => isKillable === true));
  if (mortal.length > 0) return mortal;
  const others = linesOf(writes).map((line) => `\n  ${line}`);
  throw new ClusterError(
    'E_USAGE',
    `--kill ${word}: no program with that word wrote anything. The command itself and test runners never die. ` +
      (others.length === 0 ? 'Nobody did.' : `These wrote:${others.join('')}`),
  );
}
