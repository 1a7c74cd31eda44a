// Implements `corral run`, which boots a temporary cluster, runs a command while injecting the
// planned faults, and then removes the cluster.
import { randomInt } from 'node:crypto';
import { hasUserPrograms, listValues, readClusterFile, runWithStdio } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { eventEndTime, highestEventId } from '@corral/cluster/events';
import {
  ClusterError,
  RunProcesses,
  escapeControls,
  formatSeconds,
  seededPrng,
  shellQuote,
  systemClock,
  withUserPath,
} from '@corral/kit';
import type { ProcessEntry } from '@corral/kit';
import {
  ForeignServerGuard,
  loadProtocol,
  bootTemporaryCluster,
  checkBootFlags,
  formatBootFlags,
  requireProgram,
  buildCommandEnv,
  RecordedOutput,
} from '@corral/test-environment';
import type { BootFlags, RunHarness } from '@corral/test-environment';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { createHarnessContext } from '../../options/harness-context.js';
import { readInteger } from '../../options/options.js';
import type { CommonOptions } from '../../options/output-format.js';
import { formatFaultOption, readPlannedFault, scheduleFaults } from './planned-fault.js';
import type { PlannedFault } from './planned-fault.js';
import { adaptRemedies } from '../../render/remedies.js';
import { renderTimeline } from './timeline.js';
import type { RunRecord } from './timeline.js';
import { RequestMonitor, warnOfBypass } from './request-monitor.js';

export type RunFlags = CommonOptions &
  BootFlags & {
    readonly fault: readonly string[];
    readonly seed?: string;
    readonly repeat?: string;
  };

/** Runs a `corral` command line in this process and returns its exit code. */
export type RunCli = (args: readonly string[], context: Context) => Promise<number>;

type RunSession = {
  readonly cluster: Cluster;
  readonly command: readonly string[];
  readonly flags: RunFlags;
  readonly context: Context;
  readonly runCli: RunCli;
  readonly harness: RunHarness;
  readonly guard: ForeignServerGuard;
  readonly monitor: RequestMonitor | undefined;
};

/** The exit code of a command that was interrupted with Ctrl-C. Such a run needs no failure report. */
const interruptedExitCode = 130;
/**
 * How many lines of the command's output are kept for the timeline of a failed run. The limit is generous,
 * because the timeline may need output from long before the command exited.
 */
const outputLinesMax = 2_000;
/**
 * With random fault times, this many additional runs may finish before their fault is injected.
 * Each one improves the estimate of how long a run takes.
 */
const extraRandomRuns = 3;
const namedProcessesMax = 5;

/**
 * Runs `command` against a temporary cluster. Returns the exit code of the first run that failed, or 0 if all
 * passed.
 */
export async function runWithCluster(
  command: readonly string[],
  flags: RunFlags,
  context: Context,
  runCli: RunCli,
): Promise<number> {
  if (flags.config === undefined) return bootAndRun(command, flags, context, runCli);
  const file = await readClusterFile(flags.config, context.folder);
  // Read the ports from the cluster file now, because the harness opens them before the cluster boots.
  const port = flags.port ?? listValues(file, 'port');
  return bootAndRun(command, { ...flags, file, ...(port && { port }) }, context, runCli);
}

