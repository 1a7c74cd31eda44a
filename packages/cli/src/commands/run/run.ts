// Implements `corral run`, which boots a temporary cluster, runs a command while injecting the
// planned faults, and then removes the cluster.
import { randomInt } from 'node:crypto';
import { runHere } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { doneAt, lastIdOf } from '@corral/cluster/words';
import { ClusterError, seededPrng, shellQuote, systemClock } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { tell } from '../../context/context.js';
import { withUsersPath } from '../../context/users-path.js';
import { protocolOf } from '../../protocols/choose.js';
import { UsageError } from '../../render/error.js';
import { whole } from '../../options/options.js';
import {
  bootTemporaryCluster,
  checkBootFlags,
  optionsOf,
  requireProgram,
} from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';
import { environmentIn } from '../../temporary-cluster/environment.js';
import { asOption, readPlannedFault, timed } from './planned-fault.js';
import type { PlannedFault } from './planned-fault.js';
import { RecordedOutput } from '../../temporary-cluster/recorded-output.js';
import { storyOf } from './story.js';
import type { Surroundings } from '../../temporary-cluster/surroundings.js';
import type { Run } from './story.js';
import { UnreachedWarning, warnOfBypass } from './unreached.js';

export type RunFlags = BootFlags & {
  readonly fault: readonly string[];
  readonly seed?: string;
  readonly repeat?: string;
};

/** Runs a `runCli` command line in this process and returns its exit code. */
export type Corral = (words: readonly string[], context: Context) => Promise<number>;

type Stage = {
  readonly cluster: Cluster;
  readonly command: readonly string[];
  readonly flags: RunFlags;
  readonly context: Context;
  readonly corral: Corral;
  readonly around: Surroundings;
  readonly warning: UnreachedWarning | undefined;
};

/** The exit code of a command that the user interrupted with Ctrl-C. It needs no failure report. */
const interrupted = 130;
/** The limit is high, because an event may have occurred long before the end of the output. */
const linesMax = 2_000;
/**
 * Extra runs allowed with random fault times. Runs that end before their fault refine the estimate
 * of the run's duration.
 */
const chancesMore = 3;

/** Returns the exit code of the first run that failed, or 0 if all passed. */
export async function runCommand(
  command: readonly string[],
  flags: RunFlags,
  context: Context,
  corral: Corral,
): Promise<number> {
  const faults = flags.fault.map(readPlannedFault);
  const repeat = whole('--repeat', flags.repeat ?? '1');
  const seed = whole('--seed', flags.seed ?? String(randomInt(1_000_000)));
  if (repeat === 0) throw new UsageError('--repeat 0: must be at least 1');
  checkBootFlags(flags);
  requireProgram(command, context);
  const { ports, surround } = await (await protocolOf(flags)).forRun(flags, context);
  const cluster = await bootTemporaryCluster('run', flags, context, ports);
  let around: Surroundings | undefined;
  try {
    // Validate the faults first, so that the tests do not run for an impossible fault.
    for (const { words } of faults) {
      const code = await causeFault({ cluster, context, corral }, words, '--check');
      if (code !== 0) return code;
    }
    around = await surround(cluster);
    const look = faults.length > 0 ? around.reach : undefined;
    const warning = look && new UnreachedWarning(look, context);
    const stage = { cluster, command, flags, context, corral, around, warning };
    const code = await runAll(stage, faults, { repeat, seed }).finally(() => warning?.conclude());
    const isOfInterest = faults.length > 0 && code !== interrupted;
    if (isOfInterest && flags.quiet !== true) warnOfBypass(around, context);
    return code;
  } finally {
    await around?.close();
    await cluster.down();
  }
}

async function runAll(
  stage: Stage,
  faults: readonly PlannedFault[],
  { repeat, seed }: { readonly repeat: number; readonly seed: number },
): Promise<number> {
  const { around, flags, context } = stage;
  const prng = seededPrng(seed);
  const isByChance = faults.some(({ atMs }) => atMs === undefined);
  let lengthMs = Infinity;
  if (isByChance) {
    const plain = await runOnce(stage, []);
    lengthMs = plain.lengthMs;
    if (plain.code !== 0) return tellFailure(stage, plain, 'without a fault');
    requireReached(around);
    if (flags.quiet !== true) {
      tell(context, `corral: the baseline run passed in ${seconds(lengthMs)}; seed ${seed}\n`);
    }
  }
  let passed = 0;
  // Runs that ended before any fault was injected prove nothing, and do not count.
  let unharmed = 0;
  while (passed < repeat && !context.signal.aborted) {
    if (passed + unharmed > 0 || isByChance) await around.reset();
    const run = await runOnce(stage, timed(faults, lengthMs, prng));
    const which = repeat === 1 ? '' : `in run ${passed + 1} of ${repeat}`;
    if (run.code === interrupted) return run.code;
    if (run.code !== 0) return tellFailure(stage, run, which);
    if (run.refused !== 0) return run.refused;
    if (faults.length > 0) requireReached(around);
    if (faults.length > 0 && !wasMet(run)) {
      unharmed += 1;
      // Lower the estimate, because the first run is the slowest if it compiles the tests.
      lengthMs = Math.min(lengthMs, run.lengthMs);
      if (unharmed < repeat + (isByChance ? chancesMore : 0)) continue;
      throw untested(stage, faults, { repeat, lengthMs, passed, unharmed });
    }
    passed += 1;
    for (const { words } of run.late) {
      tell(
        context,
        `corral: the command exited before this fault was injected: ${words.join(' ')}\n`,
      );
    }
  }
  if (context.signal.aborted) return interrupted;
  if (repeat > 1 && flags.quiet !== true) {
    const more =
      unharmed > 0
        ? `; ${unharmed} more finished before any fault was injected, and did not count`
        : '';
    tell(context, `corral: passed ${repeat} of ${repeat}${more}\n`);
  }
  return 0;
}

