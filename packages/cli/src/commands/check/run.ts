// Implements `corral check`, which runs clients against a cluster while faults are injected, and
// then checks the recorded history.
import { randomInt } from 'node:crypto';
import { join, relative, resolve } from 'node:path';
import { readSchedule, v3Workloads, workloadNames } from '@corral/check/check';
import type { RunFacts } from '@corral/check/check';
import { apiNames } from '@corral/cluster';
import type { Redactor } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr, printOut } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { toVerdictJson } from '../../render/verdict-json.js';
import { verdictExitCode, renderVerdict } from '../../render/verdict.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions, ResultFormat } from '../../options/output-format.js';
import { readDuration, readChoice, createProgress, readInteger } from '../../options/options.js';
import { withClusterName } from '../../options/select-cluster.js';
import { createExternalTarget } from './external-target.js';
import { createCorralTarget } from './corral-target.js';
import { listIgnoredOptions } from './ignored-options.js';
import { createCheckRedactor, redactOutcome, withRedactedStderr } from './redaction.js';
import { readShrinkTime, reduceFailure } from './reduction.js';
import { addEarlierRuns, moveProgramLogs, toRunDirName } from './repetition.js';
import { claimOutput } from './results-claim.js';
import { reevaluateHistories, saveOutcome, withDetails } from './results.js';
import type { SavedReport } from './results.js';
import { readServiceParams, rejectOptions, rejectServiceOptions } from './service-options.js';
import { createServiceTarget } from './service-target.js';
import { isServiceCheck } from './target.js';
import type { CheckParams, CheckFlags, CheckOutcome, CheckOutput, CheckTarget } from './target.js';

export async function runCheckRun(
  argument: string | undefined,
  rawFlags: CheckFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const flags = withClusterName(argument, rawFlags);
  const redactor = createCheckRedactor(flags, context);
  try {
    exit(await runChecks(flags, withRedactedStderr(context, redactor), redactor));
  } catch (error) {
    throw redactor.redactError(error);
  }
}

/** Runs the check as often as `--repeat` requests, and returns the exit code. */
async function runChecks(flags: CheckFlags, context: Context, redactor: Redactor): Promise<number> {
  const format = readOutputFormat(flags);
  const seed = flags.seed === undefined ? randomInt(1_000_000) : readInteger('--seed', flags.seed);
  if (flags.schedule !== undefined)
    rejectOptions(
      flags,
      ['faults', 'corrupt'],
      'cannot be used with --schedule, whose file lists the faults',
    );
  const budgetMs = readShrinkTime(flags);
  const runsMax = readInteger('--repeat', flags.repeat ?? '1');
  if (runsMax < 1) throw new UsageError('--repeat must be at least 1');
  const params = {
    schedule:
      flags.schedule === undefined
        ? undefined
        : readSchedule(resolve(context.folder, flags.schedule)),
    timeMs: readDuration('--time', flags.time ?? (isServiceCheck(flags) ? '2m' : '30s')),
    seed,
    clients: readInteger('--clients', flags.clients),
    rate: flags.rate === undefined ? undefined : readInteger('--rate', flags.rate),
  };
  const { folder: cwd, environment, signal } = context;
  using claim = claimOutput(cwd, flags.out, seed);
  const { dir } = claim;
  const save = (path: string, outcome: CheckOutcome, replay?: Parameters<typeof saveOutcome>[3]) =>
    saveOutcome(path, redactOutcome(outcome, redactor, environment), cwd, replay);
  const earlierRuns: RunFacts[] = [];
  for (let run = 1; ; run += 1) {
    if (runsMax > 1 && flags.quiet !== true)
      printErr(context, `run ${run} of at most ${runsMax}\n`);
    const progress = createProgress(flags, context, 'corral check run');
    let target: CheckTarget | undefined;
    try {
      target = await createTarget(params, flags, context, { progress, dir, redactor });
      for (const text of run === 1 ? listIgnoredOptions(flags, target.rerun !== undefined) : [])
        progress.on({ kind: 'warning', text });
      let outcome = await target.run();
      // Close the progress display before printing the verdict, because closing it reports a recovery
      // that never finished.
      progress.close();
      const exitCode = verdictExitCode(outcome.result);
      const isLast = exitCode !== 0 || run === runsMax || signal.aborted;
      const runDir = isLast ? dir : join(dir, toRunDirName(run));
      if (isLast && runsMax > 1)
        outcome = { ...outcome, facts: addEarlierRuns(outcome.facts, earlierRuns, exitCode === 0) };
      earlierRuns.push(outcome.facts);
      // Save the run and the logs now, because the search for the smallest schedule destroys the cluster's state.
      let saved = save(runDir, outcome);
      const raftTrace = exitCode === 0 ? undefined : await target.saveRaftTrace?.(runDir, outcome);
      await target.writeLogs?.(runDir);
      if (!isLast) {
        moveProgramLogs(dir, runDir);
        continue;
      }
      const reduction = await reduceFailure(
        outcome,
        target,
        { flags, progress, budgetMs },
        context,
      );
      if (reduction !== undefined) {
        const { smallest: reliability, text } = reduction;
        if (reliability !== undefined)
          save(join(dir, 'smallest'), reliability.evidence, { reliability });
        const replay = reliability && { reliability, schedulePath: 'smallest/schedule.json' };
        const facts = withDetails(outcome.facts, { smallest: text });
        saved = save(dir, { ...outcome, facts }, replay);
      }
      const shownDir = relative(cwd, dir).startsWith('..') ? dir : relative(cwd, dir) || '.';
      const raftPage = raftTrace?.replace(dir, () => shownDir);
      await printVerdict({ ...saved, raftPage }, shownDir, format, context, flags);
      return signal.aborted && exitCode !== 9 ? 130 : exitCode;
    } finally {
      progress.close();
      await target?.close?.();
    }
  }
}

