// Keeps the earlier runs of `--repeat` apart, and summarizes them in the last run's report.
import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { CheckMetadata } from '../../render/verdict.js';

export function toRunDirName(run: number): string {
  return `run-${run}`;
}

/** A run writes these logs before it is known whether it is the last. */
export function moveProgramLogs(dir: string, runDir: string): void {
  for (const name of ['client.log', 'recovery.log', 'nemesis.log'])
    if (existsSync(join(dir, name))) renameSync(join(dir, name), join(runDir, name));
}

/** An exit or a manual recovery in any run must show, although that run has passed. */
export function summarizeRuns(runs: readonly CheckMetadata[], hasPassed: boolean): CheckMetadata {
  const merge = (key: 'unexpectedExits' | 'manualRecoveries'): CheckMetadata => {
    const texts = runs.flatMap(({ [key]: text }, i) =>
      text === undefined || i === runs.length - 1
        ? (text ?? [])
        : `${text} (saved in ${toRunDirName(i + 1)})`,
    );
    return texts.length === 0 ? {} : { [key]: texts.join('; ') };
  };
  return {
    runs: runs.length,
    passedRuns: hasPassed ? runs.length : runs.length - 1,
    ...merge('unexpectedExits'),
    ...merge('manualRecoveries'),
  };
}
