// Working directories under the system's temporary directory. Each name contains the creator's PID,
// so that `gc` can find what a killed command left behind. A marker file proves that Corral created it.
import { existsSync, lstatSync, mkdtempSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { isAlive } from '../processes/process-table.js';
import { listMountsWithin, removeTree } from './remove-tree.js';

const namePattern = /^corral-work\.(\d+)\.[a-zA-Z\d]{6}$/;
const markerName = '.corral-work';

/** The mode of the directory for a run of Corral's own tests, which may contain anything. */
const testRunMode = 0o1777;

/** Creates a temporary directory that contains only its marker. The caller removes it when the work is done. */
export function makeTempDir(parent: string = tmpdir()): string {
  const dir = mkdtempSync(join(parent, `corral-work.${process.pid}.`));
  try {
    writeFileSync(join(dir, markerName), '');
  } catch (error) {
    rmdirSync(dir);
    throw error;
  }
  return dir;
}

/** Lists the temporary directories that Corral created for the current user, and whose creating process has exited. */
export function listAbandonedTempDirs(
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const dir = environment['TMPDIR'] ?? tmpdir();
  if (!existsSync(dir)) return [];
  return readdirSync(dir).flatMap((name) => {
    const [, creatorPid] = namePattern.exec(name) ?? [];
    if (creatorPid === undefined || isAlive(Number(creatorPid))) return [];
    const path = join(dir, name);
    return tryOrUndefined(() => isOwnTempDir(path)) === true ? [path] : [];
  });
}

function isOwnTempDir(path: string): boolean {
  const stats = lstatSync(path);
  if (!stats.isDirectory() || stats.uid !== process.getuid?.()) return false;
  return existsSync(join(path, markerName)) || (stats.mode & 0o1777) === testRunMode;
}

/**
 * Removes a temporary directory. A killed tool may have left file systems mounted in it, so these
 * are unmounted first. If one stays mounted, nothing is removed, to protect its files.
 */
export async function removeTempDir(dir: string): Promise<void> {
  for (const mount of listMountsWithin(dir)) {
    await once(spawn('umount', [mount], { stdio: 'ignore' }), 'close').catch(() => undefined);
  }
  if (listMountsWithin(dir).length === 0) removeTree(dir);
}
