// Removes the packages' stale output. build.sh runs this script before tsc.
import { join } from 'node:path';
import { listPackageDirs, root } from './package-dirs.js';
import { removeStaleOutput } from './stale-output.js';

for (const dir of listPackageDirs()) removeStaleOutput(join(root, dir));
