// Finds the workspace packages of a clone of Corral. A package is a directory with a package.json,
// either in packages/ or in one of its groups. Other directories do not count, because `git pull`
// leaves the ignored build output of a moved package behind.
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { basename, join, relative } from 'node:path';

/**
 * Maps each package's name, without `@corral/`, to its directory relative to `tree`: for example
 * `raft` to `packages/etcd/raft`. The entries are sorted by directory.
 */
export function findPackages(tree: string): ReadonlyMap<string, string> {
  const hasManifest = (dir: string): boolean => existsSync(join(tree, dir, 'package.json'));
  const listSubdirs = (dir: string): string[] =>
    readdirSync(join(tree, dir))
      .map((name) => join(dir, name))
      .filter((path) => statSync(join(tree, path), { throwIfNoEntry: false })?.isDirectory())
      .sort();
  const dirs = listSubdirs('packages').flatMap((dir) =>
    hasManifest(dir) ? [dir] : listSubdirs(dir).filter(hasManifest),
  );
  return new Map(dirs.map((dir) => [basename(dir), dir]));
}

/** Returns the directories of the packages `names`, and of all Corral packages that they depend on. */
export function findPackagesWithDependencies(
  tree: string,
  names: readonly string[],
  packages = findPackages(tree),
): readonly string[] {
  const dirs = new Set(names.map((name) => requirePackage(packages, name, tree)));
  // A Set iterator also visits the entries that are added during the loop.
  for (const dir of dirs) {
    const manifest = readFileSync(join(tree, dir, 'package.json'), 'utf8');
    const { dependencies = {} } = JSON.parse(manifest) as { readonly dependencies?: object };
    for (const dependency of Object.keys(dependencies)) {
      const [, name] = /^@corral\/(.+)/.exec(dependency) ?? [];
      if (name !== undefined) dirs.add(requirePackage(packages, name, tree));
    }
  }
  return [...dirs];
}

/** Returns the packages' sorted directories below `tree`/packages, such as `cli` and `etcd/raft`. */
export function packageNames(tree: string): readonly string[] {
  return [...findPackages(tree).values()].map((dir) => relative('packages', dir));
}

function requirePackage(packages: ReadonlyMap<string, string>, name: string, tree: string): string {
  const dir = packages.get(name);
  if (dir === undefined) throw new Error(`${join(tree, 'packages')} has no package ${name}`);
  return dir;
}
