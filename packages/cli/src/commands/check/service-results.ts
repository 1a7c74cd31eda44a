// Saves the results of `corral check run --client`.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describeRounds } from '@corral/check/internal/service';
import type { Round, ServiceRun, ShrinkResult } from '@corral/check/internal/service';
import { errorMessage, pluralize, shellQuote, tryOrUndefined } from '@corral/kit';
import type { CheckMetadata } from '../../render/verdict.js';

const clientLogBytesMax = 16 * 1024 ** 2;

export function toServiceMetadata(
  {
    schedule,
    tookMs,
    runError,
    notCovered,
    damage,
    anomalies,
    clientCrashes,
    history,
    silentNodes,
  }: ServiceRun,
  {
    unit,
    workload,
    seed,
  }: { readonly unit: string; readonly workload: string; readonly seed: number },
): CheckMetadata {
  const kinds = schedule.rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind));
  const counts = [...new Set(kinds)].map(
    (kind) => `${kind} ${kinds.filter((other) => other === kind).length}`,
  );
  const copies = history.set?.copies?.map((copy) => {
    if ('failure' in copy) return `${copy.node} unreadable`;
    return `${copy.node} ${copy.missing.length + copy.extra.length === 0 ? 'matches' : 'differs'}`;
  });
  return {
    tested: unit,
    workload,
    seed,
    faults: counts.join(', ') || 'none',
    tookMs: Math.round(tookMs),
    recovered:
      runError === undefined ? 'yes' : anomalies.includes('not-recovered') ? 'no' : 'unknown',
    ...(anomalies.length > 0 && { anomalies: anomalies.join(',') }),
    ...(runError && { trouble: runError.message, troubleId: runError.code }),
    ...(silentNodes.length > 0 && { silentNodes: silentNodes.join(' ') }),
    ...(copies && { copies: copies.join(', ') }),
    ...(damage.length > 0 && { damage: damage.join('; ') }),
    ...(clientCrashes > 0 && { clientCrashes }),
    ...(notCovered.length > 0 && { notCovered: notCovered.join('; ') }),
  };
}

export function writeSchedule(dir: string, rounds: readonly Round[]): void {
  const path = join(dir, 'schedule.json');

  writeFileSync(path, `${JSON.stringify({ version: 1, rounds }, undefined, 2)}\n`);
}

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

/** Returns a function that appends to `client.log` until that file reaches its limit. */
export function openClientLog(dir: string): (chunk: Buffer) => void {
  let bytes = 0;
  return (chunk) => {
    if (bytes > clientLogBytesMax) return;
    bytes += chunk.length;
    tryOrUndefined(() => {
      mkdirSync(dir, { recursive: true });
      appendFileSync(
        join(dir, 'client.log'),
        bytes > clientLogBytesMax ? '\n[the rest was omitted]\n' : chunk,
      );
    });
  };
}
