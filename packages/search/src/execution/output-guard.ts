// Protects the user's reports and snapshots from a wrapper, and from a command that runs as a whole. For individual
// tests, the runners turn these outputs off instead.
import { randomUUID } from 'node:crypto';
import { cpSync, lstatSync, rmSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { findReportFiles, findSnapshotFlag } from './command-outputs.js';
import type { Command } from './command-outputs.js';
import { listSnapshotFiles } from './project-outputs.js';
import { listScriptLines } from './script-lines.js';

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

/** Prepares for runs of the commands with faults. Returns a function that puts their outputs back as they were. */
export function guardOutputs(commands: readonly Command[], scratchDir: string): () => void {
  for (const command of commands) rejectSnapshotUpdate(command);
  const paths = commands.flatMap((command) => {
    const lines = listScriptLines(command);
    // Such a line is no reason to reject the command, because it may belong to another target of a Makefile.
    const mayUpdate = lines.some((line) => findSnapshotFlag(line) !== undefined);
    const reports = [command, ...lines].flatMap(findReportFiles);
    return mayUpdate ? [...reports, ...listSnapshotFiles(command)] : reports;
  });
  return saveFiles(paths, scratchDir);
}

/** Saves the reports that the command and its scripts name. Returns a function that puts them back as they were. */
export function saveReports(command: Command, scratchDir: string): () => void {
  return saveFiles([command, ...listScriptLines(command)].flatMap(findReportFiles), scratchDir);
}

function saveFiles(paths: readonly string[], scratchDir: string): () => void {
  const backups = [...new Set(paths)].map((path) => {
    const copy = join(scratchDir, `report-${randomUUID()}`);
    const before = inspect(path);
    if (typeof before === 'object') cpSync(path, copy, { preserveTimestamps: true });
    return { path, copy, before };
  });
  return () => {
    for (const { path, copy, before } of backups) {
      const after = inspect(path);
      if (before === 'other' || after === 'other') continue;
      if (before === 'missing') rmSync(path, { force: true });
      else if (
        after === 'missing' ||
        after.ctimeMs !== before.ctimeMs ||
        after.size !== before.size
      )
        cpSync(copy, path, { preserveTimestamps: true });
    }
  };
}

/** Anything but a regular file, such as /dev/stdout, is left alone. */
function inspect(path: string): Stats | 'missing' | 'other' {
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return 'missing';
    return stats.isFile() ? stats : 'other';
  } catch {
    return 'other';
  }
}
