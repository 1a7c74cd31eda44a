// Working directories under the system's temporary directory. Each name contains the creator's PID,
// so that `gc` can find what a killed command left behind.
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { isAlive } from '../machine/programs.js';

const namePattern = /^corral-work\.(\d+)\./;

/** Creates a temporary directory. The caller removes it when the work is done. */
export function makeTemporary(): string {
  return mkdtempSync(join(tmpdir(), `corral-work.${process.pid}.`));
}

/** Lists the current user's temporary directories whose creating process has exited. */
export function listAbandoned(
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const folder = environment['TMPDIR'] ?? tmpdir();
  if (!existsSync(folder)) return [];
  return readdirSync(folder).flatMap((name) => {
    const [, maker] = namePattern.exec(name) ?? [];
    const path = join(folder, name);
    return maker !== undefined && !isAlive(Number(maker)) && isOwn(path) ? [path] : [];
  });
}

function isOwn(path: string): boolean {
  const uid = statSync(path, { throwIfNoEntry: false })?.uid;
  return uid !== undefined && uid === process.getuid?.();
}

/**
 * Removes a temporary directory. Anything that a killed tool left mounted in it is unmounted first,
 * so that files behind a mount point are never deleted.
 */
export async function removeTemporary(folder: string): Promise<void> {
  for (const mount of mountsBelow(folder)) {
    await once(spawn('umount', [mount], { stdio: 'ignore' }), 'close').catch(() => undefined);
  }
  if (mountsBelow(folder).length > 0) return;
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}

/** Lists the mount points under `dir`, deepest first. */
function mountsBelow(folder: string): readonly string[] {
  // Only Linux tools mount anything in these directories.
  const table = '/proc/self/mounts';
  const mounts = existsSync(table) ? readFileSync(table, 'utf8').split('\n') : [];
  const places = mounts.map((line) => line.split(' ')[1] ?? '');
  return places.filter((place) => place.startsWith(`${folder}/`)).reverse();
}
