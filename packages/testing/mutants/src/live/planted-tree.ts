// A temporary, built copy of the working tree with a bug planted in it. Tests and commands that run in
// the copy start the copy's programs, so the bug reaches members, proxies and the discovery service.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Edit } from '../catalog/mutant.js';
import { applyEdits, repoRoot } from '../trial/plant.js';
import type { Sandbox } from './sandbox.js';

/** The build and its records are copied too, so that only what the bug changes is built again. */
const copiedDirs = [
  '.cache/build',
  'dist',
  'docker',
  'docs',
  'e2e',
  'examples',
  'packages',
  'tools',
];
const skippedPattern = /\/dist-test$|^\.cache\/build\/(dev|locks)$/;

export function hasBuild(): boolean {
  return ['.cache/build', 'dist'].every((dir) => existsSync(join(repoRoot, dir)));
}

/** Copies the working tree to `tree`. The timestamps are kept, so that tsc does not compile everything again. */
export function copyWorkingTree(tree: string): void {
  const rootFiles = readdirSync(repoRoot, { withFileTypes: true }).flatMap((entry) =>
    entry.isFile() && entry.name !== '.git' ? [entry.name] : [],
  );
  const dependencyDirs = ['node_modules'];
  const filter = (source: string): boolean => {
    const path = relative(repoRoot, source);
    if (basename(path) !== 'node_modules' || path.includes('/dist/'))
      return !skippedPattern.test(path);
    dependencyDirs.push(path);
    return false;
  };
  for (const name of [...rootFiles, ...copiedDirs]) {
    const options = { recursive: true, preserveTimestamps: true, verbatimSymlinks: true, filter };
    cpSync(join(repoRoot, name), join(tree, name), options);
  }
  const runtimePackages = listRuntimePackages();
  for (const dir of dependencyDirs) addDependencies(dir, tree, runtimePackages);
}

/**
 * Applies `edits` in `tree` and updates its build. Returns the reason if the code does not build, or if a program
 * crashes in the build's warm-up run. Types are not checked, as with `corral dev`.
 */
export async function plantAndBuild(
  tree: string,
  edits: readonly Edit[],
  sandbox: Sandbox,
): Promise<{ readonly message: string; readonly isCrash: boolean } | undefined> {
  const plantedFiles = new Set(edits.map(({ file }) => join('packages', file)));
  for (const file of plantedFiles) {
    const text = readFileSync(join(tree, file), 'utf8');
    writeFileSync(join(tree, file), applyEdits(join(repoRoot, file), text, edits) ?? text);
  }
  const build = [join(tree, 'tools/build/build.js'), '--ignore-type-errors'];
  const { exitCode, stderr } = await sandbox.runNode(build);
  if (exitCode === 0) return undefined;
  const [, crash] = /^(.* in the warm-up run) /m.exec(stderr) ?? [];
  if (crash === undefined) return { message: summarizeBuildError(stderr), isCrash: false };
  return { message: `${crash}\n${stderr}`, isCrash: true };
}

/**
 * Development tools are shared with the working tree. Packages that programs contain are copied, because
 * the bundler follows links, and the bundles would then differ from those of the working tree. npm's links to Corral's packages and
 * commands are relative, so their copies point into the copied tree.
 */
function addDependencies(dir: string, tree: string, runtimePackages: ReadonlySet<string>): void {
  mkdirSync(join(tree, dir), { recursive: true });
  for (const name of readdirSync(join(repoRoot, dir))) {
    const path = join(dir, name);
    const [from, to] = [join(repoRoot, path), join(tree, path)];
    if (name === '@corral' || name === '.bin' || runtimePackages.has(path))
      cpSync(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });
    else if (name.startsWith('@')) addDependencies(path, tree, runtimePackages);
    // The other hidden entries are caches, which tools would write to.
    else if (!name.startsWith('.') || name === '.package-lock.json') symlinkSync(from, to);
  }
}

/** Returns paths such as `node_modules/fastify`. */
function listRuntimePackages(): ReadonlySet<string> {
  const { packages } = JSON.parse(readFileSync(join(repoRoot, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: boolean; devOptional?: boolean }>;
  };
  const isForDevelopment = (path: string): boolean =>
    packages[path]?.dev === true || packages[path]?.devOptional === true;
  return new Set(Object.keys(packages).filter((path) => !isForDevelopment(path)));
}

/** Picks the bundler's first error, which looks like `[PARSE_ERROR] Unexpected token`. */
function summarizeBuildError(output: string): string {
  const text = stripVTControlCharacters(output).trim();
  return /^\[[A-Z_]+\] (.+)/m.exec(text)?.[1] ?? /^\w*Error\b.*/m.exec(text)?.[0] ?? text;
}
