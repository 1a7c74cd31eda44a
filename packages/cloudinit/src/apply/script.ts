// Stores a user-data script and runs it as a transient unit. (coreos-cloudinit 1.9.3,
// system/unit.go and initialize/workspace.go)
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { randomPrng } from '@corral/kit';
import type { Target } from './target.js';

/**
 * Stores the script in the workspace and starts it as a new transient unit. The file name is a hash
 * of the script, so running the same script again reuses its file.
 */
export async function runScript(
  text: string,
  workspace: string,
  target: Target,
  log: (line: string) => void,
): Promise<void> {
  const bytes = Buffer.from(text);
  const contentHash = createHash('sha256').update(bytes).digest().readUIntBE(0, 6);
  const path = posix.join('/', workspace, 'scripts', String(contentHash));
  await target.writeFile({ path, bytes, mode: 0o744, owner: '' });
  if (target.startScript === undefined) {
    log(`Stored the script; it is not run with -root. On the machine, run: /bin/bash ${path}`);
    return;
  }
  const unit = `coreos-cloudinit-${randomPrng().below(1e9)}.service`;
  const unitNameFile = { path: posix.join(path, '../unit-name'), bytes: Buffer.from(unit) };
  // Record the unit name first, so that the file exists even if the unit fails to start.
  await target.writeFile({ ...unitNameFile, mode: 0o644, owner: '' });
  log(`Creating transient systemd unit '${unit}'`);
  await target.startScript(path, unit);
}