async function bootAndRun(
  command: readonly string[],
  flags: RunFlags,
  context: Context,
  runCli: RunCli,
): Promise<number> {
  const faults = flags.fault.map(readPlannedFault);
  const repeat = readInteger('--repeat', flags.repeat ?? '1');
  const seed = readInteger('--seed', flags.seed ?? String(randomInt(1_000_000)));
  if (repeat === 0) throw new UsageError('--repeat 0: must be at least 1');
  checkBootFlags(flags);
  requireProgram(command, context);
  if (faults.length > 0) {
    const { rejectSnapshotUpdate } = await import('@corral/fault-search');
    rejectSnapshotUpdate({ words: command, cwd: context.folder, env: context.environment });
  }
  const protocol = await loadProtocol(flags);
  const harnessContext = createHarnessContext(flags, context);
  const { ports, createHarness } = await protocol.prepareRun(flags, harnessContext);
  const guard = new ForeignServerGuard(await protocol.listForeignServers(harnessContext), {
    command,
    mayRepeat: repeat > 1 || faults.length > 0,
    isQuiet: flags.quiet === true,
    context: harnessContext,
  });
  const cluster = await bootTemporaryCluster('run', flags, harnessContext, ports);
  let harness: RunHarness | undefined;
  try {
    // Validate the faults first, so that the tests do not run for an impossible fault.
    for (const { args } of faults) {
      const code = await runFaultCommand(
        { cluster, command, flags, context, runCli },
        args,
        '--check',
      );
      if (code !== 0) return code;
    }
    harness = await createHarness(cluster);
    // Tests may use only the services of a cluster file, whose traffic Corral does not see.
    const hasServices = hasUserPrograms(cluster.plan);
    const checkUsage = faults.length > 0 && !hasServices ? harness.checkUsage : undefined;
    const monitor = checkUsage && new RequestMonitor(checkUsage, context);
    const session = { cluster, command, flags, context, runCli, harness, guard, monitor };
    const code = await runRepeatedly(session, faults, { repeat, seed });
    if (code !== 0) await monitor?.explainFailure();
    const shouldCheckBypass = faults.length > 0 && code !== interruptedExitCode;
    if (shouldCheckBypass && flags.quiet !== true) warnOfBypass(harness, context);
    return code;
  } finally {
    guard.close();
    await harness?.close();
    await cluster.down();
  }
}

async function runRepeatedly(
  session: RunSession,
  faults: readonly PlannedFault[],
  { repeat, seed }: { readonly repeat: number; readonly seed: number },
): Promise<number> {
  const { harness, flags, context } = session;
  const prng = seededPrng(seed);
  const hasRandomTimes = faults.some(({ atMs }) => atMs === undefined);
  let durationMs = Infinity;
  if (hasRandomTimes) {
    const baseline = await runOnce(session, []);
    durationMs = baseline.durationMs;
    if (baseline.code !== 0) return reportFailure(session, baseline, 'without a fault');
    requireNoBypass(harness);
    await session.monitor?.requireRequests();
    if (flags.quiet !== true) {
      printErr(
        context,
        `corral: the baseline run passed in ${formatSeconds(durationMs)}; seed ${seed}\n`,
      );
    }
  }
  let passed = 0;
  // Runs that finish before all their faults are injected do not count as passed.
  let faultFreeRuns = 0;
  while (passed < repeat && !context.signal.aborted) {
    if (passed + faultFreeRuns > 0 || hasRandomTimes) await harness.reset();
    const run = await runOnce(session, scheduleFaults(faults, durationMs, prng));
    const runLabel = repeat === 1 ? '' : `in run ${passed + 1} of ${repeat}`;
    if (run.code === interruptedExitCode) return run.code;
    if (run.code !== 0) return reportFailure(session, run, runLabel);
    if (run.faultExitCode !== 0) return run.faultExitCode;
    if (faults.length > 0) requireNoBypass(harness);
    if (faults.length > 0 && !wereFaultsInjected(run)) {
      faultFreeRuns += 1;
      // Lower the estimated duration. The first run may have been slower because it compiled the tests.
      durationMs = Math.min(durationMs, run.durationMs);
      if (faultFreeRuns < repeat + (hasRandomTimes ? extraRandomRuns : 0)) continue;
      throw faultTooLateError(session, faults, run, {
        repeat,
        durationMs,
        passed,
        faultFreeRuns,
      });
    }
    await session.monitor?.requireRequests();
    passed += 1;
  }
  if (context.signal.aborted) return interruptedExitCode;
  if (repeat > 1 && flags.quiet !== true) {
    const uncountedNote =
      faultFreeRuns > 0
        ? `; ${faultFreeRuns} more finished before their faults were injected, and did not count`
        : '';
    printErr(context, `corral: passed ${repeat} of ${repeat}${uncountedNote}\n`);
  }
  return 0;
}

/** Throws ClusterError if the tests used another server, because no fault could affect them there. */
function requireNoBypass(harness: RunHarness): void {
  const error = harness.bypassError?.();
  if (error !== undefined) throw error;
}

