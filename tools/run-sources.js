// Runs a program from the current sources in this working tree, so that it never tests an older
// build. Package bins load this script to run their src/main.ts. It bundles all programs of the
// package into a separate directory, which leaves the files of a running cluster untouched.
//
//   node tools/run-sources.js packages/NAME/src/FILE.ts ARG...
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
import { basename, dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { rolldown } from 'rolldown';

const top = join(import.meta.dirname, '..');
const kept = join(top, '.cache/programs');
/**
 * How long an unused bundle stays in the cache. Running programs do not need it, because they read
 * it at startup.
 */
const keptMs = 24 * 3_600_000;

/**
 * Resolves `@corral/*` imports to the sources in this working tree, even if npm's symlinks point
 * elsewhere. Third-party libraries are not bundled, and load from where npm installed them.
 */
const placesOfImports = {
  name: 'resolve-to-sources',
  async resolveId(id, importer) {
    if (/^([./]|node:)/.test(id) || importer === undefined) return null;
    const [, home, subpath = ''] = /^@corral\/([^/]+)(\/.+)?$/.exec(id) ?? [];
    if (home !== undefined) {
      const { exports } = JSON.parse(readFileSync(join(top, 'packages', home, 'package.json')));
      return join(top, 'packages', home, exports[`.${subpath}`]['@corral/source']);
    }
    const found = await this.resolve(id, importer, { skipSelf: true });
    return found === null ? null : { id: found.id, external: 'absolute' };
  },
};

if (realpathSync(process.argv[1]) === import.meta.filename) process.argv.splice(1, 1);
const [, started] = process.argv;
const main = started.endsWith('.ts')
  ? resolve(started)
  : join(dirname(realpathSync(started)), '../src/main.ts');
const home = join(top, 'packages', relative(join(top, 'packages'), main).split('/')[0]);
const folder = await build();
// The program and its child processes print this in their verdicts, to identify the code under test.
process.env['CORRAL_JUDGED_CODE'] = describeCode();
process.setSourceMapsEnabled(true);
await import(pathToFileURL(join(folder, `${basename(main, '.ts')}.js`)).href);

async function build() {
  const sources = join(home, 'src');
  const programs = readdirSync(sources, { recursive: true }).filter((file) =>
    /(^|-)main\.ts$/.test(basename(file)),
  );
  const input = Object.fromEntries(
    // The requested file comes last, so that it wins if another directory has a file with the same
    // name.
    [...programs.map((file) => join(sources, file)), main].map((file) => [
      basename(file, '.ts'),
      file,
    ]),
  );
  const bundle = await rolldown({
    cwd: top,
    input,
    platform: 'node',
    tsconfig: false,
    // Transpile the `using` declarations, which Node 20 does not support.
    transform: { target: 'node20' },
    resolve: { extensionAlias: { '.js': ['.ts', '.js'] } },
    plugins: [placesOfImports],
  });
  const { output } = await bundle.generate({
    format: 'esm',
    entryFileNames: '[name].js',
    chunkFileNames: '[name]-[hash].js',
    sourcemap: true,
  });
  await bundle.close();
  const hash = createHash('sha256');
  for (const part of output) if (part.type === 'chunk') hash.update(part.code);
  const id = hash.digest('hex').slice(0, 12);
  return keep(id, output);
}

/**
 * Writes the bundle to the cache, evicts expired bundles, and returns the bundle's directory. Other
 * processes may be running or writing the same bundle at the same time.
 */
function keep(id, output) {
  const folder = join(kept, `${basename(home)}-${id}`);
  mkdirSync(kept, { recursive: true });
  for (const old of readdirSync(kept)) {
    const path = join(kept, old);
    const used = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (used < Date.now() - keptMs) rmSync(path, { recursive: true, force: true });
  }
  if (existsSync(folder)) {
    utimesSync(folder, new Date(), new Date());
    return folder;
  }
  const staged = `${folder}.${process.pid}`;
  mkdirSync(staged);
  for (const part of output) {
    writeFileSync(join(staged, part.fileName), part.type === 'chunk' ? part.code : part.source);
  }
  try {
    renameSync(staged, folder);
  } catch {
    rmSync(staged, { recursive: true });
  }
  return folder;
}

/** Describes the working tree, for example "commit 0123abcd, with changes in packages/raft/src/election.ts". */
function describeCode() {
  const git = (...words) =>
    execFileSync('git', words, { cwd: top, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    const commit = `commit ${git('rev-parse', '--short=8', 'HEAD').trim()}`;
    const words = [
      'status',
      '--porcelain',
      '--no-renames',
      '-uall',
      '--',
      ':(glob)packages/*/src/**',
    ];
    const changed = git(...words).match(/(?<=^.. ).+$/gm) ?? [];
    if (changed.length === 0) return commit;
    const more = changed.length > 3 ? ` and ${changed.length - 3} more` : '';
    return `${commit}, with changes in ${changed.slice(0, 3).join(' ')}${more}`;
  } catch {
    return 'the current sources (no git commit found)';
  }
}