function createTarget(
  params: Omit<CheckParams, 'workload' | 'api'>,
  flags: CheckFlags,
  context: Context,
  output: CheckOutput,
): Promise<CheckTarget> {
  if (isServiceCheck(flags))
    return createServiceTarget(readServiceParams(params, flags), flags, context, output);
  rejectServiceOptions(flags);
  const etcdParams = { ...params, ...readWorkloads(flags) };
  return flags.endpoints === undefined
    ? createCorralTarget(etcdParams, flags, context, output)
    : createExternalTarget(etcdParams, flags, context, output);
}

export async function runCheckReport(
  path: string,
  flags: CommonOptions,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const format = readOutputFormat(flags);
  // Accept the path of the history file as well as its directory.
  const dirArg = path.replace(/\/?(history\.ndjson)?$/, '') || '.';
  const dir = resolve(context.folder, dirArg);
  const saved = await reevaluateHistories(dir);
  await printVerdict(saved, dirArg, format, context, flags);
  exit(verdictExitCode(saved.report));
}

async function printVerdict(
  { report, page, raftPage }: SavedReport & { readonly raftPage?: string | undefined },
  dir: string,
  format: ResultFormat,
  context: Context,
  { verbose: isVerbose = false }: CommonOptions,
): Promise<void> {
  const pagePath = `${dir}/${page}`;
  if (format === 'table')
    printOut(context, renderVerdict(report, { dir, pagePath, raftPage, isVerbose }, context));
  else await printObject(context, format, { ...toVerdictJson(report, pagePath), raftPage });
}

/** Parses `--workload` and `--api`. A workload that needs the v3 API implies `--api v3`. */
function readWorkloads({
  workload: list,
  api: name,
}: CheckFlags): Pick<CheckParams, 'workload' | 'api'> {
  const api = name === undefined ? undefined : readChoice('--api', name, apiNames);
  if (list === undefined) return { workload: undefined, api };
  const workloadArgs = [...new Set(list.split(','))];
  const workload = workloadArgs.map((arg) => readChoice('--workload', arg, workloadNames));
  const v3Workload = workload.find((candidate) => v3Workloads.includes(candidate));
  if (v3Workload !== undefined && api === 'v2') {
    throw new UsageError(`--workload ${v3Workload} needs the v3 API: remove --api v2`);
  }
  return { workload, api: v3Workload === undefined ? api : 'v3' };
}
