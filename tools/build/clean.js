// Removes the build output of Corral's packages. Never touches node_modules.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

// Another project may have the same paths.
process.chdir(join(import.meta.dirname, '../..'));

for (const entry of readdirSync('packages', { withFileTypes: true })) {
  if (entry.isFile()) continue;
  const { name } = entry;
  rmSync(`packages/${name}/dist`, { recursive: true, force: true });
  rmSync(`packages/${name}/dist-test`, { recursive: true, force: true });
}
rmSync('e2e/dist-test', { recursive: true, force: true });
rmSync('e2e/dist', { recursive: true, force: true });
rmSync('tools/dist-test', { recursive: true, force: true });
