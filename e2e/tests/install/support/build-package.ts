// A global setup that builds the npm package directory once, before the packaging tests. Several
// tests pack that directory, and a rebuild during the tests would briefly remove it.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export function setup(): void {
  const tool = join(import.meta.dirname, '../../../../tools/build/package.js');
  execFileSync(process.execPath, [tool], { stdio: 'inherit' });
}
