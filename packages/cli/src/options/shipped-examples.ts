// Explains why a file under `examples/` is missing. The documentation writes these paths as if they
// were in the user's project, but the files ship in the installed package.
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { ClusterError, shellQuote } from '@corral/kit';
import { packageDir } from '../context/version.js';

/**
 * If `file` is a shipped example that is missing from `cwd`, throws ClusterError E_CLOUD_CONFIG
 * with the command that copies it.
 */
export function rejectUncopiedExample(file: string, cwd = '.'): void {
  const isMissing = file.startsWith('examples/') && !existsSync(resolve(cwd, file));
  // For a glob, look for its directory instead. The shell leaves a glob unexpanded if it matches nothing.
  const shippedPath = file.includes('*') ? dirname(file) : file;
  if (!isMissing || !existsSync(join(packageDir, shippedPath))) return;
  // Do not overwrite examples that the user has already copied and may have edited.
  const copyCommand = existsSync(resolve(cwd, 'examples')) ? 'cp -rn' : 'cp -r';
  throw new ClusterError(
    'E_CLOUD_CONFIG',
    `${file} is not in the current directory. It ships with Corral; copy the examples here first`,
    {
      remedies: [`${copyCommand} ${shellQuote(join(packageDir, 'examples'))} .`],
    },
  );
}
