// Finds the reports and snapshots in the user's project by their file names. This is needed for output files
// whose paths do not appear in the test command.
import { fstatSync, readdirSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import type { RunnerContext } from '../runners/runner.js';
import { isSameFile, tryStat } from './file-stats.js';

type Project = Pick<RunnerContext, 'cwd' | 'env'>;

const snapshotName = /\.(snap|snapshot|ambr)$/;
const reportName = /\.(xml|out|json|html|txt|log|tap|trx|info|lcov|cov|prof|coverprofile|golden)$/;
const skippedDirectory = /^(\..*|node_modules|vendor|venv|__pycache__|corral-work\..*)$/;
/**
 * The maximum number of files and directories to visit. It keeps the scan under a second, even in a home
 * directory.
 */
const entriesMax = 50_000;
const listedFilesMax = 5;

export function listSnapshotFiles(project: Project): readonly string[] {
  return listFiles(project).filter((path) => snapshotName.test(path));
}

/** Lists the reports and snapshots that were modified after the wall-clock time `sinceMs`. */
export function listChangedOutputs(project: Project, sinceMs: number): readonly string[] {
  // Leave out the files that receive Corral's own stdout and stderr, which the user may have redirected into the
  // project.
  const ownOutputs = [1, 2].map((fd) => fstatSync(fd));
  return listFiles(project).filter((path) => {
    const stats = reportName.test(path) || snapshotName.test(path) ? tryStat(path) : undefined;
    if (stats === undefined || stats.mtimeMs <= sinceMs) return false;
    return !ownOutputs.some((output) => isSameFile(output, stats));
  });
}

/** Returns the warning about files that were not restored, or undefined if there are none. */
export function describeChangedOutputs(paths: readonly string[], cwd: string): string | undefined {
  const names = [...new Set(paths)].map((path) => relative(cwd, path)).sort();
  if (names.length === 0) return undefined;
  const rest = names.length > listedFilesMax ? ` and ${names.length - listedFilesMax} more` : '';
  return `the search may have left wrong results in files that Corral cannot restore: ${names.slice(0, listedFilesMax).join(', ')}${rest}. If your tests write them, run the tests again before you use them\n`;
}

/**
 * Lists the project's files. It scans breadth first, so that `entriesMax` only cuts off the most deeply nested
 * files.
 */
function listFiles({ cwd, env }: Project): readonly string[] {
  const ownDirs = [env['CORRAL_HOME'], env['TMPDIR']].map((dir = '.') => resolve(cwd, dir));
  const [dirs, files] = [[cwd], [] as string[]];
  for (const dir of dirs) {
    if (dirs.length + files.length > entriesMax) break;
    for (const entry of tryOrUndefined(() => readdirSync(dir, { withFileTypes: true })) ?? []) {
      const path = join(dir, entry.name);
      if (entry.isFile()) files.push(path);
      else if (entry.isDirectory() && !skippedDirectory.test(entry.name) && !ownDirs.includes(path))
        dirs.push(path);
    }
  }
  return files;
}
