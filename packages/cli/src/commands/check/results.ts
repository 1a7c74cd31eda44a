// Saves and evaluates the histories of a check. The first history is saved directly in the results directory.
// If the check used a second API, its history is saved in a subdirectory that is named after the API.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  checkProperties,
  collectEtcdFacts,
  createReport,
  evaluateProbes,
  isAboutData,
  mergeResults,
  noFacts,
  readResults,
  writePage,
  writeResults,
} from '@corral/check/check';
import type { CheckResult, RunDetails, RunFacts } from '@corral/check/check';
import { apiNames } from '@corral/cluster';
import { shellQuote } from '@corral/kit';
import { readCommit, version } from '../../context/version.js';
import { countRuns, writeReproScript } from './repro-script.js';
import type { Replay } from './repro-script.js';
import type { CheckedHistory, CheckOutcome, EtcdOutcome } from './target.js';

export type SavedReport = {
  readonly report: CheckResult;
  /** The page that explains the verdict, relative to the results directory. */
  readonly page: string;
};

export function evaluateEtcdOutcome(outcome: EtcdOutcome, seed: number): CheckOutcome {
  const { rounds, histories, trouble: runError, replayCommand } = outcome;
  const { workload, apis, notes = [], reproduceCommand, code } = outcome;
  const parts = histories.map((history) => ({
    history,
    result: outcome.result ?? checkProperties(history),
  }));
  const runFacts = collectEtcdFacts(outcome);
  const facts = withDetails(
    { ...runFacts, notes: [...runFacts.notes, ...notes] },
    {
      workload: workload.join(','),
      ...(apis && { apis: apis.join(',') }),
      seed,
      ...(reproduceCommand !== undefined && { repeat: reproduceCommand }),
      ...(code !== undefined && { code }),
    },
  );
  const result = reportAll(parts, facts);
  // All violations are of one kind, because one bug may show as a crash, a lost write or a stale read.
  const anomalies = result.findings
    .slice(0, 1)
    .map((finding) => (isAboutData(finding) ? 'violation' : finding.kind));
  return {
    ...rounds,
    runError,
    parts,
    facts,
    result,
    anomalies,
    anomalyAt: undefined,
    replayCommand,
  };
}

export function withDetails(facts: RunFacts, details: RunDetails): RunFacts {
  return { ...facts, details: { ...facts.details, ...details } };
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
): SavedReport {
  const command = `${replayCommand}${reliability === undefined ? '' : ` --repeat ${countRuns(reliability)}`}`;
  const { repeat = `${command} --schedule ${shellQuote(join(dir, schedulePath))}` } =
    outcome.facts.details;
  const commit = readCommit();
  const build = { corral: version(), ...(commit !== undefined && { commit }) };
  const facts = withDetails(outcome.facts, { ...build, repeat });
  const report = reportAll(parts, facts);
  const subdirs = listSubdirs(facts);
  for (const [i, { history, result }] of parts.entries()) {
    const subdir = subdirs[i] ?? '';
    const ownFacts = subdir === '' ? facts : withDetails(facts, { apis: subdir });
    writeResults(join(dir, subdir), history, ownFacts, result, report);
  }
  writeFileSync(join(dir, 'schedule.json'), `${JSON.stringify(schedule, undefined, 2)}\n`);
  writeReproScript(dir, {
    workingDir,
    clusterFile,
    composeProfiles,
    command,
    schedulePath,
    reliability,
  });
  return { report, page: findDecisivePage(parts, facts) };
}

/** Evaluates the saved histories, and writes their pages again. */
export async function reevaluateHistories(dir: string): Promise<SavedReport> {
  const first = await readResults(dir);
  const { facts } = first;
  const check = facts.target === 'probes' ? evaluateProbes : checkProperties;
  const parts = [];
  for (const subdir of listSubdirs(facts)) {
    const { history } = subdir === '' ? first : await readResults(join(dir, subdir));
    parts.push({ history, result: check(history), subdir });
  }
  const report = reportAll(parts, facts);
  for (const { history, result, subdir } of parts)
    writePage(join(dir, subdir), history, result, report);
  return { report, page: findDecisivePage(parts, facts) };
}

function reportAll(parts: readonly CheckedHistory[], facts: RunFacts): CheckResult {
  return createReport(parts.map(({ result }) => result).reduce(mergeResults), facts);
}

/**
 * Returns the subdirectory of each history, starting with an empty string for the first history. Only known
 * API names are accepted as subdirectories, because the details may come from a file.
 */
function listSubdirs({ details: { apis } }: RunFacts): readonly string[] {
  const others = typeof apis === 'string' ? apis.split(',').slice(1) : [];
  return ['', ...apiNames.filter((api) => others.includes(api))];
}

/** Returns the page of the history that has the worst verdict by itself. */
function findDecisivePage(parts: readonly CheckedHistory[], facts: RunFacts): string {
  const { verdict } = reportAll(parts, noFacts);
  const index = parts.findIndex((part) => reportAll([part], noFacts).verdict === verdict);
  return join(listSubdirs(facts)[index] ?? '', 'timeline.html');
}
