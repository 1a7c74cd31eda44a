// Lists the workspace packages of a clone of Corral.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** The directory names below `tree`/packages, sorted. That directory also holds files, such as its README. */
export function packageNames(tree: string): readonly string[] {
  return readdirSync(join(tree, 'packages'), { withFileTypes: true })
    .filter((entry) => !entry.isFile())
    .map(({ name }) => name)
    .sort();
}
