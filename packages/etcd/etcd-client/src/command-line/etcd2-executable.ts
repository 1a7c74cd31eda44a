// Locates the `etcd2` executable, which runs the commands that access a member's data files. Only
// the kv-raft package knows the format of those files. Importing kv-raft here would create a
// dependency cycle.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';

export const etcd2Program = 'etcd2';

/** Formats the error message for when `etcd2` cannot be started. `task` is a verb phrase such as "back up". */
export function formatStartError(task: string, error: unknown): string {
  const reason = `this requires the program ${etcd2Program}, which cannot be started: ${errorMessage(error)}`;
  return `cannot ${task}: ${reason}. Put ${etcd2Program} on PATH`;
}

/**
 * Returns the argv prefix that starts the program `name`. Looks for `etcd2` in `dirs`, either as an
 * executable or as the `.mjs` file that the npm package and the images contain. If it is not there,
 * or for any other program, returns the bare name for a PATH lookup.
 */
export function resolveProgram(
  name: string,
  ...dirs: readonly string[]
): readonly [string, ...string[]] {
  if (name !== etcd2Program) return [name];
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
