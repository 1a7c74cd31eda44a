// A temporary, built copy of the working tree with a bug planted in it. Tests and commands that run in
// the copy start the copy's programs, so the bug reaches members, proxies and the discovery service.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { errorMessage, packageNames } from '@corral/kit';
import { build } from 'rolldown';
import type { Edit } from '../catalog/mutant.js';
import { applyEdits, repoRoot } from '../trial/plant.js';
import type { Sandbox } from './sandbox.js';

/** The npm package in dist/ is left out, because it would contain the code without the bug. */
const copiedDirs = ['docker', 'docs', 'e2e', 'examples', 'packages', 'tools'];
/** Build output that no running program needs. */
const skippedPattern = /\/dist-test$|\/dist\/.*\.(d\.ts|map)$/;

/** Returns the name of a package that has never been built, if there is one. */
export function findUnbuiltPackage(): string | undefined {
  return packageNames(repoRoot).find((name) => !existsSync(buildStampPath(repoRoot, name)));
}

/** Copies the working tree to `tree`. The timestamps are kept, so that the build stays current. */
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
 * Applies `edits` in `tree` and updates its build. Returns the reason if the code does not build.
 * Types are not checked, as with `corral dev`.
 */
export async function plantAndBuild(
  tree: string,
  edits: readonly Edit[],
  sandbox: Sandbox,
): Promise<string | undefined> {
  const plantedFiles = new Set(edits.map(({ file }) => join('packages', file)));
  for (const file of plantedFiles) {
    const text = readFileSync(join(tree, file), 'utf8');
    writeFileSync(join(tree, file), applyEdits(join(repoRoot, file), text, edits) ?? text);
  }
  for (const name of packageNames(tree)) {
    const stamp = buildStampPath(tree, name);
    const builtAtMs = statSync(stamp).mtimeMs;
    const packageDir = join(tree, 'packages', name);
    // This includes the developer's own changes since the last build.
    const changedFiles = readdirSync(join(packageDir, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => /(?<!\.d)\.ts$/.test(file))
      .filter((file) => statSync(join(packageDir, 'src', file)).mtimeMs > builtAtMs);
    for (const file of changedFiles) {
      try {
        await transpile(packageDir, file);
      } catch (error) {
        return `packages/${name}/src/${file}: ${summarizeBuildError(errorMessage(error))}`;
      }
    }
    if (changedFiles.length > 0) utimesSync(stamp, new Date(), new Date());
  }
  const { exitCode, stderr } = await sandbox.runNode([join(tree, 'tools/build/bundle.js')]);
  return exitCode === 0 ? undefined : summarizeBuildError(stderr);
}

/** The file whose mtime tells the bundles and `corral check` when the package was last built. */
function buildStampPath(tree: string, packageName: string): string {
  return join(tree, 'packages', packageName, 'dist/.tsbuildinfo');
}

/**
 * Development tools are shared with the working tree. Packages that programs load are copied, because a
 * process node cannot follow a link into the user's home directory. npm's links to Corral's packages and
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

/** Compiles one file from src/ to dist/. tsc would rebuild every package, because the paths have changed. */
async function transpile(packageDir: string, file: string): Promise<void> {
  await build({
    cwd: packageDir,
    input: join(packageDir, 'src', file),
    platform: 'node',
    logLevel: 'silent',
    tsconfig: false,
    treeshake: false,
    // Compile away `using`, which Node 20 does not support. Only the helper for that is inlined.
    transform: { target: 'node20' },
    external: (id, importer) => importer !== undefined && !id.includes('@oxc-project'),
    makeAbsoluteExternalsRelative: false,
    output: { file: join(packageDir, 'dist', file.replace(/ts$/, 'js')), format: 'esm' },
  });
}

/** Picks the bundler's first error, which looks like `[PARSE_ERROR] Unexpected token`. */
function summarizeBuildError(output: string): string {
  const text = stripVTControlCharacters(output).trim();
  return /^\[[A-Z_]+\] (.+)/m.exec(text)?.[1] ?? /^\w*Error\b.*/m.exec(text)?.[0] ?? text;
}
