// Creates one parent directory for all temporary directories of a test run. vitest.config.ts loads
// this file. Killed tests leave clusters and files behind in that directory. `corral gc` can tell
// that it is abandoned, because its name contains the owner's PID (see kit/src/files/temporary.ts).
import { chmodSync, existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const prefix = `corral-work.${process.pid}.`;

// If a test started this vitest process, reuse the directory of the outer run.
if (!tmpdir().includes('/corral-work.')) {
  // On macOS, TMPDIR is behind a symlink, and tests compare their paths with resolved ones.
  const dir = mkdtempSync(join(realpathSync(tmpdir()), prefix));
  // Make the directory world-writable, because some tests run programs as other users.
  chmodSync(dir, 0o1777);
  process.env['TMPDIR'] = dir;
  process.once('exit', () => {
    if (!hasClusters(dir)) rmSync(dir, { recursive: true, force: true });
  });
}

/**
 * Returns whether `dir` still holds cluster state. If so, it must be kept, because the state is
 * needed to find the clusters' running processes.
 *
 * @param {string} dir
 */
function hasClusters(dir) {
  return readdirSync(dir).some((home) => {
    const clustersDir = join(dir, home, 'clusters');
    return existsSync(clustersDir) && readdirSync(clustersDir).length > 0;
  });
}
