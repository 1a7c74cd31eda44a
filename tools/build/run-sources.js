// Runs a program from the current sources in this working tree, so that it never tests an outdated
// build. The bins of the sim and mutants packages load this script to run their src/main.ts. All
// programs of the package are bundled into .cache/programs, so the files that a running cluster
// uses stay untouched.
//
//   node tools/build/run-sources.js PACKAGE_DIR/src/FILE.ts ARG...
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync, rmSync, statSync, utimesSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundle, kit, root } from './kit.js';

const cacheDir = join(root, '.cache/programs');
/** Evicting an unused bundle does not affect a running program, which has already read it. */
const cacheTtlMs = 24 * 3_600_000;

/** Third-party libraries load from where npm installed them. @type {import('rolldown').Plugin} */
const keepLibrariesExternal = {
  name: 'keep-libraries-external',
  async resolveId(id, importer) {
    if (/^([./]|node:)/.test(id) || importer === undefined) return null;
    const resolved = await this.resolve(id, importer, { skipSelf: true });
    return resolved === null ? null : { id: resolved.id, external: 'absolute' };
  },
};

if (realpathSync(process.argv[1] ?? '') === import.meta.filename) process.argv.splice(1, 1);
const [, scriptPath = ''] = process.argv;
const bundlePath = await bundleIntoCache(
  scriptPath.endsWith('.ts')
    ? resolve(scriptPath)
    : join(dirname(realpathSync(scriptPath)), '../src/main.ts'),
);
evictExpiredBundles();
// The program and its child processes print this value with their results, to identify the code
// under test.
process.env['CORRAL_JUDGED_CODE'] = describeCode();
process.setSourceMapsEnabled(true);
await import(pathToFileURL(bundlePath).href);

/** Bundles `main` and the other programs of its package, and returns the path of the bundled `main`. */
async function bundleIntoCache(/** @type {string} */ main) {
  const packageDirs = [...kit.findPackages(root).values()].map((dir) => join(root, dir));
  const packageDir = packageDirs.find((dir) => main.startsWith(`${dir}/`)) ?? dirname(main);
  const programs = kit
    .listFiles(join(packageDir, 'src'))
    .filter((file) => /(^|[-/])main\.ts$/.test(file))
    .map((file) => join(packageDir, 'src', file));
  const { chunks } = await bundle({
    // The requested file comes last, so that it wins if another directory has a file with the same name.
    entry: Object.fromEntries([...programs, main].map((file) => [basename(file, '.ts'), file])),
    plugins: [keepLibrariesExternal],
    output: { format: 'esm', sourcemap: true },
  });
  const files = chunks.flatMap(({ fileName, code, map }) => [
    { name: fileName, text: code },
    { name: `${fileName}.map`, text: map?.toString() ?? '' },
  ]);
  const hash = kit.hashContent(files.map(({ text }) => text).join());
  const dir = join(cacheDir, `${basename(packageDir)}-${hash}`);
  // Other processes may be running or writing the same bundle, so each file is written atomically.
  for (const { name, text } of files)
    if (!existsSync(join(dir, name))) kit.replaceFile(join(dir, name), text);
  utimesSync(dir, new Date(), new Date());
  return join(dir, `${basename(main, '.ts')}.js`);
}

function evictExpiredBundles() {
  for (const entry of readdirSync(cacheDir)) {
    const path = join(cacheDir, entry);
    const lastUsedMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (lastUsedMs < Date.now() - cacheTtlMs) rmSync(path, { recursive: true, force: true });
  }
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
