// Copies plug-ins to the scratch directory, where a test runner can load them. Python would otherwise write
// `__pycache__` into Corral's installation.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPlugin } from './plugins.js';
import type { RunnerContext } from './runner.js';

const sharedModules = {
  javascript: ['events.cjs', 'failures.cjs', 'hold.cjs'],
  python: ['corral_failures.py', 'corral_reporter.py', 'corral_test_case.py'],
};

/** Copies a plug-in and the modules that all plug-ins of its language share. Returns the path of the copy. */
export function installPlugin(
  { scratch }: RunnerContext,
  fileName: string,
  installedName = fileName,
): string {
  const language = fileName.endsWith('.py') ? 'python' : 'javascript';
  const dir = join(scratch, 'corral-plugins');
  mkdirSync(dir, { recursive: true });
  for (const name of sharedModules[language])
    writeFileSync(join(dir, name), readPlugin(`${language}/${name}`));
  writeFileSync(join(dir, installedName), readPlugin(`${language}/${fileName}`));
  return join(dir, installedName);
}
