// Lets one build at a time write to the working tree. Each contender creates a file that names its process,
// and withdraws if it finds that of another running process. A killed build therefore blocks nobody.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { kit, root } from './kit.js';

const locksDir = join(root, kit.recordsDir, 'locks');

/** Resolves once this process has the lock, which it holds until it exits. */
export async function lockBuild() {
  mkdirSync(locksDir, { recursive: true });
  for (let attempt = 0; ; attempt += 1) {
    const own = extendLock(process.pid);
    const other = readdirSync(locksDir).find((name) => name !== own && isHeld(name));
    if (other === undefined) return;
    rmSync(join(locksDir, own));
    if (attempt === 20) console.error(`waiting for the build with PID ${parseInt(other)}`);
    await sleep(20 + Math.random() * 60);
  }
}

/** Keeps other builds out while the process `pid` runs. A child that writes files may outlive this build. */
export function extendLock(/** @type {number} */ pid) {
  const name = `${pid} ${kit.identifyProcess(pid).startTime}`;
  writeFileSync(join(locksDir, name), '');
  return name;
}

/** Removes the file of a process that has exited. */
function isHeld(/** @type {string} */ name) {
  const [pid = 0, startTime = 0] = name.split(' ').map(Number);
  if (pid > 0 && kit.isRunning({ pid, startTime })) return true;
  rmSync(join(locksDir, name), { force: true });
  return false;
}
