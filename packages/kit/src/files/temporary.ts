// Working directories under the system's temporary directory. Each name contains the creator's PID,
// so that `gc` can find what a killed command left behind.
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { isAlive } from '../processes/process-table.js';

const namePattern = /^corral-work\.(\d+)\./;

/** Creates a temporary directory. The caller removes it when the work is done. */
export function makeTempDir(parent: string = tmpdir()): string {
  return mkdtempSync(join(parent, `corral-work.${process.pid}.`));
}

/** Lists the current user's temporary directories whose creating process has exited. */
export function listAbandonedTempDirs(
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const dir = environment['TMPDIR'] ?? tmpdir();
  if (!existsSync(dir)) return [];
  return readdirSync(dir).flatMap((name) => {
    const [, creatorPid] = namePattern.exec(name) ?? [];
    const path = join(dir, name);
    return creatorPid !== undefined && !isAlive(Number(creatorPid)) && isOwnedByCurrentUser(path)
      ? [path]
      : [];
  });
}

function isOwnedByCurrentUser(path: string): boolean {
  const uid = statSync(path, { throwIfNoEntry: false })?.uid;
  return uid !== undefined && uid === process.getuid?.();
}

/**
 * Removes a temporary directory. A killed tool may have left file systems mounted in it, so these
 * are unmounted first. If one stays mounted, nothing is removed, to protect its files.
 */
export async function removeTempDir(dir: string): Promise<void> {
  for (const mount of listMountsUnder(dir)) {
    await once(spawn('umount', [mount], { stdio: 'ignore' }), 'close').catch(() => undefined);
  }
  if (listMountsUnder(dir).length > 0) return;
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
}

/** Lists the mount points under `dir`, deepest first. */
function listMountsUnder(dir: string): readonly string[] {
  // Only Linux tools mount anything in these directories.
  const mountTablePath = '/proc/self/mounts';
  const mounts = existsSync(mountTablePath) ? readFileSync(mountTablePath, 'utf8').split('\n') : [];
  const mountPoints = mounts.map((line) =>
    // The table writes spaces and backslashes as octal escapes.
    (line.split(' ')[1] ?? '').replace(/\\([0-7]{3})/g, (_, octal: string) =>
      String.fromCharCode(parseInt(octal, 8)),
    ),
  );
  return mountPoints.filter((mountPoint) => mountPoint.startsWith(`${dir}/`)).reverse();
}

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `makeTempDir`. */
  makeTempDir as makeTemporary,
  /** @deprecated Use `listAbandonedTempDirs`. */
  listAbandonedTempDirs as listAbandoned,
  /** @deprecated Use `removeTempDir`. */
  removeTempDir as removeTemporary,
};
