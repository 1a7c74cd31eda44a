// Saves and evaluates the histories of a check. The first history is saved directly in the results directory.
// If the check used a second API, its history is saved in a subdirectory that is named after the API.
import { join } from 'node:path';
import { apiNames } from '@corral/cluster';
import { evaluateHistory, readResults, writeReport, writeResults } from '@corral/cluster/check';
import { mergeResults } from '@corral/cluster/internal/check';
import type { CheckResult } from '@corral/cluster/check';
import type { CheckMetadata } from '../../render/verdict.js';
import { joinWithAnd } from './target.js';
import type { CheckOutcome } from './target.js';

export type Evaluation = {
  readonly result: CheckResult;
  /** The report that explains the verdict, relative to the results directory. */
  readonly report: string;
};

const serviceTestAdvice =
  'to test your service, add --client COMMAND: see docs/guides/check-your-service.md';

export function toCheckMetadata(outcome: CheckOutcome, seed: number): CheckMetadata {
  const { workload, faults, skippedFaults, tookMs, equalAfterMs, trouble, reproduceCommand, code } =
    outcome;
  const { apis, notCovered = [], userUnits = [], violations = [] } = outcome;
  const faultCounts = Object.entries(faults).map(([kind, count]) => `${kind} ${count}`);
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
    faults: `${faultCounts.join(', ') || 'none'}${skippedNote}`,
    tookMs: Math.round(tookMs),
    ...(equalAfterMs === undefined ? {} : { equalAfterMs }),
    ...(trouble === undefined ? {} : { trouble: trouble.message, troubleId: trouble.code }),
    ...(violations.length === 0 ? {} : { violation: [...new Set(violations)].join('; ') }),
    ...(notCovered.length === 0 ? {} : { notCovered: notCovered.join(', ') }),
    repeat: reproduceCommand,
    ...(code === undefined ? {} : { code }),
  };
}

/**
 * Evaluates each history, saves it under `dir`, and returns the combined result. `histories` must be in the
 * order of `metadata.apis`.
 */
export function saveHistories(
  dir: string,
  { histories, reproduceCommand: repeat }: CheckOutcome,
  metadata: CheckMetadata,
): Evaluation {
  const subdirs = listSubdirs(metadata);
  return mergeEvaluations(
    histories.map((history, i) => {
      const subdir = subdirs[i] ?? '';
      const result = evaluateHistory(history);
      const meta = subdir === '' ? metadata : { ...metadata, apis: subdir };
      writeResults(join(dir, subdir), { history, judgement: result, meta, repeat });
      return { result, subdir };
    }),
  );
}

/** Evaluates the saved histories, and writes their reports again. */
export async function reevaluateHistories(
  dir: string,
): Promise<Evaluation & { readonly metadata: CheckMetadata }> {
  const first = await readResults(dir);
  const parts = [];
  for (const subdir of listSubdirs(first.meta)) {
    const { history } = subdir === '' ? first : await readResults(join(dir, subdir));
    const result = evaluateHistory(history);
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
