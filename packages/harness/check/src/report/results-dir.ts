// Reads and writes a check's results directory. It contains the HTML report, the history (which can
// be checked again), the cluster events, and a script that reproduces the check.
import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  HistoryFormatError,
  HistoryReader,
  renderHistory,
  renderProbes,
  writeHistory,
} from '@corral/history-checker';
import type { History, HistoryFile, HistoryMetadata } from '@corral/history-checker';
import { ClusterError, claimDir, errorMessage, makeDirs } from '@corral/kit';
import type { DirClaim } from '@corral/kit';
import { formatFaultTable, parseFaultTable } from './fault-table.js';
import { readLines } from './lines.js';
import { getCheckStatuses } from './report.js';
import type { CheckResult } from './report.js';

const reportFileName = 'timeline.html';
export const historyFileName = 'history.ndjson';

/**
 * The size limits of a history file, which is checked entirely in memory. A line has room for two of etcd's
 * largest values.
 */
const historyLimits = { bytesMax: 2 * 1024 ** 3, lineBytesMax: 16 * 1024 ** 2 };

const linesPerWrite = 5_000;

/**
 * Keeps other checks out of the directory until the claim is disposed of. Throws `ClusterError` E_CONFIG if the
 * directory is not empty, is in use, or cannot be created.
 */
export function claimResultsDir(dir: string): DirClaim {
  const claim = tryClaimResultsDir(dir);
  if (claim.kind === 'claimed') return claim;
  throw new ClusterError(
    'E_CONFIG',
    `${dir} ${claim.reason}; the results need a directory of their own`,
    { remedies: ['choose a new or empty directory: --out DIR'] },
  );
}

/** Throws `ClusterError` E_CONFIG if the directory cannot be created. */
export function tryClaimResultsDir(dir: string): ReturnType<typeof claimDir> {
  try {
    return claimDir(resolve(dir));
  } catch (error) {
    throw new ClusterError(
      'E_CONFIG',
      `cannot create the results directory: ${errorMessage(error)}`,
      {
        cause: error,
        remedies: ['choose a directory that can be created: --out DIR'],
      },
    );
  }
}

/** Writes the history, the events, `repro.sh` and the HTML report to `dir`. Returns the path of the report. */
export function writeResults(
  dir: string,
  run: {
    readonly history: History;
    readonly judgement: CheckResult;
    readonly meta: HistoryMetadata;
    /** The command line that reproduces the check. */
    readonly repeat: string;
  },
): string {
  const { history, judgement: result, meta, repeat: reproduceCommand } = run;
  makeDirs(dir);
  writeLines(
    join(dir, historyFileName),
    writeHistory(history, { ...meta, repeat: reproduceCommand }),
  );
  writeLines(
    join(dir, 'events.ndjson'),
    history.marks.map((event) => JSON.stringify(event)),
  );
  writeFileSync(join(dir, 'repro.sh'), `#!/bin/sh\n${reproduceCommand}\n`, { mode: 0o755 });
  return writeReport(dir, result, history, meta);
}

/**
 * Writes the HTML report to `dir`, and returns its path. In the metadata, `violation` describes a violation
 * that the history does not show, such as a crash. `trouble` is the error that kept the cluster from
 * recovering, and `testFailure` is the error of the test that saved the history. `missingEvidence` says why
 * the run cannot pass even if its history is correct.
 */
export function writeReport(
  dir: string,
  result: CheckResult,
  history: History,
  { violation, trouble, testFailure, missingEvidence, faultTable, probes }: HistoryMetadata = {},
): string {
  const path = join(dir, reportFileName);
  const table = formatFaultTable(parseFaultTable(faultTable));
  if (probes !== undefined) {
    const problem = trouble ?? missingEvidence;
    writeFileSync(
      path,
      renderProbes(history, problem === undefined ? undefined : String(problem), table),
    );
    return path;
  }
  const { set, linearizability, durability, watches, locks } = getCheckStatuses(result);
  // Do not list lost writes twice. `renderHistory` already shows them for a set workload, and when they break
  // linearizability.
  const isDurabilityShown = set !== undefined || linearizability.kind === 'violated';
  const statuses = [isDurabilityShown ? undefined : durability, watches, locks];
  const listReasons = (kind: 'violated' | 'skipped'): readonly string[] =>
    statuses.flatMap((status) => (status?.kind === kind ? [status.reason] : []));
  const headline = typeof testFailure === 'string' ? `the test failed: ${testFailure}` : undefined;
  const violations = [headline, ...listReasons('violated'), violation, trouble].filter(
    (reason) => typeof reason === 'string',
  );
  const gaps = [missingEvidence, ...listReasons('skipped')].filter(
    (reason) => typeof reason === 'string',
  );
  const page = renderHistory(result.linearizable, history, violations, gaps, table);
  writeFileSync(path, page);
  return path;
}

/** Reads a saved history. Throws `ClusterError` E_CONFIG that names the file and the invalid line. */
export async function readResults(dir: string): Promise<HistoryFile> {
  const path = join(dir, historyFileName);
  const reader = new HistoryReader();
  try {
    await readLines(path, historyLimits, (line) => reader.add(line));
    return reader.finish();
  } catch (error) {
    const problem =
      error instanceof HistoryFormatError ? 'is not a valid history' : 'cannot be read';
    throw new ClusterError('E_CONFIG', `${path} ${problem}: ${errorMessage(error)}`, {
      cause: error,
      remedies: ['use the results directory of a check'],
    });
  }
}

function writeLines(path: string, lines: Iterable<string>): void {
  const file = openSync(path, 'w');
  try {
    let chunk: string[] = [];
    const flush = (): void => {
      if (chunk.length > 0) writeSync(file, `${chunk.join('\n')}\n`);
      chunk = [];
    };
    for (const line of lines) {
      chunk.push(line);
      if (chunk.length >= linesPerWrite) flush();
    }
    flush();
  } finally {
    closeSync(file);
  }
}
