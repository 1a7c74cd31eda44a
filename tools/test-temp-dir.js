// Gives a test run one parent directory for all its temporary directories. vitest.config.ts loads
// this file. Killed tests leave clusters and files in that directory, and `corral gc` finds them
// because its name contains the owner's PID (see kit/src/files/temporary.ts).
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const prefix = `corral-work.${process.pid}.`;

// If a test started this vitest process, reuse the directory of the outer run.
if (!tmpdir().includes('/corral-work.')) {
  const dir = mkdtempSync(join(tmpdir(), prefix));
  // Make the directory world-writable, because some tests run programs as other users.
  chmodSync(dir, 0o1777);
  process.env['TMPDIR'] = dir;
  process.once('exit', () => {
    if (!hasClusters(dir)) rmSync(dir, { recursive: true, force: true });
  });
}

/**
 * A directory that still holds clusters must be kept, or nothing could find their running
 * processes.
 *
 * @param {string} dir
 */
function hasClusters(dir) {
  return readdirSync(dir).some((home) => {
    const clustersDir = join(dir, home, 'clusters');
    return existsSync(clustersDir) && readdirSync(clustersDir).length > 0;
  });
}
