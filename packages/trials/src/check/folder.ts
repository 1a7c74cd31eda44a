// What a check leaves behind: the page, the history to judge again, what happened meanwhile, and the
// command that repeats it.
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { HistoryFormatError, HistoryReader, renderHistory, writeHistory } from '@corral/checker';
import type { History, HistoryFile, HistoryMetadata } from '@corral/checker';
import { ClusterError, errorMessage } from '@corral/kit';
import { readLines } from './lines.js';
import type { Judgement } from './verdict.js';

const pageName = 'timeline.html';
const historyName = 'history.ndjson';

/** The whole history is checked in memory. A line can contain two of etcd's largest values. */
const historyLimits = { bytesMax: 2 * 1024 ** 3, lineBytesMax: 16 * 1024 ** 2 };

/** Lines that go to the disk at once. */
const chunkLines = 5_000;

/** Throws ClusterError E_CONFIG for a folder that holds something, or cannot be made: before the work. */
export function checkEmpty(folder: string): void {
  let names: readonly string[];
  try {
    const missing = topmostMissing(resolve(folder));
    // Alone, since below a folder like /proc Node's recursive way never ends.
    if (missing !== undefined) mkdirSync(missing);
    mkdirSync(folder, { recursive: true });
    names = readdirSync(folder);
    if (missing !== undefined) rmSync(missing, { recursive: true });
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
  if (names.length === 0) return;
  throw new ClusterError(
    'E_CONFIG',
    `${folder} is not empty (it contains ${names[0] ?? ''}); the results need a directory of their own`,
    { remedies: ['choose a new or empty directory: --out DIR'] },
  );
}

/** The first folder on the way to `dir` that is not there; undefined when all are. */
function topmostMissing(folder: string): string | undefined {
  if (existsSync(folder)) return undefined;
  return topmostMissing(dirname(folder)) ?? folder;
}

/** Gives the path of the page. */
export function writeFolder(
  folder: string,
  run: {
    readonly history: History;
    readonly judgement: Judgement;
    readonly meta: HistoryMetadata;
    /** One command line. */
    readonly repeat: string;
  },
): string {
  const { history, judgement, meta, repeat } = run;
  mkdirSync(folder, { recursive: true });
  writeLines(join(folder, historyName), writeHistory(history, { ...meta, repeat }));
  writeLines(
    join(folder, 'events.ndjson'),
    history.marks.map((mark) => JSON.stringify(mark)),
  );
  writeFileSync(join(folder, 'repro.sh'), `#!/bin/sh\n${repeat}\n`, { mode: 0o755 });
  return writePage(folder, judgement, history);
}

/** Gives its path. */
export function writePage(folder: string, judgement: Judgement, history: History): string {
  const path = join(folder, pageName);
  const { linearizable, watch, locks } = judgement;
  const wrong = [watch, locks].flatMap((one) => (one?.kind === 'violation' ? [one.reason] : []));
  writeFileSync(path, renderHistory(linearizable, history, wrong));
  return path;
}

/** Throws ClusterError E_CONFIG that names file and line. */
export async function readFolder(folder: string): Promise<HistoryFile> {
  const path = join(folder, historyName);
  const reader = new HistoryReader();
  try {
    await readLines(path, historyLimits, (line) => reader.add(line));
    return reader.finish();
  } catch (error) {
    const what = error instanceof HistoryFormatError ? 'is not a valid history' : 'cannot be read';
    throw new ClusterError('E_CONFIG', `${path} ${what}: ${errorMessage(error)}`, {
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
      if (chunk.length >= chunkLines) flush();
    }
    flush();
  } finally {
    closeSync(file);
  }
}
