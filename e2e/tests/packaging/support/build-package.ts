// Global setup that builds the npm package directory once, before these tests start. Several tests
// pack that directory, and it is briefly missing each time it is rebuilt.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export function setup(): void {
  const tool = join(import.meta.dirname, '../../../../tools/package.js');
  execFileSync(process.execPath, [tool], { stdio: 'inherit' });
}
