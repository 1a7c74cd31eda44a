// Removes the build output of Corral's packages. Never touches node_modules.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { listPackageDirs, root } from './package-dirs.js';

for (const dir of [...listPackageDirs(), '.', 'e2e', 'tools']) {
  for (const name of ['dist', 'dist-test'])
    rmSync(join(root, dir, name), { recursive: true, force: true });
}
