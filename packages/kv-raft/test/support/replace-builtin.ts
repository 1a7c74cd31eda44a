// Patches Node's built-in modules for all importers, to simulate a missing file system feature or
// to force a race.
import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished } from 'vitest';

/**
 * Replaces a function of a built-in module until the current test finishes. `module` is that
 * module's default export.
 */
export function replaceBuiltin<M extends object, K extends keyof M>(
  module: M,
  name: K,
  createReplacement: (original: M[K]) => M[K],
): void {
  const original = module[name];
  const install = (value: M[K]): void => {
    module[name] = value;
    syncBuiltinESMExports();
  };
  onTestFinished(() => install(original));
  install(createReplacement(original));
}
