// Keeps the earlier runs of `--repeat` apart, and summarizes them in the last run's report.
import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { RunFacts } from '@corral/check/check';
import { withDetails } from './results.js';

export function toRunDirName(run: number): string {
  return `run-${run}`;
}

/** A run writes these logs before it is known whether it is the last. */
export function moveProgramLogs(dir: string, runDir: string): void {
  for (const name of ['client.log', 'recovery.log', 'nemesis.log'])
    if (existsSync(join(dir, name))) renameSync(join(dir, name), join(runDir, name));
}

/** An exit or a manual recovery in any run must show, although that run has passed. */
export function addEarlierRuns(
  facts: RunFacts,
  earlierRuns: readonly RunFacts[],
  hasPassed: boolean,
): RunFacts {
  const earlierNotes = earlierRuns.flatMap(({ notes }, i) =>
    notes.flatMap((note) =>
      note.kind === 'unexpected-exit' || note.kind === 'manual-recovery'
        ? { ...note, text: `${note.text} (saved in ${toRunDirName(i + 1)})` }
        : [],
    ),
  );
  const runs = earlierRuns.length + 1;
  return withDetails(
    { ...facts, notes: [...earlierNotes, ...facts.notes] },
    { runs, passedRuns: hasPassed ? runs : runs - 1 },
  );
}
