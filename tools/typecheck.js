// Checks all types, and writes nothing that anybody runs: `tsc -b` notes what it has seen, and would write programs
// beside it, which nodes of a running cluster take when they start again. So each project has a twin below .cache/types
// with the same sources and settings, whose notes and declarations stay there.
//
//   node tools/typecheck.js [DIRECTORY]    everything, or one project and what it depends on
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

/** With those of all projects that it refers to. */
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
      // Other packages are their sources, whose declarations are those of their twins.
      customConditions: ['@corral/source'],
    },
    references: others.map((other) => ({ path: twinOf(other) })),
  });
  mkdirSync(folder, { recursive: true });
  if (read(twinOf(path)) !== text) writeFileSync(twinOf(path), text);
  for (const other of others) writeTwin(other);
}

/** A file that is written again counts as changed. */
function read(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
