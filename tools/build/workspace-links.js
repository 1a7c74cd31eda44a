// Verifies that imports of `@corral/NAME` resolve to this working tree. npm links each package into node_modules,
// so a tree that borrows another tree's node_modules would compile and test that tree's code.
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Exits with an error if a package resolves to a directory outside `tree`. */
export function requireOwnPackages(/** @type {string} */ tree) {
  const root = realpathSync(tree);
  const linksDir = findLinksDir(root);
  if (linksDir === undefined) return;
  for (const name of readdirSync(linksDir)) {
    const link = join(linksDir, name);
    if (!existsSync(link) || realpathSync(link).startsWith(`${root}/`)) continue;
    console.error(
      `node_modules belongs to another working tree: @corral/${name} resolves to ${realpathSync(link)}, ` +
        `so the code in ${root} would not be tested.\n` +
        `If ${root}/node_modules is a link, remove the link. Then run this in ${root}: npm ci`,
    );
    process.exit(1);
  }
}

/**
 * Searches the parent directories too, as Node does for a worktree inside another clone.
 *
 * @param {string} dir @returns {string | undefined}
 */
function findLinksDir(dir) {
  const linksDir = join(dir, 'node_modules/@corral');
  if (existsSync(linksDir)) return linksDir;
  return dirname(dir) === dir ? undefined : findLinksDir(dirname(dir));
}
