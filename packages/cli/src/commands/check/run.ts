// Implements `corral check`, which runs clients against a cluster while faults are injected, and
// then checks the recorded history.
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { apiNames } from '@corral/cluster';
import { assertEmptyDir, v3Workloads, workloadNames } from '@corral/cluster/check';
import type { CheckResult } from '@corral/cluster/check';
import type { Context } from '../../context/context.js';
import { printOut } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { verdictExitCode, renderVerdict, toVerdictJson } from '../../render/verdict.js';
import type { CheckMetadata } from '../../render/verdict.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions, ResultFormat } from '../../options/output-format.js';
import { readDuration, readChoice, createProgress, readInteger } from '../../options/options.js';
import { withClusterName } from '../../options/select-cluster.js';
import { createExternalTarget } from './external-target.js';
import { createCorralTarget } from './corral-target.js';
import { reevaluateHistories, saveHistories, toCheckMetadata } from './results.js';
import { checkService } from './service-check.js';
import { readServiceParams, rejectServiceOptions } from './service-options.js';
import type { CheckParams, CheckFlags } from './target.js';

export async function runCheckRun(
  argument: string | undefined,
  rawFlags: CheckFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const flags = withClusterName(argument, rawFlags);
  const format = readOutputFormat(flags);
  const seed = flags.seed === undefined ? randomInt(1_000_000) : readInteger('--seed', flags.seed);
  const commonParams = {
    timeMs: readDuration('--time', flags.time),
    seed,
    clients: readInteger('--clients', flags.clients),
    rate: flags.rate === undefined ? undefined : readInteger('--rate', flags.rate),
  };
  const dir = resolve(context.folder, flags.out ?? findUnusedName(`corral-check-${seed}`, context));
  assertEmptyDir(dir);
  const progress = createProgress(flags, context, 'corral check run');
  const reportVerdict = async (
    result: CheckResult,
    metadata: CheckMetadata,
    report = 'timeline.html',
  ): Promise<void> => {
    const reportPath = join(dir, report);
    const relativePath = relative(context.folder, reportPath);
    const shownPath = relativePath.startsWith('..') ? reportPath : relativePath;
    await printVerdict(result, metadata, shownPath, format, context);
    const exitCode = verdictExitCode(result, metadata);
    exit(context.signal.aborted && exitCode !== 9 ? 130 : exitCode);
  };
  const { client } = flags;
  if (client !== undefined) {
    const serviceParams = readServiceParams(commonParams, flags, context.folder);
    const output = { dir, progress, printVerdict: reportVerdict };
    return checkService(serviceParams, { ...flags, client }, context, output).finally(() =>
      progress.close(),
    );
  }
  rejectServiceOptions(flags);
  const params = { ...commonParams, ...readWorkloads(flags) };
  const target =
    flags.endpoints === undefined
      ? await createCorralTarget(params, flags, context, progress)
      : await createExternalTarget(params, flags, context, { progress, dir });
  try {
    const outcome = await target.run();
    // Close the progress display before printing the verdict, because closing it reports a recovery
    // that never finished.
    progress.close();
    const metadata = toCheckMetadata(outcome, seed);
    const { result, report } = saveHistories(dir, outcome, metadata);
    if (verdictExitCode(result, metadata) !== 0) await target.writeLogs?.(dir);
    await reportVerdict(result, metadata, report);
  } finally {
    progress.close();
    await target.close?.();
  }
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
  const { result, report, metadata } = await reevaluateHistories(dir);
  await printVerdict(result, metadata, `${dirArg}/${report}`, format, context);
  exit(verdictExitCode(result, metadata));
}

async function printVerdict(
  result: CheckResult,
  metadata: CheckMetadata,
  reportPath: string,
  format: ResultFormat,
  context: Context,
): Promise<void> {
  if (format === 'table') printOut(context, renderVerdict(result, metadata, reportPath, context));
  else await printObject(context, format, toVerdictJson(result, metadata, reportPath));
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

function findUnusedName(name: string, { folder: dir }: Context): string {
  let candidate = name;
  for (let i = 2; existsSync(resolve(dir, candidate)); i += 1) candidate = `${name}-${i}`;
  return candidate;
}
