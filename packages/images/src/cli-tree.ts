// Lists the files of this installation that go into the cli image: the compiled packages, their
// runtime dependencies, and the inputs of the image content hashes. With those inputs, `corral`
// inside the image finds the node image of the same source tree.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bundlers, filesBelow, isPackage, packagesOf } from './sources.js';
import type { SourceFile } from './sources.js';

export type TreeLink = { readonly path: string; readonly to: string };

type Lock = {
  readonly packages: Readonly<Record<string, LockEntry>>;
};
type LockEntry = {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly link?: boolean;
  readonly bin?: Readonly<Record<string, string>>;
};

/**
 * Matches files that the image does not need: type declarations, source maps, docs, tests, and
 * native addons, which are built for one platform.
 */
const unwanted = /\.(map|[cm]?ts|md|node|markdown)$|\/(test|tests|docs|\.github)\//;

/** Returns the files and symlinks to copy, with paths relative to `installDir`. */
export function cliTree(folder: string): {
  readonly files: readonly SourceFile[];
  readonly links: readonly TreeLink[];
} {
  if (isPackage(folder)) return packageTree(folder);
  const lock = JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8')) as Lock;
  const files: SourceFile[] = [];
  for (const path of ['package.json', 'package-lock.json', ...bundlers, 'docker']) {
    files.push(...wantedBelow(folder, path));
  }
  const links: TreeLink[] = [];
  const packages = packagesOf('cli', folder);
  for (const name of packages) {
    links.push({ path: `node_modules/@corral/${name}`, to: `../../packages/${name}` });
    for (const part of ['package.json', 'bin', 'dist']) {
      const path = `packages/${name}/${part}`;
      if (existsSync(join(folder, path))) files.push(...wantedBelow(folder, path));
    }
    const { bin = {} } = lock.packages[`packages/${name}`] ?? {};
    for (const [program, file] of Object.entries(bin)) {
      const to = `../../packages/${name}/${file.replace(/^\.\//, '')}`;
      links.push({ path: `node_modules/.bin/${program}`, to });
    }
  }
  for (const path of librariesOf(packages, lock)) {
    // Skip the library's nested node_modules. Nested libraries that are required have their own
    // entry in this loop.
    files.push(
      ...wantedBelow(folder, path).filter((file) => !file.path.startsWith(`${path}/node_modules/`)),
    );
  }
  return { files, links };
}

/**
 * Returns the directories of the third-party libraries that `packages` depend on, directly or
 * transitively. Optional dependencies are excluded.
 */
function librariesOf(packages: readonly string[], { packages: entries }: Lock): readonly string[] {
  const found = new Set(packages.map((name) => `packages/${name}`));
  // A Set iterator also visits the entries that are added during the loop.
  for (const from of found) {
    for (const name of Object.keys(entries[from]?.dependencies ?? {})) {
      // Resolve the dependency as Node does, in the nearest node_modules directory.
      let above = from;
      while (above !== '.' && !(join(above, 'node_modules', name) in entries))
        above = dirname(above);
      const path = join(above, 'node_modules', name);
      if (entries[path]?.link !== true) found.add(path);
    }
  }
  return [...found].filter((path) => path.includes('node_modules/')).sort();
}

/** Lists the files of the packaged `corral`, which has all of its code in `dist`. */
function packageTree(folder: string): ReturnType<typeof cliTree> {
  const files = ['package.json', 'docker', 'dist'].flatMap((path) => wantedBelow(folder, path));
  const links = readdirSync(join(folder, 'dist/bin')).map((name) => ({
    path: `node_modules/.bin/${name}`,
    to: `../../dist/bin/${name}`,
  }));
  // The commands in a release archive run the bundled `node/bin/node`, so link that path to the
  // image's Node.
  const node = 'node/bin/node';
  if (existsSync(join(folder, node))) links.push({ path: node, to: '/usr/bin/node' });
  return { files, links };
}

function wantedBelow(folder: string, path: string): readonly SourceFile[] {
  return filesBelow(folder, path, (below) => !unwanted.test(below.slice(path.length)));
}
