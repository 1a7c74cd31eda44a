// Setup file for the quick tests, which must work without a build. It throws if a test starts Node
// or a program in this repository, because that program could come from an outdated build. Such a
// test belongs in a later tier, such as a .slow.test.ts file.
import { ChildProcess } from 'node:child_process';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterAll } from 'vitest';

type SyncSpawnFunctions = Record<
  'spawnSync' | 'execFileSync',
  (file: string, ...args: never[]) => unknown
>;
type Spawnable = { spawn: (options: { readonly file: string }) => unknown };

const root = join(import.meta.dirname, '../../');
const childProcessModule = createRequire(import.meta.url)(
  'node:child_process',
) as SyncSpawnFunctions;
const childProcessPrototype = ChildProcess.prototype as unknown as Spawnable;
const { spawnSync, execFileSync } = childProcessModule;
const { spawn } = childProcessPrototype;

function assertAllowed(file: string): void {
  if (file === process.execPath || file === 'node' || file.startsWith(root))
    throw new Error(
      `quick tests must not start ${file}. Move this test to a *.gate.test.ts or *.slow.test.ts file`,
    );
}

childProcessPrototype.spawn = function (options) {
  assertAllowed(options.file);
  return spawn.call(this, options);
};
childProcessModule.spawnSync = (file, ...args) => {
  assertAllowed(file);
  return spawnSync(file, ...args);
};
childProcessModule.execFileSync = (file, ...args) => {
  assertAllowed(file);
  return execFileSync(file, ...args);
};
syncBuiltinESMExports();

afterAll(() => {
  childProcessPrototype.spawn = spawn;
  Object.assign(childProcessModule, { spawnSync, execFileSync });
  syncBuiltinESMExports();
});
