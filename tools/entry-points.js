// Writes the entry points that Corral starts by path in a clone. A clone can be rebuilt while a daemon or a
// `corral try` of an earlier version is running, and those processes start these files later. The paths therefore
// stay as they were released, and each file only loads the module that implements it.
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** Maps each released path to its module, both relative to packages/. */
const entryPoints = {
  'cluster/dist/keeper/launch-keeper-main.cjs': 'cluster/dist/daemon/launch-main.cjs',
  'cluster/dist/keeper/keeper-main.js': 'cluster/dist/daemon/main.js',
  'cluster/dist/nodes/doors/doors.worker.js':
    'cluster/dist/nodes/client-proxy/client-proxies.worker.js',
  'kubernetes/dist/envtest/stand-in-main.js': 'kubernetes/dist/envtest/shim-main.js',
};

/** @param {string} packagesDir */
export function writeEntryPoints(packagesDir) {
  for (const [entry, module] of Object.entries(entryPoints)) {
    const path = join(packagesDir, entry);
    const specifier = `./${relative(dirname(entry), module)}`;
    const code = entry.endsWith('.cjs') ? `require('${specifier}');\n` : `import '${specifier}';\n`;
    mkdirSync(dirname(path), { recursive: true });
    // Replace the file atomically, because another process may be starting it.
    const tempPath = `${path}.${process.pid}`;
    writeFileSync(tempPath, code);
    renameSync(tempPath, path);
  }
}
