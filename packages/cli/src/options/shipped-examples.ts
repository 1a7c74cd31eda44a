// The documentation names examples as if they were in the user's project. They are in the package.
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { ClusterError, shellQuote } from '@corral/kit';
import { packageFolder } from '../context/version.js';

/** Throws ClusterError E_CLOUD_CONFIG, with the cure, for an example that is not in `cwd` yet. */
export function offerExample(file: string, folder = '.'): void {
  const isMissing = file.startsWith('examples/') && !existsSync(resolve(folder, file));
  // A shell hands on a pattern that matches nothing.
  const shipped = file.includes('*') ? dirname(file) : file;
  if (!isMissing || !existsSync(join(packageFolder, shipped))) return;
  // Examples that somebody has copied and changed stay as they are.
  const copy = existsSync(resolve(folder, 'examples')) ? 'cp -rn' : 'cp -r';
  throw new ClusterError(
    'E_CLOUD_CONFIG',
    `${file} is not in the current directory. It ships with Corral; copy the examples here first`,
    {
      remedies: [`${copy} ${shellQuote(join(packageFolder, 'examples'))} .`],
    },
  );
}
