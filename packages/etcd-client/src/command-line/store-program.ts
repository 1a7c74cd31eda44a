// Locates the store's executable, which runs the commands that need a member's data files. Only the
// store knows their format, and it depends on this package, so it is found by name and not
// imported.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';

export const storeProgram = 'etcd2';

/** Formats the error for a store executable that cannot be started. `task` is a verb phrase such as "back up". */
export function formatStartError(task: string, error: unknown): string {
  const reason = `this requires the program ${storeProgram}, which cannot be started: ${errorMessage(error)}`;
  return `cannot ${task}: ${reason}. Put ${storeProgram} on PATH`;
}

/**
 * Returns the command that starts the program `name`. The store's executable is searched in `dirs`,
 * either under its name or as the `.mjs` file that the npm package and the images contain. Other
 * programs, and a store installed elsewhere, are left to the PATH lookup.
 */
export function resolveProgram(
  name: string,
  ...dirs: readonly string[]
): readonly [string, ...string[]] {
  if (name !== storeProgram) return [name];
  for (const dir of dirs) {
    const command = join(dir, name);
    if (isFile(command)) return [command];
    if (isFile(`${command}.mjs`)) return [process.execPath, `${command}.mjs`];
  }
  return [name];
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
