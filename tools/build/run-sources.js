// Runs a program from the current sources in this working tree, so that it never tests an outdated
// build. The bins of the sim and mutants packages load this script to run their src/main.ts. All
// programs of the package are bundled into .cache/programs, so the files that a running cluster
// uses stay untouched.
//
//   node tools/build/run-sources.js PACKAGE_DIR/src/FILE.ts ARG...
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { rolldown } from 'rolldown';
import { listPackageDirs, root } from './package-dirs.js';

/** @import { Plugin, RolldownOutput } from 'rolldown' */

const packageDirs = listPackageDirs().map((dir) => join(root, dir));
const cacheDir = join(root, '.cache/programs');
/** Evicting an unused bundle does not affect a running program, which has already read it. */
const cacheTtlMs = 24 * 3_600_000;

/**
 * Resolves `@corral/*` imports to the sources in this working tree, even if npm's symlinks point
 * elsewhere. Third-party libraries are not bundled, and load from where npm installed them.
 *
 * @type {Plugin}
 */
const resolveToSources = {
  name: 'resolve-to-sources',
  async resolveId(id, importer) {
    if (/^([./]|node:)/.test(id) || importer === undefined) return null;
    const [, packageName, subpath = ''] = /^@corral\/([^/]+)(\/.+)?$/.exec(id) ?? [];
    const dir = packageDirs.find((path) => basename(path) === packageName);
    if (dir !== undefined) {
      const { exports } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
      return join(dir, exports[`.${subpath}`]['@corral/source']);
    }
    const resolved = await this.resolve(id, importer, { skipSelf: true });
    return resolved === null ? null : { id: resolved.id, external: 'absolute' };
  },
};

if (realpathSync(process.argv[1] ?? '') === import.meta.filename) process.argv.splice(1, 1);
const [, scriptPath = ''] = process.argv;
const main = scriptPath.endsWith('.ts')
  ? resolve(scriptPath)
  : join(dirname(realpathSync(scriptPath)), '../src/main.ts');
const packageDir = packageDirs.find((dir) => main.startsWith(`${dir}/`)) ?? dirname(main);
const bundleDir = await build();
// The program and its child processes print this value with their results, to identify the code
// under test.
process.env['CORRAL_JUDGED_CODE'] = describeCode();
process.setSourceMapsEnabled(true);
await import(pathToFileURL(join(bundleDir, `${basename(main, '.ts')}.js`)).href);

async function build() {
  const sourceDir = join(packageDir, 'src');
  const programs = readdirSync(sourceDir, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /(^|-)main\.ts$/.test(basename(file)),
  );
  const input = Object.fromEntries(
    // The requested file comes last, so that it wins if another directory has a file with the same
    // name.
    [...programs.map((file) => join(sourceDir, file)), main].map((file) => [
      basename(file, '.ts'),
      file,
    ]),
  );
  const bundle = await rolldown({
    cwd: root,
    input,
    platform: 'node',
    tsconfig: false,
    // Transpile the `using` declarations, which Node 20 does not support.
    transform: { target: 'node20' },
    resolve: { extensionAlias: { '.js': ['.ts', '.js'] } },
    plugins: [resolveToSources],
  });
  const { output } = await bundle.generate({
    format: 'esm',
    entryFileNames: '[name].js',
    chunkFileNames: '[name]-[hash].js',
    sourcemap: true,
  });
  await bundle.close();
  const hash = createHash('sha256');
  for (const file of output) if (file.type === 'chunk') hash.update(file.code);
  const id = hash.digest('hex').slice(0, 12);
  return writeToCache(id, output);
}

/**
 * Writes the bundle to the cache, evicts expired bundles, and returns the bundle's directory. Other
 * processes may be running or writing the same bundle at the same time.
 *
 * @param {string} id @param {RolldownOutput['output']} output
 */
function writeToCache(id, output) {
  const bundleDir = join(cacheDir, `${basename(packageDir)}-${id}`);
  mkdirSync(cacheDir, { recursive: true });
  for (const entry of readdirSync(cacheDir)) {
    const path = join(cacheDir, entry);
    const lastUsedMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (lastUsedMs < Date.now() - cacheTtlMs) rmSync(path, { recursive: true, force: true });
  }
  if (existsSync(bundleDir)) {
    utimesSync(bundleDir, new Date(), new Date());
    return bundleDir;
  }
  const tempDir = `${bundleDir}.${process.pid}`;
  mkdirSync(tempDir);
  for (const file of output) {
    writeFileSync(join(tempDir, file.fileName), file.type === 'chunk' ? file.code : file.source);
  }
  try {
    renameSync(tempDir, bundleDir);
  } catch {
    rmSync(tempDir, { recursive: true });
  }
  return bundleDir;
}

/** For example, "commit 0123abcd, with changes in packages/etcd/raft/src/election.ts". */
function describeCode() {
  /** @param {string[]} args */
  const git = (...args) =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    const commit = `commit ${git('rev-parse', '--short=8', 'HEAD').trim()}`;
    const args = [
      'status',
      '--porcelain',
      '--no-renames',
      '-uall',
      '--',
      ':(glob)packages/**/src/**',
    ];
    const changed = git(...args).match(/(?<=^.. ).+$/gm) ?? [];
    if (changed.length === 0) return commit;
    const suffix = changed.length > 3 ? ` and ${changed.length - 3} more` : '';
    return `${commit}, with changes in ${changed.slice(0, 3).join(' ')}${suffix}`;
  } catch {
    return 'the current sources (no git commit found)';
  }
}
