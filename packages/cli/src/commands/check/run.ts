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
  given: CheckFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const flags = named(argument, given);
  const form = outputForm(flags);
  const seed = flags.seed === undefined ? randomInt(1_000_000) : whole('--seed', flags.seed);
  const asked = {
    ...readWorkloads(flags),
    timeMs: duration('--time', flags.time),
    seed,
    clients: whole('--clients', flags.clients),
    rate: flags.rate === undefined ? undefined : whole('--rate', flags.rate),
  };
  const folder = resolve(context.folder, flags.out ?? freeName(`corral-check-${seed}`, context));
  checkEmpty(folder);
  const progress = progressOf(flags, context, 'corral check run');
  const target =
    flags.endpoints === undefined
      ? await ownTarget(asked, flags, context, progress)
      : await guestTarget(asked, flags, context, { progress, folder });
  try {
    const checked = await target.run();
    // Close the progress display first, because it may report a recovery step that never finished.
    progress.close();
    const { history, repeat } = checked;
    const judgement = judge(history);
    const facts = factsOf(checked, seed);
    const page = writeFolder(folder, { history, judgement, meta: facts, repeat });
    const exitCode = exitCodeOf(judgement, facts);
    if (exitCode !== 0) await target.writeLogs?.(folder);
    const shown = relative(context.folder, page);
    await print(judgement, facts, shown.startsWith('..') ? page : shown, form, context);
    exit(context.signal.aborted && exitCode !== 9 ? 130 : exitCode);
  } finally {
    progress.close();
    await target.end?.();
  }
}

export async function runCheckReport(
  given: string,
  flags: CommonOptions,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const form = outputForm(flags);
  // Accept the path of the history file as well as its directory.
  const named = given.replace(/\/?(history\.ndjson)?$/, '') || '.';
  const folder = resolve(context.folder, named);
  const { history, meta } = await readFolder(folder);
  const judgement = judge(history);
  writePage(folder, judgement, history);
  await print(judgement, meta, `${named}/timeline.html`, form, context);
  exit(exitCodeOf(judgement, meta));
}

async function print(
  judgement: Judgement,
  facts: CheckFacts,
  page: string,
  form: ResultForm,
  context: Context,
): Promise<void> {
  if (form === 'table') show(context, renderVerdict(judgement, facts, page, context));
  else await printObject(context, form, verdictObject(judgement, facts, page));
}

function factsOf(checked: Checked, seed: number): CheckFacts {
  const { workload, faults, missing, tookMs, equalAfterMs, trouble, repeat, code } = checked;
  const played = Object.entries(faults).map(([kind, times]) => `${kind} ${times}`);
  const late = missing.length === 0 ? '' : ` (no time left for ${listed(missing)})`;
  return {
    workload: workload.join(','),
    seed,
    faults: `${played.join(', ') || 'none'}${late}`,
    tookMs: Math.round(tookMs),
    ...(equalAfterMs === undefined ? {} : { equalAfterMs }),
    ...(trouble === undefined ? {} : { trouble: trouble.message, troubleId: trouble.code }),
    repeat,
    ...(code === undefined ? {} : { code }),
  };
}

/** Parses `--workload` and `--api`. Without `--workload`, the API later determines the default workloads. */
function readWorkloads({ workload: list, api: name }: CheckFlags): Pick<Asked, 'workload' | 'api'> {
  const api = name === undefined ? undefined : oneOf('--api', name, apiNames);
  if (list === undefined) return { workload: undefined, api };
  const words = [...new Set(list.split(','))];
  const workload = words.map((word) => oneOf('--workload', word, workloadNames));
  const needy = workload.find((one) => v3Workloads.includes(one));
  if (needy !== undefined && api === 'v2') {
    throw new UsageError(`--workload ${needy} needs the v3 API: remove --api v2`);
  }
  return { workload, api: needy === undefined ? api : 'v3' };
}

/** Returns the first of `name`, `name-2`, `name-3` and so on that does not exist in the working directory. */
function freeName(name: string, { folder }: Context): string {
  let free = name;
  for (let i = 2; existsSync(resolve(folder, free)); i += 1) free = `${name}-${i}`;
  return free;
}
