// Lists the files of this Corral installation that go into the cli and cluster images: the compiled
// packages and their runtime dependencies. The files from which image tags are hashed are included
// too, so that `corral` inside the image computes the same node image tag.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  bundlerScripts,
  readFilesRecursively,
  isPackagedInstall,
  listWorkspacePackages,
} from './sources.js';
import type { SourceFile } from './sources.js';

export type Symlink = { readonly path: string; readonly target: string };

type Lockfile = {
  readonly packages: Readonly<Record<string, LockfileEntry>>;
};
type LockfileEntry = {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly link?: boolean;
  readonly bin?: Readonly<Record<string, string>>;
};

/**
 * Matches files that the image does not need: type declarations, source maps, docs, tests, and
 * native addons and local code caches, which are built for one platform.
 */
const excludedPathPattern =
  /\.(map|[cm]?ts|md|node|markdown)$|\/(test|tests|docs|\.github)\/|\/local-cache\.\d/;

/**
 * Returns the files and symlinks of the Corral installation that go into an image. Their paths are relative
 * to `installDir`.
 */
export function listInstallationFiles(installDir: string): {
  readonly files: readonly SourceFile[];
  readonly links: readonly Symlink[];
} {
  if (isPackagedInstall(installDir)) return listPackageFiles(installDir);
  const lockfile = JSON.parse(
    readFileSync(join(installDir, 'package-lock.json'), 'utf8'),
  ) as Lockfile;
  const files: SourceFile[] = [];
  for (const path of ['package.json', 'package-lock.json', ...bundlerScripts, 'docker']) {
    files.push(...readIncludedFiles(installDir, path));
  }
  const links: Symlink[] = [];
  const packages = listWorkspacePackages('cli', installDir);
  for (const dir of packages) {
    links.push({ path: `node_modules/@corral/${basename(dir)}`, target: `../../${dir}` });
    for (const subpath of ['package.json', 'bin', 'dist', 'plugins']) {
      const path = `${dir}/${subpath}`;
      if (existsSync(join(installDir, path))) files.push(...readIncludedFiles(installDir, path));
    }
    const { bin = {} } = lockfile.packages[dir] ?? {};
    for (const [program, file] of Object.entries(bin)) {
      const target = `../../${dir}/${file.replace(/^\.\//, '')}`;
      links.push({ path: `node_modules/.bin/${program}`, target });
    }
  }
  for (const path of findDependencyDirs(packages, lockfile)) {
    // Skip nested node_modules. The nested libraries that are needed get their own iteration.
    files.push(
      ...readIncludedFiles(installDir, path).filter(
        (file) => !file.path.startsWith(`${path}/node_modules/`),
      ),
    );
  }
  return { files, links };
}

/**
 * Returns the directories of the third-party libraries that `packages` depend on, directly or
 * transitively. Optional dependencies are excluded.
 */
function findDependencyDirs(
  packages: readonly string[],
  { packages: entries }: Lockfile,
): readonly string[] {
  const dirs = new Set(packages);
  // A Set iterator also visits the entries that are added during the loop.
  for (const dependent of dirs) {
    for (const name of Object.keys(entries[dependent]?.dependencies ?? {})) {
      // Resolve the dependency as Node does, in the nearest node_modules directory.
      let ancestor = dependent;
      while (ancestor !== '.' && !(join(ancestor, 'node_modules', name) in entries))
        ancestor = dirname(ancestor);
      const path = join(ancestor, 'node_modules', name);
      if (entries[path]?.link !== true) dirs.add(path);
    }
  }
  return [...dirs].filter((path) => path.includes('node_modules/')).sort();
}

/** Lists the files of the packaged `corral`, which has all of its code in `dist`. */
function listPackageFiles(installDir: string): ReturnType<typeof listInstallationFiles> {
  const files = ['package.json', 'docker', 'dist'].flatMap((path) =>
    readIncludedFiles(installDir, path),
  );
  const links = readdirSync(join(installDir, 'dist/bin')).map((name) => ({
    path: `node_modules/.bin/${name}`,
    target: `../../dist/bin/${name}`,
  }));
  // A release archive includes its own Node at `node/bin/node`, which its commands run. In the
  // image, link that path to the image's Node.
  const node = 'node/bin/node';
  if (existsSync(join(installDir, node))) links.push({ path: node, target: '/usr/bin/node' });
  return { files, links };
}

function readIncludedFiles(installDir: string, path: string): readonly SourceFile[] {
  return readFilesRecursively(
    installDir,
    path,
    (filePath) => !excludedPathPattern.test(filePath.slice(path.length)),
  );
}
