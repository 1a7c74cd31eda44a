// Type-checks the repository without changing any file that can run. An incremental `tsc -b` also
// emits JavaScript, which the nodes of a running cluster would load at their next restart. So this
// script gives each project a shadow tsconfig in .cache/types, with the same sources and settings,
// and keeps the build info and declarations there.
//
//   node tools/typecheck.js [DIRECTORY]    checks everything, or one project and its dependencies
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const top = join(import.meta.dirname, '..');
const twins = join(top, '.cache/types');
const [directory] = process.argv.slice(2);
const names = directory
  ? [join(directory, 'tsconfig.json')]
  : ['tsconfig.json', 'tsconfig.test.json'];
const roots = names.map((name) => join(top, name));

const seen = new Set();
for (const root of roots) writeTwin(root);
const compiler = join(top, 'node_modules/typescript/bin/tsc');
const words = [compiler, '-b', '--checkers', '1', ...roots.map(twinOf)];
const { status } = spawnSync(process.execPath, words, { cwd: top, stdio: 'inherit' });
process.exitCode = status ?? 1;

function twinOf(path) {
  return join(twins, relative(top, path));
}

/** Writes the shadow tsconfig for the tsconfig at `path`, and for every project that it references. */
function writeTwin(path) {
  if (seen.has(path)) return;
  seen.add(path);
  const { references = [], files } = JSON.parse(readFileSync(path, 'utf8'));
  const others = references.map((one) => join(dirname(path), one.path));
  const folder = dirname(twinOf(path));
  const out = twinOf(path).replace(/\.json$/, '');
  const text = JSON.stringify({
    extends: path,
    ...(files === undefined ? {} : { files }),
    compilerOptions: {
      outDir: out,
      tsBuildInfoFile: `${out}.tsbuildinfo`,
      emitDeclarationOnly: true,
      declarationMap: false,
      sourceMap: false,
      // Resolve other packages to their sources. tsc then uses the declarations of their shadow
      // projects.
      customConditions: ['@corral/source'],
    },
    references: others.map((other) => ({ path: twinOf(other) })),
  });
  mkdirSync(folder, { recursive: true });
  // Skip the write if nothing changed, because tsc treats a rewritten file as modified.
  if (read(twinOf(path)) !== text) writeFileSync(twinOf(path), text);
  for (const other of others) writeTwin(other);
}

function read(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
