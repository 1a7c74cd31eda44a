// User-data that is a script: stored, and run as a unit of its own. (coreos-cloudinit 1.9.3, system/unit.go and
// initialize/workspace.go)
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { randomPrng } from '@corral/kit';
import type { Target } from './target.js';

/** A script that comes again takes its old place; each run has a unit of its own. */
export async function runScript(
  text: string,
  workspace: string,
  target: Target,
  log: (line: string) => void,
): Promise<void> {
  const bytes = Buffer.from(text);
  const number = createHash('sha256').update(bytes).digest().readUIntBE(0, 6);
  const path = posix.join('/', workspace, 'scripts', String(number));
  await target.writeFile({ path, bytes, mode: 0o744, owner: '' });
  if (target.startScript === undefined) {
    log(`Stored the script; it is not run with -root. On the machine, run: /bin/bash ${path}`);
    return;
  }
  const unit = `coreos-cloudinit-${randomPrng().below(1e9)}.service`;
  const note = { path: posix.join(path, '../unit-name'), bytes: Buffer.from(unit) };
  // Written also for a unit that does not start.
  await target.writeFile({ ...note, mode: 0o644, owner: '' });
  log(`Creating transient systemd unit '${unit}'`);
  await target.startScript(path, unit);
}
