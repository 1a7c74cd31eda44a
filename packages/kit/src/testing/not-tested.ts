// Reports what a test run skips on this machine, and why. Each reason appears once, however many
// test files report it.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Under tools/testing/summary-reporter.js, the line is printed at the end of the run. Otherwise it is
 * printed immediately.
 */
export function reportNotTested(line: string): void {
  const dir = process.env['CORRAL_NOT_TESTED'];
  if (dir === undefined) {
    process.stderr.write(`${line}\n`);
    return;
  }
  const name = createHash('sha256').update(line).digest('hex');
  writeFileSync(join(dir, name), `${line}\n`);
}