/** Whether every planned fault took effect before the command exited. A planned `heal` may come too late. */
export function wereFaultsInjected({
  startWallTime,
  durationMs,
  events,
  missedFaults,
  lastFaultWallTime,
}: CompletedRun): boolean {
  // The events alone cannot show a missed fault, because tests can inject faults of their own.
  if (!missedFaults.every(isHeal)) return false;
  // Faults are injected one after another, so only the last one may have been too late.
  return events.some(
    (event) =>
      event.kind === 'fault' &&
      eventEndTime(event) >= lastFaultWallTime &&
      eventEndTime(event) <= startWallTime + durationMs,
  );
}

function isHeal({ args }: PlannedFault): boolean {
  return args[0] === 'heal';
}

function faultTooLateError(
  { command, flags }: RunSession,
  faults: readonly PlannedFault[],
  lastRun: CompletedRun,
  {
    repeat,
    durationMs,
    passed,
    faultFreeRuns,
  }: Readonly<Record<'repeat' | 'durationMs' | 'passed' | 'faultFreeRuns', number>>,
): ClusterError {
  const repeatNote =
    passed === 0
      ? ''
      : `. This happened in ${faultFreeRuns} runs; only ${passed} of the ${repeat} requested runs passed with a fault`;
  const hasOnlyRandomTimes = faults.every(({ atMs }) => atMs === undefined);
  const options = [
    ...formatBootFlags(flags),
    ...faults.map(({ args }) => formatFaultOption({ args, atMs: undefined })),
    ...(hasOnlyRandomTimes ? [`--repeat ${repeat * 10}`] : []),
  ];
  const explanation = hasOnlyRandomTimes
    ? 'tries more random times'
    : 'without a time, the fault is injected while the command runs';
  const lateFault =
    lastRun.missedFaults.find((fault) => !isHeal(fault)) ??
    lastRun.faults.findLast((fault) => !isHeal(fault));
  const subject = lateFault === undefined ? 'any fault' : `the fault "${lateFault.args.join(' ')}"`;
  return new ClusterError(
    'E_FAULT_LATE',
    `the command passed, but exited after ${formatSeconds(durationMs)}, before ${subject} was injected${repeatNote}`,
    { remedies: [`${formatRunCommand(options, command)}  # ${explanation}`] },
  );
}

type CompletedRun = RunRecord & {
  readonly code: number;
  readonly durationMs: number;
  readonly faults: readonly PlannedFault[];
  /** The faults that were not yet due when the command exited. */
  readonly missedFaults: readonly PlannedFault[];
  /** When the injection of the last fault began, not counting a `heal`. Infinity if none began. */
  readonly lastFaultWallTime: number;
  /** The exit code of the first `corral fault` that failed, or 0. */
  readonly faultExitCode: number;
};

/**
 * Runs the command once, while the guard watches for connections to a server that is not Corral's. Such a
 * connection does not cut this run short, but it prevents any further run.
 */
async function runOnce(
  session: RunSession,
  faults: readonly Required<PlannedFault>[],
): Promise<CompletedRun> {
  await session.harness.checkHost?.();
  return session.guard.watch(undefined, () => runWithFaults(session, faults));
}

async function runWithFaults(
  session: RunSession,
  faults: readonly Required<PlannedFault>[],
): Promise<CompletedRun> {
  const { cluster, command, context, harness, guard, monitor } = session;
  const lastEventId = highestEventId((await cluster.events()).events);
  // Force colors if Corral's own output has them, because many test runners disable colors when piped.
  const colorVariables = context.terminal.colour.stdout ? { FORCE_COLOR: '1' } : {};
  const baseEnvironment = { ...colorVariables, ...withUserPath(context.environment) };
  const environment = await buildCommandEnv(cluster, baseEnvironment, harness);
  const recorded = new RecordedOutput(context.ends, outputLinesMax);
  const finished = new AbortController();
  const startWallTime = systemClock.wallTime();
  const startedAt = systemClock.now();
  const processes = RunProcesses.create();
  const { args, env } = processes.mark(guard.wrap(command, context.folder, environment), {
    cwd: context.folder,
    env: environment,
  });
  const running = runWithStdio(args, recorded.stdio, {
    cwd: context.folder,
    env,
    where: 'on this machine',
    isAlone: true,
  });
  const injecting = injectOnSchedule(session, faults, finished.signal);
  const code = await (monitor?.watch(running) ?? running).finally(() => finished.abort());
  const durationMs = systemClock.now() - startedAt;
  recorded.finish();
  reportEndedProcesses(session, await processes.stop());
  const injection = await injecting;
  await monitor?.check();
  const { events } = await cluster.events(lastEventId);
  return {
    startWallTime,
    events,
    output: recorded.lines,
    code,
    durationMs,
    faults,
    ...injection,
  };
}

