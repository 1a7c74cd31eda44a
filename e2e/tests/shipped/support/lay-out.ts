// Lays out the package before the first of these tests: several pack it, and it is gone for a moment each time that it
// is laid out anew.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export function setup(): void {
  const tool = join(import.meta.dirname, '../../../../tools/package.js');
  execFileSync(process.execPath, [tool], { stdio: 'inherit' });
}
