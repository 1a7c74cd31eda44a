// Runs a program of this working tree from its sources as they are now, so that it never judges code of an older
// build. Bins of packages load this, for src/main.ts. All programs of the package are bundled into a folder of their
// own: what a running cluster uses stays as it is.
//
//   node tools/run-sources.js packages/NAME/src/FILE.ts WORD...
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
/** A program reads its files when it starts. */
const keptMs = 24 * 3_600_000;

/** Our packages are those of this tree, wherever npm's links lead; libraries of others stay where npm put them. */
const placesOfImports = {
  name: 'places-of-imports',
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
// Named in the verdict, and in those of the processes that it starts.
process.env['CORRAL_JUDGED_CODE'] = describeCode();
process.setSourceMapsEnabled(true);
await import(pathToFileURL(join(folder, `${basename(main, '.ts')}.js`)).href);

async function build() {
  const sources = join(home, 'src');
  const programs = readdirSync(sources, { recursive: true }).filter((file) =>
    /(^|-)main\.ts$/.test(basename(file)),
  );
  const input = Object.fromEntries(
    // The one that was asked for comes last: another folder of the package may have one of the same name.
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
    // `using` is no syntax of Node 20.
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

/** Others may run the same, or make it at this moment. */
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

/** "commit 0123abcd, with changes in packages/raft/src/election.ts" */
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
