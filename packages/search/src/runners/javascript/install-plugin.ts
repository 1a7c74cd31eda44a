// Copies plug-ins from plugins/javascript/ to the scratch directory, where a test runner can load them.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPlugin } from '../plugins.js';
import type { RunnerContext } from '../runner.js';

const sharedModules = ['events.cjs', 'failures.cjs', 'hold.cjs'];

/** Copies a plug-in and the modules that all plug-ins share. Returns the path of the copied plug-in. */
export function installPlugin(context: RunnerContext, fileName: string): string {
  const dir = join(context.scratch, 'corral-plugins');
  mkdirSync(dir, { recursive: true });
  for (const name of [fileName, ...sharedModules]) {
    writeFileSync(join(dir, name), readPlugin(`javascript/${name}`));
  }
  return join(dir, fileName);
}
