// The process table of a system without /proc, from ps. Start times have a resolution of one second. That identifies
// a process, because PIDs are assigned in sequence and take much longer to wrap around.
import { pidExists } from './liveness.js';
import type { ProcessCommand, ProcessEntry, ProcessTable } from './operating-system.js';
import { listPipelineFiles } from './portable-pipelines.js';
import { extractEnvironment, runPs, splitCommandLine } from './ps.js';
import type { PsRow } from './ps.js';
import { joinSplitPaths } from './split-paths.js';

/** Bounds the work on a machine that starts processes all the time. */
const listingsMax = 3;

export const portableProcesses: ProcessTable = {
  pollIntervalMs: 25,
  read,
  readArgs: (pid) => read([pid]).map(splitCommandLine).map(joinSplitPaths)[0],
  listAncestry: (pid) => listAncestry(indexByPid(runPs('all')), pid),
  listSince,
  listWithVariable(name) {
    const candidates = runPs('all', true).filter(({ commandLine }) =>
      commandLine.includes(` ${name}=`),
    );
    const rows = indexByPid(read(candidates.map(({ pid }) => pid)));
    return candidates.flatMap((candidate) => {
      const { pid, startTime } = candidate;
      const row = rows.get(pid);
      const environment = row && extractEnvironment(row, candidate);
      const variable = environment?.find((entry) => entry.startsWith(`${name}=`));
      return variable === undefined
        ? []
        : { pid, startTime, value: variable.slice(name.length + 1) };
    });
  },
  listPipelineFiles,
};

function read(pids: readonly number[]): readonly PsRow[] {
  // Drop the PIDs that do not exist first. This often avoids running ps at all, and ps would fail on a number
  // that is not a valid PID.
  const existing = pids.filter(pidExists);
  const rows = existing.length === 0 ? [] : runPs(existing);
  const omitted = existing.find((pid) => rows.every((row) => row.pid !== pid) && pidExists(pid));
  if (omitted !== undefined) throw new Error(`ps does not show process ${omitted}, which exists`);
  return rows;
}

export function listAncestry(
  table: ReadonlyMap<number, PsRow>,
  pid: number,
): readonly ProcessCommand[] {
  const rows = new Map(table);
  const chain: ProcessCommand[] = [];
  for (let row = rows.get(pid); row !== undefined; row = rows.get(row.parentPid)) {
    rows.delete(row.pid);
    chain.push({ pid: row.pid, args: joinSplitPaths(splitCommandLine(row)) });
  }
  return chain;
}

/** ps does not mark where the arguments end and the environment starts, so it runs once with it and once without. */
function listSince(startTime: number): readonly ProcessEntry[] {
  const entries = new Map<number, ProcessEntry>();
  for (let listing = 1; listing <= listingsMax; listing++) {
    const rows = runPs('all').filter(
      (row) =>
        row.startTime >= startTime && !row.hasExited && !entries.has(row.pid) && !isOwnPs(row),
    );
    if (rows.length === 0) break;
    const extendedRows = indexByPid(
      runPs(
        rows.map(({ pid }) => pid),
        true,
      ),
    );
    for (const row of rows) {
      const extended = extendedRows.get(row.pid);
      if (extended === undefined) continue;
      const environment = extractEnvironment(row, extended);
      if (environment === undefined && listing < listingsMax) continue;
      const args = splitCommandLine(row);
      entries.set(row.pid, {
        ...row,
        args,
        environment: environment ?? [],
        fileLockLimit: undefined,
      });
    }
    // Stop once every listed process has an entry. Otherwise list them again, because a process has meanwhile
    // executed another program, or has exited and may have left a child.
    if (rows.every(({ pid }) => entries.has(pid))) break;
  }
  return [...entries.values()];
}

function isOwnPs({ name, parentPid }: PsRow): boolean {
  return name === 'ps' && parentPid === process.pid;
}

export function indexByPid(rows: readonly PsRow[]): Map<number, PsRow> {
  return new Map(rows.map((row) => [row.pid, row]));
}
