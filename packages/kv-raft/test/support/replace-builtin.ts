// Replaces functions of Node's built-in modules for all importers, to simulate a limited file
// system or the worst timing of a race.
import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished } from 'vitest';

/**
 * `module` is the default export of a built-in module. The original function is restored when the
 * current test finishes.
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
