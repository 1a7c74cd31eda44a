// Runs a corral-sim command. Results go to stdout, and progress goes to stderr.
import type { Clock } from '@corral/kit';
import { Violation } from '@corral/raft/testing';
import { faultKinds } from '../options/options.js';
import { profile } from '../options/profiles.js';
import { checkCorruption, checkCrashPoints } from '../runs/disk-checks.js';
import { addReports, emptyReport, runBatch, runSeeds } from '../runs/pool.js';
import type { Report } from '../runs/pool.js';
import { simulatorInvariant, runSeed } from '../runs/run.js';
import type { Failure } from '../runs/run.js';
import { describeScale, measureScale } from '../runs/scale.js';
import { shrink } from '../runs/shrink.js';
import type { Command } from './args.js';

type CommandContext = {
  readonly clock: Clock;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** The version of the code under test: its commit and any modified files. */
  readonly code: string;
};

export const exitCode = { ok: 0, violation: 9, simulatorBug: 10 } as const;

const failuresMax = 10;

/** Returns the exit code. */
export async function runCommand(command: Command, context: CommandContext): Promise<number> {
  if (command.kind === 'scale') return runScale(command, context);
  if (command.kind !== 'seeds') return runDiskCheck(command, context);
  if (command.trace) {
    const change = profile(command.profile, command.settings);
    await runSeed(command.from, { change, onStory: (line) => context.err(`${line}\n`) });
  }
  const total = await runAll(command, context);
  printResult(total, formatReport(total, command), command, context);
  const [firstFailure] = total.failures;
  if (firstFailure === undefined) return exitCode.ok;
  if (command.shrink) await shrinkFailure(firstFailure, command, context);
  const isSimulatorBug = total.failures.every(({ invariant }) => invariant === simulatorInvariant);
  return isSimulatorBug ? exitCode.simulatorBug : exitCode.violation;
}

function printResult(
  result: object,
  text: string,
  { output }: Command,
  { out, code }: CommandContext,
): void {
  out(output === 'json' ? `${JSON.stringify({ ...result, code })}\n` : `${text}code: ${code}\n`);
}

async function runScale(command: Command, context: CommandContext): Promise<number> {
  const { from: seed, workers, members } = command;
  try {
    const report = await measureScale({ workers, members, seed });
    printResult(report, describeScale(report), command, context);
    return exitCode.ok;
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    context.out(`invariant violated: ${error.message}\ncode: ${context.code}\n`);
    return exitCode.violation;
  }
}

async function runDiskCheck(command: Command, context: CommandContext): Promise<number> {
  const { kind, from: seed } = command;
  let nextReportAt = 1_000;
  const onProgress = (points: number): void => {
    if (points < nextReportAt) return;
    context.err(`${points} done\n`);
    nextReportAt += 1_000;
  };
  const result =
    kind === 'crash-points'
      ? await checkCrashPoints({ seed, operations: 2_000, variants: 8, onProgress })
      : await checkCorruption({ seed, corruptions: 10_000, onProgress });
  const { points, recoveries, refused: startFailures, violation } = result;
  const unit = kind === 'crash-points' ? 'disk operations' : 'corruptions';
  const codes = Object.entries(startFailures).map(
    ([code, n]) => `, ${n} refused to start with ${code}`,
  );
  const verdict =
    violation === undefined
      ? 'no acknowledged entry was silently lost'
      : `invariant violated: ${violation}\n  reproduce: corral-sim ${kind} --seed ${seed}`;
  const text = `${points} ${unit}, ${recoveries} recoveries${codes.join('')}\n${verdict}\n`;
  printResult({ seed, ...result }, text, command, context);
  return violation === undefined ? exitCode.ok : exitCode.violation;
}

async function runAll(command: Command, context: CommandContext): Promise<Report> {
  const { from, to, minutes = Infinity, jobs, profile: name, settings } = command;
  const range = { from, to, profile: name, world: settings };
  if (from === to) return runBatch(range);
  const deadline = context.clock.now() + minutes * 60_000;
  let total = emptyReport;
  let lastProgressAt = context.clock.now();
  await runSeeds({
    range,
    jobs,
    shouldContinue: () => context.clock.now() < deadline && total.failures.length < failuresMax,
    onReport(report) {
      total = addReports(total, report);
      for (const failure of report.failures) context.err(formatFailure(failure, command));
      if (context.clock.now() - lastProgressAt < 5_000) return;
      lastProgressAt = context.clock.now();
      context.err(`${formatProgress(total)}\n`);
    },
  });
  return total;
}

async function shrinkFailure(
  { seed, invariant }: Failure,
  command: Command,
  { out, err }: CommandContext,
): Promise<void> {
  err(
    `shrinking: searching for simpler settings with which seed ${seed} still violates "${invariant}"\n`,
  );
  const smallest = await shrink(seed, command.profile, command.settings, (settings) => {
    err(`  ${JSON.stringify(settings)}\n`);
  });
  out(`smallest: ${formatReproduceCommand(seed, { ...command, settings: smallest ?? {} })}\n`);
}

function formatReproduceCommand(seed: number, { profile: name, settings }: Command): string {
  const profileFlag = name === 'swarm' ? '' : ` --profile ${name}`;
  const settingsFlag =
    Object.keys(settings).length === 0 ? '' : ` --settings '${JSON.stringify(settings)}'`;
  return `corral-sim --seed ${seed}${profileFlag}${settingsFlag} --trace`;
}

function formatProgress({ seeds, virtualMs, cpuMs, failures }: Report): string {
  const rate = Math.round(virtualMs / Math.max(1, cpuMs));
  const failed = failures.length === 0 ? 'no violations' : `${failures.length} failed`;
  return `${seeds} seeds, ${Math.round(virtualMs / 1000)} simulated s (${rate} per CPU second), ${failed}`;
}

function formatReport(total: Report, command: Command): string {
  const isSingleSeed = command.from === command.to;
  const failures = isSingleSeed
    ? total.failures.map((failure) => formatFailure(failure, command)).join('')
    : '';
  return `${failures}${formatProgress(total)}\n${formatCounts(total)}`;
}

/** Fault kinds that never occurred are listed with 0. */
function formatCounts({ counts }: Report): string {
  const formatList = (names: readonly string[]): string =>
    names.map((name) => `${name.replace(/^fault /, '')} ${counts[name] ?? 0}`).join(', ');
  const faults = faultKinds.map((kind) => `fault ${kind}`);
  const eventNames = Object.keys(counts).filter((name) => !name.startsWith('fault '));
  return `faults: ${formatList(faults)}\nevents: ${formatList(eventNames.sort())}\n`;
}

function formatFailure(failure: Failure, command: Command): string {
  return [
    `seed ${failure.seed} violated an invariant after ${(failure.at / 1000).toFixed(3)} simulated seconds`,
    `  ${failure.message.split('\n').slice(0, 12).join('\n  ')}`,
    '  preceding events:',
    ...failure.story.map((line) => `  ${line}`),
    `  reproduce: ${formatReproduceCommand(failure.seed, command)}`,
    '',
  ].join('\n');
}
