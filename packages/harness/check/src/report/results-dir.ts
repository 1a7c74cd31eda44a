// Reads and writes a check's results directory. It contains the HTML report, the history (which can
// be checked again), the cluster events, and a script that reproduces the check.
import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  HistoryFormatError,
  HistoryReader,
  renderHistory,
  writeHistory,
} from '@corral/history-checker';
import type { History } from '@corral/history-checker';
import { ClusterError, claimDir, errorMessage, makeDirs } from '@corral/kit';
import type { DirClaim } from '@corral/kit';
import type { RunFacts } from './facts.js';
import { formatFaultTable } from './fault-table.js';
import { describeHeadline, listOtherFindings } from './headline.js';
import { checkProperties } from './history-result.js';
import type { HistoryResult } from './history-result.js';
import { readLines } from './lines.js';
import { createReport } from './report.js';
import type { CheckResult } from './report.js';
import { parseMetadata, toMetadata } from './saved-facts.js';

const verdictSymbols = { passed: '✓', violation: '✗', undecided: '?' };
const pageFileName = 'timeline.html';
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

/**
 * Writes the history, the events, `repro.sh` and the HTML page to `dir`. Returns the path of the page. `result` is that
 * of this history. `report` also covers the run's other histories, if it has any.
 */
export function writeResults(
  dir: string,
  history: History,
  facts: RunFacts,
  result = checkProperties(history),
  report = createReport(result, facts),
): string {
  makeDirs(dir);
  writeLines(join(dir, historyFileName), writeHistory(history, toMetadata(facts)));
  writeLines(
    join(dir, 'events.ndjson'),
    history.marks.map((event) => JSON.stringify(event)),
  );
  writeFileSync(join(dir, 'repro.sh'), `#!/bin/sh\n${facts.details.repeat}\n`, { mode: 0o755 });
  return writePage(dir, history, result, report);
}

/** Writes the HTML page of one of the report's histories to `dir`, and returns its path. */
export function writePage(
  dir: string,
  history: History,
  { linearizable }: HistoryResult,
  report: CheckResult,
): string {
  const { verdict, target, table, rounds, details } = report;
  const toHeading = (symbol: string) => (text: string) => ({ symbol, text });
  const headings = [
    ...[details.testFailure ?? []].flat().map((text) => toHeading('✗')(`the test failed: ${text}`)),
    toHeading(verdictSymbols[verdict])(describeHeadline(report)),
    ...listOtherFindings(report).map(toHeading('✗')),
  ];
  const page = renderHistory(target === 'probes' ? undefined : linearizable, history, {
    headings,
    table: formatFaultTable(table),
    failedRow: table.findIndex(({ round }) => rounds[(round ?? 0) - 1]?.hasFailed),
  });
  const path = join(dir, pageFileName);
  writeFileSync(path, page);
  return path;
}

/** Reads a saved history. Throws `ClusterError` E_CONFIG that names the file and the invalid line. */
export async function readResults(
  dir: string,
): Promise<{ readonly history: History; readonly facts: RunFacts }> {
  const path = join(dir, historyFileName);
  const reader = new HistoryReader();
  try {
    await readLines(path, historyLimits, (line) => reader.add(line));
    const { history, meta } = reader.finish();
    return { history, facts: parseMetadata(meta) };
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
