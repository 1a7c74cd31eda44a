// The store's program does what needs the files of a member: only the store knows those, and it depends on this
// package. So it is found by its name.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';

export const storeProgram = 'etcd2';

/** `task` is what it was to do: "back up". */
export function notStarted(task: string, error: unknown): string {
  const why = `this requires the program ${storeProgram}, which cannot be started: ${errorMessage(error)}`;
  return `cannot ${task}: ${why}. Put ${storeProgram} on PATH`;
}

/**
 * The words that start a program of ours: a command in one of `dirs`, or the file that the package and images
 * have in its place. Others, and ours where it is installed elsewhere, are looked for on PATH.
 */
export function foundProgram(
  name: string,
  ...folders: readonly string[]
): readonly [string, ...string[]] {
  if (name !== storeProgram) return [name];
  for (const folder of folders) {
    const command = join(folder, name);
    if (isFile(command)) return [command];
    if (isFile(`${command}.mjs`)) return [process.execPath, `${command}.mjs`];
  }
  return [name];
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
