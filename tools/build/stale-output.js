// Finds the stale output that `tsc -b` overlooks. tsc keeps the output of a deleted source, and it compares
// only modification times, so it misses a source that an older file has replaced (`mv a.ts.bak a.ts`).
import { existsSync, lstatSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Removes the output of deleted sources, and makes tsc compile the package again if it would miss a change.
 *
 * @param {string} packageDir
 */
export function removeStaleOutput(packageDir) {
  const orphans = listOrphans(packageDir);
  for (const { buildInfo, builtAtMs, changes } of listProjects(packageDir)) {
    if (orphans.length > 0 || changes.some(({ mtimeMs }) => mtimeMs <= builtAtMs))
      rmSync(buildInfo, { force: true });
  }
  for (const name of orphans) {
    for (const extension of ['js', 'js.map', 'd.ts', 'd.ts.map'])
      rmSync(join(packageDir, 'dist', `${name}.${extension}`), { force: true });
  }
}

/** @param {string} packageDir */
export function hasCurrentOutput(packageDir) {
  return (
    listProjects(packageDir).every(({ changes }) => changes.length === 0) &&
    listOrphans(packageDir).length === 0
  );
}

/**
 * Lists the package's tsc projects, each with the files and directories that have changed since its build.
 *
 * @param {string} packageDir
 */
function listProjects(packageDir) {
  const subdirs = existsSync(join(packageDir, 'tsconfig.page.json')) ? ['.', 'page'] : ['.'];
  return subdirs.map((subdir) => {
    const buildInfo = join(packageDir, 'dist', subdir, '.tsbuildinfo');
    const builtAtMs = lstatSync(buildInfo, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    const sourceDir = join(packageDir, 'src', subdir);
    const changes = listPaths(sourceDir)
      .flatMap((path) => lstatSync(join(sourceDir, path), { throwIfNoEntry: false }) ?? [])
      .filter(({ ctimeMs }) => ctimeMs >= builtAtMs);
    return { buildInfo, builtAtMs, changes };
  });
}

/**
 * Lists the compiled modules that have no source. Bundles do not count, because they have no declaration maps.
 *
 * @param {string} packageDir
 */
function listOrphans(packageDir) {
  const sources = new Set(listPaths(join(packageDir, 'src')));
  return listPaths(join(packageDir, 'dist'))
    .flatMap((path) => /^(.*)\.d\.ts\.map$/.exec(path)?.[1] ?? [])
    .filter((name) => !sources.has(`${name}.ts`) && !sources.has(`${name}.tsx`));
}

/** @param {string} dir */
function listPaths(dir) {
  return existsSync(dir) ? ['.', ...readdirSync(dir, { recursive: true, encoding: 'utf8' })] : [];
}