/**
 * Throws ClusterError if the tests bypassed the cluster, because passing against another server
 * says nothing about faults.
 */
function requireReached(around: Surroundings): void {
  const error = around.bypassed?.();
  if (error !== undefined) throw error;
}

/** Reports whether a planned fault took effect before the command exited. */
export function wasMet({ from, lengthMs, events, faults, late }: Ended): boolean {
  // Events alone are not enough, because the tests may inject faults of their own.
  if (late.length === faults.length) return false;
  return events.some((event) => event.kind === 'fault' && doneAt(event) <= from + lengthMs);
}

/** Returns the error for a command that passed before its faults were injected, and so proved nothing. */
function untested(
  { command, flags }: Stage,
  faults: readonly PlannedFault[],
  {
    repeat,
    lengthMs,
    passed,
    unharmed,
  }: Readonly<Record<'repeat' | 'lengthMs' | 'passed' | 'unharmed', number>>,
): ClusterError {
  const others =
    passed === 0
      ? ''
      : `. This happened in ${unharmed} runs; only ${passed} of the ${repeat} requested runs passed with a fault`;
  const isByChance = faults.every(({ atMs }) => atMs === undefined);
  const options = [
    ...optionsOf(flags),
    ...faults.map(({ words }) => asOption({ words, atMs: undefined })),
    ...(isByChance ? [`--repeat ${repeat * 10}`] : []),
  ];
  const why = isByChance
    ? 'tries more random times'
    : 'without a time, the fault is injected while the command runs';
  return new ClusterError(
    'E_FAULT_LATE',
    `the command passed, but exited after ${seconds(lengthMs)}, before any fault was injected${others}`,
    { remedies: [`${againWith(options, command)}  # ${why}`] },
  );
}

type Ended = Run & {
  readonly code: number;
  readonly lengthMs: number;
  readonly faults: readonly PlannedFault[];
  /** The faults that were not yet due when the command exited. */
  readonly late: readonly PlannedFault[];
  /** The exit code of the first `corral fault` that failed, or 0. */
  readonly refused: number;
};

async function runOnce(stage: Stage, faults: readonly Required<PlannedFault>[]): Promise<Ended> {
  const { cluster, command, context, around, warning } = stage;
  const last = lastIdOf((await cluster.events()).events);
  // Many test runners disable colors when their output is piped.
  const colours = context.terminal.colour.stdout ? { FORCE_COLOR: '1' } : {};
  const given = { ...colours, ...withUsersPath(context.environment) };
  const environment = await environmentIn(cluster, given, around);
  const recorded = new RecordedOutput(context.ends, linesMax);
  const over = new AbortController();
  const from = systemClock.wallTime();
  const begun = systemClock.now();
  const running = runHere(command, recorded.ends, {
    cwd: context.folder,
    env: environment,
    where: 'on this machine',
    isAlone: true,
  });
  const struck = breakMeanwhile(stage, faults, over.signal);
  const code = await (warning?.during(running) ?? running).finally(() => over.abort());
  const lengthMs = systemClock.now() - begun;
  recorded.finish();
  const { late, refused } = await struck;
  await warning?.check();
  const { events } = await cluster.events(last);
  return { from, events, output: recorded.lines, code, lengthMs, faults, late, refused };
}

async function breakMeanwhile(
  stage: Stage,
  faults: readonly Required<PlannedFault>[],
  signal: AbortSignal,
): Promise<Pick<Ended, 'late' | 'refused'>> {
  let refused = 0;
  const begun = systemClock.now();
  for (const [i, { words, atMs = 0 }] of faults.entries()) {
    const isTime = await systemClock.sleep(begun + atMs - systemClock.now(), { signal }).then(
      () => true,
      () => false,
    );
    if (!isTime) return { late: faults.slice(i), refused };
    const code = await causeFault(stage, words);
    refused ||= code;
  }
  return { late: [], refused };
}

/** Runs `corral fault` and returns its exit code. Prints its error if it fails. */
async function causeFault(
  { cluster, context, corral }: Pick<Stage, 'cluster' | 'context' | 'corral'>,
  words: readonly string[],
  ...more: readonly string[]
): Promise<number> {
  let said = '';
  const streams = { stdout: () => undefined, stderr: (text: string) => void (said += text) };
  const line = ['fault', ...words, ...more, '-q', '-n', cluster.name];
  const code = await corral(line, { ...context, streams });
  if (code !== 0) tell(context, `corral: cannot inject the fault "${words.join(' ')}": ${said}`);
  return code;
}

function tellFailure({ command, flags, context }: Stage, run: Ended, which: string): number {
  const again = againWith([...optionsOf(flags), ...run.faults.map(asOption)], command);
  const when = [which, `after ${seconds(run.lengthMs)}`].filter((one) => one !== '').join(', ');
  tell(
    context,
    `\ncorral: the command exited with ${run.code} ${when}\n${storyOf(run)}Reproduce: ${again}\n`,
  );
  return run.code;
}

function againWith(options: readonly string[], command: readonly string[]): `corral run ${string}` {
  return `corral run ${[...options, '--', ...command.map(shellQuote)].join(' ')}`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
