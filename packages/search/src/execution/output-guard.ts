// Protects the user's reports and snapshots from a command that runs as a whole. For individual tests, the runners
// turn these outputs off instead.
import { randomUUID } from 'node:crypto';
import { cpSync, lstatSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { findReportFiles, findSnapshotFlag } from './command-outputs.js';
import type { Command } from './command-outputs.js';

/** Throws ClusterError E_USAGE if the command would store the results of a run with a fault as its snapshots. */
export function rejectSnapshotUpdate(command: Command): void {
  const flag = findSnapshotFlag(command);
  if (flag === undefined) return;
  throw new ClusterError(
    'E_USAGE',
    `with ${flag}, a run with a fault would overwrite your snapshots instead of failing`,
    { remedies: [`remove ${flag} from the test command`] },
  );
}

/** Saves the report files that the commands name. Returns a function that puts them back as they were. */
export function guardOutputs(commands: readonly Command[], scratchDir: string): () => void {
  for (const command of commands) rejectSnapshotUpdate(command);
  const backups = [...new Set(commands.flatMap(findReportFiles))].map((path) => {
    const copy = join(scratchDir, `report-${randomUUID()}`);
    const type = findType(path);
    if (type === 'file') cpSync(path, copy, { preserveTimestamps: true });
    return { path, copy, type };
  });
  return () => {
    for (const { path, copy, type } of backups) {
      if (type === 'file') cpSync(copy, path, { preserveTimestamps: true });
      else if (type === 'missing' && findType(path) === 'file') rmSync(path);
    }
  };
}

/** Anything but a regular file, such as /dev/stdout, is left alone. */
function findType(path: string): 'file' | 'missing' | 'other' {
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return 'missing';
    return stats.isFile() ? 'file' : 'other';
  } catch {
    return 'other';
  }
}
