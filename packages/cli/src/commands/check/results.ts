// Saves and evaluates the histories of a check. The first history is saved directly in the results directory.
// If the check used a second API, its history is saved in a subdirectory that is named after the API.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { evaluateProbes } from '@corral/check/check';
import { apiNames } from '@corral/cluster';
import {
  evaluateHistory,
  mergeResults,
  readResults,
  writeReport,
  writeResults,
} from '@corral/cluster/check';
import type { CheckResult } from '@corral/cluster/check';
import { exitCodes, shellQuote } from '@corral/kit';
import { readCommit, version } from '../../context/version.js';
import { verdictExitCode } from '../../render/verdict.js';
import type { CheckMetadata } from '../../render/verdict.js';
import { countRuns, writeReproScript } from './repro-script.js';
import type { Replay } from './repro-script.js';
import { joinWithAnd } from './target.js';
import type { CheckOutcome, EtcdOutcome } from './target.js';

export type Evaluation = {
  readonly result: CheckResult;
  /** The report that explains the verdict, relative to the results directory. */
  readonly report: string;
};

const serviceTestAdvice =
  'to test your service, add --client COMMAND: see docs/guides/check-your-service.md';

export function evaluateEtcdOutcome(outcome: EtcdOutcome, seed: number): CheckOutcome {
  const { rounds, histories, trouble: runError, replayCommand } = outcome;
  const parts = histories.map((history) => ({ history, result: evaluateHistory(history) }));
  const result = parts.map((part) => part.result).reduce(mergeResults);
  const metadata = toCheckMetadata(outcome, seed);
  const exitCode = verdictExitCode(result, metadata);
  // All violations are of one kind, because one bug may show as a crash, a lost write or a stale read.
  const anomalies =
    exitCode === exitCodes.E_DIVERGED ? ['violation'] : exitCode > 1 ? ['not-recovered'] : [];
  return {
    ...rounds,
    runError,
    parts,
    result,
    metadata,
    anomalies,
    anomalyAt: undefined,
    replayCommand,
  };
}

/** Returns a text such as "kill 3, pause 2", or "none". */
export function describeFaultCounts(faults: EtcdOutcome['faults']): string {
  return (
    Object.entries(faults)
      .map(([kind, count]) => `${kind} ${count}`)
      .join(', ') || 'none'
  );
}

export function toCheckMetadata(outcome: EtcdOutcome, seed: number): CheckMetadata {
  const { workload, faults, skippedFaults, tookMs, equalAfterMs, trouble, reproduceCommand, code } =
    outcome;
  const { apis, notCovered = [], userUnits = [], violations = [], failedRound } = outcome;
  const { situations } = outcome.rounds;
  const skippedNote =
    skippedFaults.length === 0 ? '' : ` (no time left for ${joinWithAnd(skippedFaults)})`;
  return {
    tested: 'etcd',
    ...(userUnits.length === 0
      ? {}
      : { notTested: userUnits.join(', '), advice: serviceTestAdvice }),
    workload: workload.join(','),
    ...(apis === undefined ? {} : { apis: apis.join(',') }),
    seed,
    faults: `${describeFaultCounts(faults)}${skippedNote}`,
    ...(situations.length > 0 && apis && { situations: situations.join(', ') }),
    ...(failedRound !== undefined && { failedRound }),
    ...(outcome.isExisting === true && { cluster: 'existing' }),
    tookMs: Math.round(tookMs),
    ...(outcome.audited !== undefined && { audited: outcome.audited }),
    ...(equalAfterMs === undefined ? {} : { equalAfterMs }),
    ...(trouble === undefined ? {} : { trouble: trouble.message, troubleId: trouble.code }),
    ...(violations.length === 0 ? {} : { violation: [...new Set(violations)].join('; ') }),
    ...(notCovered.length === 0 ? {} : { notCovered: notCovered.join(', ') }),
    ...(reproduceCommand === undefined ? {} : { repeat: reproduceCommand }),
    ...(code === undefined ? {} : { code }),
  };
}

/** Writes a results directory. By default, its `repro.sh` replays the outcome's own schedule. */
export function saveOutcome(
  dir: string,
  { parts, schedule, replayCommand, clusterFile, composeProfiles, ...outcome }: CheckOutcome,
  workingDir: string,
  {
    schedulePath = 'schedule.json',
    reliability = outcome.anomalies.length > 0 ? { failures: 0, reruns: 0 } : undefined,
  }: Partial<Pick<Replay, 'schedulePath' | 'reliability'>> = {},
): Evaluation & { readonly metadata: CheckMetadata } {
  const command = `${replayCommand}${reliability === undefined ? '' : ` --repeat ${countRuns(reliability)}`}`;
  const { repeat = `${command} --schedule ${shellQuote(join(dir, schedulePath))}` } =
    outcome.metadata;
  const commit = readCommit();
  const build = { corral: version(), ...(commit !== undefined && { commit }) };
  const metadata = { ...outcome.metadata, ...build, repeat };
  const subdirs = listSubdirs(metadata);
  const saved = parts.map(({ history, result }, i) => {
    const subdir = subdirs[i] ?? '';
    const meta = subdir === '' ? metadata : { ...metadata, apis: subdir };
    writeResults(join(dir, subdir), { history, judgement: result, meta, repeat });
    return { result, subdir };
  });
  writeFileSync(join(dir, 'schedule.json'), `${JSON.stringify(schedule, undefined, 2)}\n`);
  writeReproScript(dir, {
    workingDir,
    clusterFile,
    composeProfiles,
    command,
    schedulePath,
    reliability,
  });
  return { ...mergeEvaluations(saved), metadata };
}

/** Evaluates the saved histories, and writes their reports again. */
export async function reevaluateHistories(
  dir: string,
): Promise<Evaluation & { readonly metadata: CheckMetadata }> {
  const first = await readResults(dir);
  const parts = [];
  for (const subdir of listSubdirs(first.meta)) {
    const { history } = subdir === '' ? first : await readResults(join(dir, subdir));
    const result = (first.meta['probes'] === undefined ? evaluateHistory : evaluateProbes)(history);
    writeReport(join(dir, subdir), result, history, first.meta);
    parts.push({ result, subdir });
  }
  return { ...mergeEvaluations(parts), metadata: first.meta };
}

/**
 * Returns the subdirectory of each history, starting with an empty string for the first history. Only known
 * API names are accepted as subdirectories, because the metadata may come from a file.
 */
function listSubdirs({ apis }: CheckMetadata): readonly string[] {
  const others = typeof apis === 'string' ? apis.split(',').slice(1) : [];
  return ['', ...apiNames.filter((api) => others.includes(api))];
}

function mergeEvaluations(
  parts: readonly { readonly result: CheckResult; readonly subdir: string }[],
): Evaluation {
  const result = parts.map((part) => part.result).reduce(mergeResults);
  const decisive = parts.find((part) => part.result.verdict === result.verdict);
  return { result, report: join(decisive?.subdir ?? '', 'timeline.html') };
}
