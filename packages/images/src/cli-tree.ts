// What the cli image holds of this installation: the compiled packages, the libraries they need when
// they run, and what images are named by, so that `corral` in it finds the node image of this tree.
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

/** Types, maps and papers of libraries are left out; so are parts that are built for one machine. */
const unwanted = /\.(map|[cm]?ts|md|node|markdown)$|\/(test|tests|docs|\.github)\//;

/** Paths are below the folder of the installation. */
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
    // Those that are nested in it are listed by themselves, if they are required.
    files.push(
      ...wantedBelow(folder, path).filter((file) => !file.path.startsWith(`${path}/node_modules/`)),
    );
  }
  return { files, links };
}

/** The directories of the libraries that the packages require, directly or not. Optional ones are left out. */
function librariesOf(packages: readonly string[], { packages: entries }: Lock): readonly string[] {
  const found = new Set(packages.map((name) => `packages/${name}`));
  // What is added meanwhile is visited, too.
  for (const from of found) {
    for (const name of Object.keys(entries[from]?.dependencies ?? {})) {
      // As Node resolves it: in the nearest node_modules.
      let above = from;
      while (above !== '.' && !(join(above, 'node_modules', name) in entries))
        above = dirname(above);
      const path = join(above, 'node_modules', name);
      if (entries[path]?.link !== true) found.add(path);
    }
  }
  return [...found].filter((path) => path.includes('node_modules/')).sort();
}

/** The package has everything in `dist`. */
function packageTree(folder: string): ReturnType<typeof cliTree> {
  const files = ['package.json', 'docker', 'dist'].flatMap((path) => wantedBelow(folder, path));
  const links = readdirSync(join(folder, 'dist/bin')).map((name) => ({
    path: `node_modules/.bin/${name}`,
    to: `../../dist/bin/${name}`,
  }));
  // The commands of a release archive run the Node beside them.
  const node = 'node/bin/node';
  if (existsSync(join(folder, node))) links.push({ path: node, to: '/usr/bin/node' });
  return { files, links };
}

function wantedBelow(folder: string, path: string): readonly SourceFile[] {
  return filesBelow(folder, path, (below) => !unwanted.test(below.slice(path.length)));
}
