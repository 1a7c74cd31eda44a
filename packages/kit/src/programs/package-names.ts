// Lists the workspace packages of a clone of Corral.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the sorted directory names in `tree`/packages. Plain files, such as the README, are skipped. */
export function packageNames(tree: string): readonly string[] {
  return readdirSync(join(tree, 'packages'), { withFileTypes: true })
    .filter((entry) => !entry.isFile())
    .map(({ name }) => name)
    .sort();
}