function reportEndedProcesses(
  { context, flags }: RunSession,
  ended: readonly ProcessEntry[],
): void {
  if (ended.length === 0 || flags.quiet === true) return;
  // Arguments are left out, because they may contain secrets.
  const names = ended
    .slice(0, namedProcessesMax)
    .map(({ name, pid }) => `${escapeControls(name)} (PID ${pid})`);
  const rest = ended.length > names.length ? ` and ${ended.length - names.length} more` : '';
  printErr(context, `corral: ended what the command left running: ${names.join(', ')}${rest}\n`);
}

async function injectOnSchedule(
  session: RunSession,
  faults: readonly Required<PlannedFault>[],
  signal: AbortSignal,
): Promise<Pick<CompletedRun, 'missedFaults' | 'lastFaultWallTime' | 'faultExitCode'>> {
  let faultExitCode = 0;
  let lastFaultWallTime = Infinity;
  const startedAt = systemClock.now();
  for (const [i, { args, atMs = 0 }] of faults.entries()) {
    const isDue = await systemClock.sleep(startedAt + atMs - systemClock.now(), { signal }).then(
      () => true,
      () => false,
    );
    if (!isDue) return { missedFaults: faults.slice(i), lastFaultWallTime, faultExitCode };
    if (!isHeal({ args, atMs })) lastFaultWallTime = systemClock.wallTime();
    const code = await runFaultCommand(session, args);
    faultExitCode ||= code;
  }
  return { missedFaults: [], lastFaultWallTime, faultExitCode };
}

async function runFaultCommand(
  {
    cluster,
    command,
    flags,
    context,
    runCli,
  }: Pick<RunSession, 'cluster' | 'command' | 'flags' | 'context' | 'runCli'>,
  args: readonly string[],
  ...extraArgs: readonly string[]
): Promise<number> {
  let errorOutput = '';
  const streams = { stdout: () => undefined, stderr: (text: string) => void (errorOutput += text) };
  const argv = ['fault', ...args, ...extraArgs, '-q', '-n', cluster.name];
  const adaptError = (error: unknown) => adaptRemedies(error, { name: 'run', flags, command });
  // Disable the interruption hooks for the nested `corral fault` command, so that it cannot change how
  // `corral run` reacts to an interruption.
  const interruptions = { onLeave: () => undefined, ignoreClosedPipes: undefined };
  const code = await runCli(argv, { ...context, ...interruptions, streams, adaptError });
  if (code !== 0 && !context.signal.aborted)
    printErr(context, `corral: cannot inject the fault "${args.join(' ')}": ${errorOutput}`);
  else printNewWarnings(errorOutput, context);
  return code;
}

/**
 * The warnings of `corral fault` that have already been printed. Every run injects the same faults, so each
 * warning would otherwise be repeated.
 */
const printedWarnings = new WeakMap<Context, Set<string>>();

function printNewWarnings(output: string, context: Context): void {
  const printed = printedWarnings.get(context) ?? new Set();
  printedWarnings.set(context, printed);
  for (const [line] of output.matchAll(/warning: .*\n/g)) {
    if (!printed.has(line)) context.streams.stderr(`corral: ${line}`);
    printed.add(line);
  }
}

function reportFailure(
  { command, flags, context }: RunSession,
  run: CompletedRun,
  runLabel: string,
): number {
  const reproduceCommand = formatRunCommand(
    [...formatBootFlags(flags), ...run.faults.map(formatFaultOption)],
    command,
  );
  const timing = [runLabel, `after ${formatSeconds(run.durationMs)}`]
    .filter((part) => part !== '')
    .join(', ');
  printErr(
    context,
    `\ncorral: the command exited with ${run.code} ${timing}\n${renderTimeline(run)}Reproduce: ${reproduceCommand}\n`,
  );
  return run.code;
}

function formatRunCommand(
  options: readonly string[],
  command: readonly string[],
): `corral run ${string}` {
  return `corral run ${[...options, '--', ...command.map(shellQuote)].join(' ')}`;
}
