// Identifies the installed code of Corral's etcd, and checks that it matches the sources. In a
// working tree, the build may be older than the last edit.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import { findPackagesWithDependencies } from '@corral/kit/internal';
import type { Installation } from './installation.js';

const storeProgram = builtinPrograms[0];

/**
 * Returns a hash (12 hex digits) of the installed code of Corral's etcd, or undefined if it is not installed
 * or a build is in progress.
 */
export function hashStoreCode(installation: Installation): string | undefined {
  const hash = createHash('sha256');
  try {
    const files = listBuildFiles(installation);
    if (files.length === 0) return undefined;
    for (const file of files) hash.update(readFileSync(file));
  } catch {
    return undefined;
  }
  return hash.digest('hex').slice(0, 12);
}

/** Returns the root of the installation's working tree, or undefined if the installation has no sources. */
export function findWorkingTreeDir({ folder: installDir }: Installation): string | undefined {
  const main = join('packages', storeProgram.package, 'src', `${storeProgram.main}.ts`);
  return installDir !== undefined && existsSync(join(installDir, main)) ? installDir : undefined;
}

/**
 * Returns a source file of Corral's etcd that has changed since the last build, relative to the
 * working tree. Returns undefined if there is none.
 */
export function findChangedSource(installation: Installation): string | undefined {
  const tree = findWorkingTreeDir(installation);
  if (tree === undefined) return undefined;
  const buildFiles = listBuildFiles(installation);
  for (const dir of listStorePackageDirs(tree)) {
    const buildFile =
      buildFiles.find((file) => file.startsWith(join(tree, dir, 'dist'))) ?? buildFiles[0];
    const builtAt = buildFile === undefined ? 0 : statSync(buildFile).mtimeMs;
    const changed = findSourceNewerThan(join(tree, dir), builtAt);
    if (changed !== undefined) return relative(tree, changed);
  }
  return undefined;
}

export function findSourceNewerThan(packageDir: string, timeMs: number): string | undefined {
  return findNewerSourceIn(join(packageDir, 'src'), timeMs);
}

/**
 * Returns a TypeScript file below `dir` that was modified after `timeMs`. In a Git clone, `corral status` runs
 * this search, so it avoids readdir's `recursive` option and `path.join`, which cost more than the system
 * calls.
 */
function findNewerSourceIn(dir: string, timeMs: number): string | undefined {
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    const path = `${dir}/${entry.name}`;
    if (entry.isDirectory()) {
      const file = findNewerSourceIn(path, timeMs);
      if (file !== undefined) return file;
    } else if (
      /\.tsx?$/.test(entry.name) &&
      (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) > timeMs
    ) {
      return path;
    }
  }
  return undefined;
}

/** Returns when the installed programs were last built. */
export function readBuildTime({ marks: listMarkerFiles }: Installation): number {
  return Math.max(
    0,
    ...listMarkerFiles().map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0),
  );
}

/**
 * Lists the files that change whenever the code does: the bundle in the npm package, or else the
 * .tsbuildinfo files of the store's packages.
 */
function listBuildFiles({ folder: installDir, programs }: Installation): readonly string[] {
  const program = programs[storeProgram.name];
  if (program === undefined || installDir === undefined) return [];
  if (program.endsWith('.mjs')) {
    const bundle = program.replace(/\.mjs$/, '/main.cjs');
    return [existsSync(bundle) ? bundle : program];
  }
  return listStorePackageDirs(installDir)
    .map((dir) => join(installDir, dir, 'dist', '.tsbuildinfo'))
    .filter((file) => existsSync(file));
}

function listStorePackageDirs(tree: string): readonly string[] {
  return findPackagesWithDependencies(tree, [storeProgram.package]);
}
