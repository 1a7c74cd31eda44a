// The main loop of the simulation-based checkers, which runs one simulation per seed. bundle.ts
// combines this module with a checker.
//
// Usage: `node checker.mjs AIM CPU_SECONDS SEED...`. AIM names the simulation settings
// (`Mutant.aim`). A last seed such as "1-" means 1 and all later seeds. Prints a `SeedResult` as
// one line of JSON.

export type Failure = { readonly invariant: string; readonly message: string };

/** The function that a checker exports. It runs one seed and returns its failure, if any. */
export type SeedRunner = (
  seed: number,
  aim: string,
) => Failure | undefined | Promise<Failure | undefined>;

export type SeedResult = {
  /** The first seed that failed. */
  readonly seed?: number;
  readonly failure?: Failure;
  /** The number of seeds that were run. */
  readonly seeds: number;
  readonly cpuMs: number;
};

/** Runs the seeds until one fails, all have passed, or the CPU budget is used up. */
export async function runUntilFailure(
  [aim = '', budget = '60', ...seedArgs]: readonly string[],
  runSeed: SeedRunner,
): Promise<void> {
  let seeds = 0;
  let firstFailure: Pick<SeedResult, 'seed' | 'failure'> = {};
  for (const seed of expandSeeds(seedArgs)) {
    const failure = await runSeed(seed, aim);
    seeds += 1;
    if (failure !== undefined) firstFailure = { seed, failure };
    if (failure !== undefined || cpuMs() > Number(budget) * 1_000) break;
  }
  console.log(JSON.stringify({ ...firstFailure, seeds, cpuMs: Math.round(cpuMs()) }));
}

function* expandSeeds(seedArgs: readonly string[]): Iterable<number> {
  for (const text of seedArgs) {
    let seed = parseInt(text, 10);
    yield seed;
    while (text.endsWith('-')) yield (seed += 1);
  }
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
