// Runs a corral-sim command. Results go to stdout, and progress goes to stderr.
import type { Clock } from '@corral/kit';
import { Violation } from '@corral/raft/testing';
import { faultKinds } from '../options/options.js';
import { profile } from '../options/profiles.js';
import { checkCorruption, checkCrashPoints } from '../runs/disk-checks.js';
import { addReports, emptyReport, runOrder, runSeeds } from '../runs/pool.js';
import type { Report } from '../runs/pool.js';
import { ownRule, runSeed } from '../runs/run.js';
import type { Failure } from '../runs/run.js';
import { describeScale, measureScale } from '../runs/scale.js';
import { shrink } from '../runs/shrink.js';
import type { Command } from './args.js';

export type Surroundings = {
  readonly clock: Clock;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Identifies the code under test, by its commit and any modified files. */
  readonly code: string;
};

export const exitCode = { fine: 0, violation: 9, ownFault: 10 } as const;

const failuresMax = 10;

/** Runs the command and returns the exit code. */
export async function runCommand(command: Command, around: Surroundings): Promise<number> {
  if (command.kind === 'scale') return tellScale(command, around);
  if (command.kind !== 'seeds') return runDiskCheck(command, around);
  if (command.trace) {
    const change = profile(command.profile, command.world);
    await runSeed(command.from, { change, onStory: (line) => around.err(`${line}\n`) });
  }
  const sum = await runAll(command, around);
  tellResult(sum, asText(sum, command), command, around);
  const [first] = sum.failures;
  if (first === undefined) return exitCode.fine;
  if (command.shrink) await shrinkFailure(first, command, around);
  const own = sum.failures.every(({ invariant }) => invariant === ownRule);
  return own ? exitCode.ownFault : exitCode.violation;
}

/** Prints the result together with the version of the code, since a verdict applies only to that version. */
function tellResult(
  result: object,
  text: string,
  { output }: Command,
  { out, code }: Surroundings,
): void {
  out(output === 'json' ? `${JSON.stringify({ ...result, code })}\n` : `${text}code: ${code}\n`);
}

async function tellScale(command: Command, around: Surroundings): Promise<number> {
  const { from: seed, workers, members } = command;
  try {
    const report = await measureScale({ workers, members, seed });
    tellResult(report, describeScale(report), command, around);
    return exitCode.fine;
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    around.out(`invariant violated: ${error.message}\ncode: ${around.code}\n`);
    return exitCode.violation;
  }
}

async function runDiskCheck(command: Command, around: Surroundings): Promise<number> {
  const { kind, from: seed } = command;
  let toTell = 1_000;
  const onProgress = (points: number): void => {
    if (points < toTell) return;
    around.err(`${points} done\n`);
    toTell += 1_000;
  };
  const found =
    kind === 'crash-points'
      ? await checkCrashPoints({ seed, operations: 2_000, variants: 8, onProgress })
      : await checkCorruption({ seed, damages: 10_000, onProgress });
  const { points, recoveries, refused, violation } = found;
  const what = kind === 'crash-points' ? 'disk operations' : 'corruptions';
  const codes = Object.entries(refused).map(([code, n]) => `, ${n} refused to start with ${code}`);
  const verdict =
    violation === undefined
      ? 'no acknowledged entry was silently lost'
      : `invariant violated: ${violation}\n  reproduce: corral-sim ${kind} --seed ${seed}`;
  const text = `${points} ${what}, ${recoveries} recoveries${codes.join('')}\n${verdict}\n`;
  tellResult({ seed, ...found }, text, command, around);
  return violation === undefined ? exitCode.fine : exitCode.violation;
}

async function runAll(command: Command, around: Surroundings): Promise<Report> {
  const { from, to, minutes = Infinity, jobs, profile: name, world } = command;
  const order = { from, to, profile: name, world };
  if (from === to) return runOrder(order);
  const end = around.clock.now() + minutes * 60_000;
  let sum = emptyReport;
  let told = around.clock.now();
  await runSeeds({
    order,
    jobs,
    more: () => around.clock.now() < end && sum.failures.length < failuresMax,
    onReport(report) {
      sum = addReports(sum, report);
      for (const failure of report.failures) around.err(describe(failure, command));
      if (around.clock.now() - told < 5_000) return;
      told = around.clock.now();
      around.err(`${progress(sum)}\n`);
    },
  });
  return sum;
}

async function shrinkFailure(
  { seed, invariant }: Failure,
  command: Command,
  { out, err }: Surroundings,
): Promise<void> {
  err(
    `shrinking: searching for simpler settings with which seed ${seed} still violates "${invariant}"\n`,
  );
  const small = await shrink(seed, command.profile, command.world, (found) => {
    err(`  ${JSON.stringify(found)}\n`);
  });
  out(`smallest: ${lineFor(seed, { ...command, world: small ?? {} })}\n`);
}

/** Returns the command line that replays a seed. */
function lineFor(seed: number, { profile: name, world }: Command): string {
  const flag = name === 'swarm' ? '' : ` --profile ${name}`;
  const changed = Object.keys(world).length === 0 ? '' : ` --settings '${JSON.stringify(world)}'`;
  return `corral-sim --seed ${seed}${flag}${changed} --trace`;
}

function progress({ seeds, virtualMs, cpuMs, failures }: Report): string {
  const rate = Math.round(virtualMs / Math.max(1, cpuMs));
  const failed = failures.length === 0 ? 'no violations' : `${failures.length} failed`;
  return `${seeds} seeds, ${Math.round(virtualMs / 1000)} simulated s (${rate} per CPU second), ${failed}`;
}

function asText(sum: Report, command: Command): string {
  const alone = command.from === command.to;
  const failures = alone ? sum.failures.map((one) => describe(one, command)).join('') : '';
  return `${failures}${progress(sum)}\n${seen(sum)}`;
}

/** Formats how often each fault and event occurred. Fault kinds that never occurred are listed with 0. */
function seen({ counts }: Report): string {
  const told = (names: readonly string[]): string =>
    names.map((name) => `${name.replace(/^fault /, '')} ${counts[name] ?? 0}`).join(', ');
  const faults = faultKinds.map((kind) => `fault ${kind}`);
  const others = Object.keys(counts).filter((name) => !name.startsWith('fault '));
  return `faults: ${told(faults)}\nevents: ${told(others.sort())}\n`;
}

/**
 * Formats a failure with its seed, the violated invariant, the preceding events and the command
 * that reproduces it.
 */
function describe(failure: Failure, command: Command): string {
  return [
    `seed ${failure.seed} violated an invariant after ${(failure.at / 1000).toFixed(3)} simulated seconds`,
    `  ${failure.message.split('\n').slice(0, 12).join('\n  ')}`,
    '  preceding events:',
    ...failure.story.map((line) => `  ${line}`),
    `  reproduce: ${lineFor(failure.seed, command)}`,
    '',
  ].join('\n');
}
