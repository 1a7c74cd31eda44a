// Saves what is needed to replay a check, and describes the search for its smallest schedule.
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describeRounds } from '@corral/check/internal/check';
import type { ShrinkResult } from '@corral/check/internal/check';
import { errorMessage, pluralize, shellQuote } from '@corral/kit';

/** `schedulePath` is relative to `dir`. The script still works if the project or its results directory is renamed. */
export function writeReproScript(
  dir: string,
  workingDir: string,
  command: string,
  schedulePath: string,
): void {
  const isInProject = !relative(workingDir, dir).startsWith('..');
  const lines = [
    '#!/bin/sh',
    'set -e',
    'cd "$(dirname "$0")"',
    `schedule=$PWD/${schedulePath}`,
    `cd ${shellQuote(isInProject ? relative(dir, workingDir) || '.' : workingDir)}`,
    'command -v corral >/dev/null && launcher= || launcher="npx --no --"',
    `exec $launcher ${command} --schedule "$schedule" "$@"`,
  ];
  writeFileSync(join(dir, 'repro.sh'), `${lines.join('\n')}\n`, { mode: 0o755 });
}

export function describeSearch({
  smallest,
  reruns,
  isOutOfTime,
  error,
}: ShrinkResult<unknown>): string {
  const finding =
    smallest === undefined
      ? `none found in ${pluralize(reruns, 'rerun')}`
      : `${describeRounds(smallest.rounds)}, which failed in ${smallest.failures} of ${pluralize(smallest.reruns, 'rerun')}`;
  if (error !== undefined) return `${finding}; the search ended early: ${errorMessage(error)}`;
  return isOutOfTime ? `${finding}; to search further, increase --shrink-time` : finding;
}
