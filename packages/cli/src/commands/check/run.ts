// Implements `corral check`, which runs clients against a cluster while faults are injected, and
// then checks the recorded history.
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { apiNames } from '@corral/cluster';
import {
  checkEmpty,
  judge,
  readFolder,
  v3Workloads,
  workloadNames,
  writeFolder,
  writePage,
} from '@corral/cluster/check';
import type { Judgement } from '@corral/cluster/check';
import type { Context } from '../../context/context.js';
import { show } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { exitCodeOf, renderVerdict, verdictObject } from '../../render/verdict.js';
import type { CheckFacts } from '../../render/verdict.js';
import { outputForm } from '../../options/forms.js';
import type { CommonOptions, ResultForm } from '../../options/forms.js';
import { duration, named, oneOf, progressOf, whole } from '../../options/options.js';
import { guestTarget } from './guest.js';
import { ownTarget } from './own.js';
import { listed } from './target.js';
import type { Asked, CheckFlags, Checked } from './target.js';

export async function runCheckRun(
  argument: string | undefined,
  rawFlags: CheckFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const flags = named(argument, rawFlags);
  const format = outputForm(flags);
  const seed = flags.seed === undefined ? randomInt(1_000_000) : whole('--seed', flags.seed);
  const params = {
    ...readWorkloads(flags),
    timeMs: duration('--time', flags.time),
    seed,
    clients: whole('--clients', flags.clients),
    rate: flags.rate === undefined ? undefined : whole('--rate', flags.rate),
  };
  const dir = resolve(context.folder, flags.out ?? findUnusedName(`corral-check-${seed}`, context));
  checkEmpty(dir);
  const progress = progressOf(flags, context, 'corral check run');
  const target =
    flags.endpoints === undefined
      ? await ownTarget(params, flags, context, progress)
      : await guestTarget(params, flags, context, { progress, folder: dir });
  try {
    const outcome = await target.run();
    // Close the progress display first, because it may report a recovery step that never finished.
    progress.close();
    const { history, repeat: reproduceCommand } = outcome;
    const result = judge(history);
    const metadata = toCheckMetadata(outcome, seed);
    const reportPath = writeFolder(dir, {
      history,
      judgement: result,
      meta: metadata,
      repeat: reproduceCommand,
    });
    const exitCode = exitCodeOf(result, metadata);
    if (exitCode !== 0) await target.writeLogs?.(dir);
    const relativePath = relative(context.folder, reportPath);
    await printVerdict(
      result,
      metadata,
      relativePath.startsWith('..') ? reportPath : relativePath,
      format,
      context,
    );
    exit(context.signal.aborted && exitCode !== 9 ? 130 : exitCode);
  } finally {
    progress.close();
    await target.end?.();
  }
}

export async function runCheckReport(
  path: string,
  flags: CommonOptions,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const format = outputForm(flags);
  // Accept the path of the history file as well as its directory.
  const dirArg = path.replace(/\/?(history\.ndjson)?$/, '') || '.';
  const dir = resolve(context.folder, dirArg);
  const { history, meta } = await readFolder(dir);
  const result = judge(history);
  writePage(dir, result, history);
  await printVerdict(result, meta, `${dirArg}/timeline.html`, format, context);
  exit(exitCodeOf(result, meta));
}

async function printVerdict(
  result: Judgement,
  metadata: CheckFacts,
  reportPath: string,
  format: ResultForm,
  context: Context,
): Promise<void> {
  if (format === 'table') show(context, renderVerdict(result, metadata, reportPath, context));
  else await printObject(context, format, verdictObject(result, metadata, reportPath));
}

function toCheckMetadata(outcome: Checked, seed: number): CheckFacts {
  const {
    workload,
    faults,
    missing,
    tookMs,
    equalAfterMs,
    trouble,
    repeat: reproduceCommand,
    code,
  } = outcome;
  const faultCounts = Object.entries(faults).map(([kind, count]) => `${kind} ${count}`);
  const skippedNote = missing.length === 0 ? '' : ` (no time left for ${listed(missing)})`;
  return {
    workload: workload.join(','),
    seed,
    faults: `${faultCounts.join(', ') || 'none'}${skippedNote}`,
    tookMs: Math.round(tookMs),
    ...(equalAfterMs === undefined ? {} : { equalAfterMs }),
    ...(trouble === undefined ? {} : { trouble: trouble.message, troubleId: trouble.code }),
    repeat: reproduceCommand,
    ...(code === undefined ? {} : { code }),
  };
}

/** Parses `--workload` and `--api`. Without `--workload`, the API later determines the default workloads. */
function readWorkloads({ workload: list, api: name }: CheckFlags): Pick<Asked, 'workload' | 'api'> {
  const api = name === undefined ? undefined : oneOf('--api', name, apiNames);
  if (list === undefined) return { workload: undefined, api };
  const workloadArgs = [...new Set(list.split(','))];
  const workload = workloadArgs.map((arg) => oneOf('--workload', arg, workloadNames));
  const v3Workload = workload.find((candidate) => v3Workloads.includes(candidate));
  if (v3Workload !== undefined && api === 'v2') {
    throw new UsageError(`--workload ${v3Workload} needs the v3 API: remove --api v2`);
  }
  return { workload, api: v3Workload === undefined ? api : 'v3' };
}

/** Returns the first of `name`, `name-2`, `name-3` and so on that does not exist in the working directory. */
function findUnusedName(name: string, { folder: dir }: Context): string {
  let candidate = name;
  for (let i = 2; existsSync(resolve(dir, candidate)); i += 1) candidate = `${name}-${i}`;
  return candidate;
}
