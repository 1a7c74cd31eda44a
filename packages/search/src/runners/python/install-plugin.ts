// Copies Python plug-ins into the scratch directory, so that Python never writes `__pycache__` into
// Corral's installation.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPlugin } from '../plugins.js';

const sharedModules = ['corral_failures.py', 'corral_reporter.py', 'corral_test_case.py'];

/** Writes a plug-in and the modules that it imports into a new directory, and returns its path. */
export function installPlugin(scratch: string, source: string, installedName = source): string {
  const directory = mkdtempSync(join(scratch, 'plugin-'));
  for (const name of sharedModules) {
    writeFileSync(join(directory, name), readPlugin(`python/${name}`));
  }
  const path = join(directory, installedName);
  writeFileSync(path, readPlugin(`python/${source}`));
  return path;
}
