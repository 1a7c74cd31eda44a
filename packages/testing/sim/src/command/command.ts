// Runs a corral-sim command. Results go to stdout, and progress goes to stderr.
import { mkdirSync, readFileSync } from 'node:fs';
import { decodeText, errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ScriptError, runScript } from '@corral/raft/scenario';
import { Violation } from '@corral/raft/testing';
import { formatSteps } from '@corral/raft/trace';
import { faultKinds } from '../options/options.js';
import { profile } from '../options/profiles.js';
import { checkCorruption, checkCrashPoints } from '../runs/disk-checks.js';
import { addReports, emptyReport, runBatch, runSeeds } from '../runs/pool.js';
import type { Report } from '../runs/pool.js';
import { simulatorInvariant, runSeed } from '../runs/run.js';
import type { Failure } from '../runs/run.js';
import { describeScale, measureScale } from '../runs/scale.js';
import { shrink } from '../runs/shrink.js';
import { explore } from '../search/explore.js';
import { investigate } from '../search/investigate.js';
import type { Command } from './args.js';
import { explain } from './explain.js';

type CommandContext = {
  readonly clock: Clock;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** The version of the code under test: its commit and any modified files. */
  readonly code: string;
};

export const exitCode = { ok: 0, violation: 9, simulatorBug: 10 } as const;

const failuresMax = 10;

/** Returns the exit code. Throws a `ScriptError` for a wrong script, and a system error for an unusable file. */
export async function runCommand(command: Command, context: CommandContext): Promise<number> {
  // An unusable directory must not be noticed only after a finding.
  if (command.outDir !== undefined) mkdirSync(command.outDir, { recursive: true });
  if (command.kind === 'scale') return runScale(command, context);
  if (command.kind === 'run') return runFile(command, context);
  if (command.kind === 'search') return runSearch(command, context);
  if (command.kind !== 'seeds') return runDiskCheck(command, context);
  if (!command.searchesFirst) return runSimulation(command, context);
  const half = { ...command, minutes: (command.minutes ?? 0) / 2 };
  const code = runSearch(half, context);
  return code === exitCode.ok ? runSimulation(half, context) : code;
}

function readScript(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (cause) {
    throw new ScriptError(`cannot read the script ${file}: ${errorMessage(cause)}`, { cause });
  }
}

function runFile(command: Command, context: CommandContext): number {
  const { text, trace, skipped } = runScript(readScript(command.file), command.file);
  for (const line of skipped) context.err(`${line}\n`);
  const { text: explanation, files } = explain(trace, command.outDir);
  printResult(
    { violation: trace.violation, output: text, ...files },
    explanation,
    command,
    context,
  );
  return trace.violation === undefined ? exitCode.ok : exitCode.violation;
}

function runSearch(command: Command, context: CommandContext): number {
  const { kind, from, to, minutes = Infinity } = command;
  context.err(`searching the Raft core from seed ${from}\n`);
  const deadline = context.clock.now() + minutes * 60_000;
  let seed = from;
  for (; seed <= to && context.clock.now() < deadline; seed += 1) {
    if (explore(seed).violation === undefined) continue;
    context.err(`seed ${seed} fails; looking for the shortest explanation\n`);
    const { script, invariants } = investigate(seed);
    const { trace } = runScript(script, `corral-sim search --seed ${seed}`);
    const { text, files } = explain(trace, command.outDir, script);
    const others = invariants.slice(1).map((name) => `also violated: "${name}"\n`);
    const result = { from, seed, violation: trace.violation, invariants, ...files };
    printResult(result, `${text}${others.join('')}reproduce: ${trace.source}\n`, command, context);
    return exitCode.violation;
  }
  const summary = `${seed - from} seeds of the search, no violations\n`;
  if (kind === 'search') printResult({ from, seeds: seed - from }, summary, command, context);
  else context.err(summary);
  return exitCode.ok;
}

async function runSimulation(command: Command, context: CommandContext): Promise<number> {
  const change = profile(command.profile, command.settings);
  if (command.minutes !== undefined) context.err(`simulating from seed ${command.from}\n`);
  const { recording } = command.trace ? await runSeed(command.from, { change, record: {} }) : {};
  if (recording !== undefined) context.err(`${formatSteps(recording, Infinity).join('\n')}\n`);
  const total = await runAll(command, context);
  const [firstFailure] = total.failures;
  // Recording is slow, so only the first failing seed runs again with it.
  const record = { pinnedIndex: firstFailure?.index };
  const trace = firstFailure && (await runSeed(firstFailure.seed, { change, record })).recording;
  const source = formatReproduceCommand(firstFailure?.seed ?? 0, command);
  const { text, files } = trace ? explain({ ...trace, source }, command.outDir) : {};
  const failure = text === undefined ? '' : `${text}reproduce: ${source}\n`;
  const summary = `${formatProgress(total)}\n${formatCounts(total)}`;
  printResult({ from: command.from, ...total, ...files }, failure + summary, command, context);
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
      for (const { seed, message } of report.failures)
        context.err(`seed ${seed} violated ${message.split('\n')[0]}\n`);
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
  return `corral-sim --seed ${seed}${profileFlag}${settingsFlag}`;
}

function formatProgress({ seeds, virtualMs, cpuMs, failures }: Report): string {
  const rate = Math.round(virtualMs / Math.max(1, cpuMs));
  const failed = failures.length === 0 ? 'no violations' : `${failures.length} failed`;
  return `${seeds} seeds, ${Math.round(virtualMs / 1000)} simulated s (${rate} per CPU second), ${failed}`;
}

/** Fault kinds that never occurred are listed with 0. */
function formatCounts({ counts }: Report): string {
  const formatList = (names: readonly string[]): string =>
    names.map((name) => `${name.replace(/^fault /, '')} ${counts[name] ?? 0}`).join(', ');
  const faults = faultKinds.map((kind) => `fault ${kind}`);
  const eventNames = Object.keys(counts).filter((name) => !name.startsWith('fault '));
  return `faults: ${formatList(faults)}\nevents: ${formatList(eventNames.sort())}\n`;
}
