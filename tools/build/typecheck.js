// Type-checks the repository without touching the build output. An incremental `tsc -b` also emits
// JavaScript, which the nodes of a running cluster would load at their next restart. So this script
// gives each project a shadow tsconfig in .cache/types, with the same sources and settings, and
// keeps the build info and declarations there.
//
//   node tools/build/typecheck.js [DIRECTORY]    checks everything, or one project and its dependencies
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { requireOwnPackages } from './workspace-links.js';

const root = join(import.meta.dirname, '../..');
requireOwnPackages(root);
const shadowRoot = join(root, '.cache/types');
const [directory = '.'] = process.argv.slice(2);
const configNames =
  directory === '.' ? ['tsconfig.json', 'tsconfig.test.json'] : [join(directory, 'tsconfig.json')];
const rootConfigs = configNames.map((name) => join(root, name));

const visited = new Set();
for (const config of rootConfigs) writeShadowConfig(config);
const compiler = join(root, 'node_modules/typescript/bin/tsc');
const args = [compiler, '-b', '--checkers', '1', ...rootConfigs.map(toShadowPath)];
const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
process.exitCode = status ?? 1;

/** @param {string} path */
function toShadowPath(path) {
  return join(shadowRoot, relative(root, path));
}

/**
 * Writes the shadow tsconfig for the tsconfig at `path`, and for every project that it references.
 *
 * @param {string} path
 */
function writeShadowConfig(path) {
  if (visited.has(path)) return;
  visited.add(path);
  /** @type {{ references?: { path: string }[], files?: string[] }} */
  const { references = [], files } = JSON.parse(readFileSync(path, 'utf8'));
  const referencedConfigs = references.map((reference) => join(dirname(path), reference.path));
  const shadowDir = dirname(toShadowPath(path));
  const outDir = toShadowPath(path).replace(/\.json$/, '');
  const text = JSON.stringify({
    extends: path,
    ...(files === undefined ? {} : { files }),
    compilerOptions: {
      outDir,
      tsBuildInfoFile: `${outDir}.tsbuildinfo`,
      emitDeclarationOnly: true,
      declarationMap: false,
      sourceMap: false,
      // Resolve imports of other packages to their sources instead of dist/. tsc maps those sources
      // to the declarations in .cache/types.
      customConditions: ['@corral/source'],
    },
    references: referencedConfigs.map((config) => ({ path: toShadowPath(config) })),
  });
  mkdirSync(shadowDir, { recursive: true });
  // Skip the write if nothing changed, because tsc treats a rewritten file as modified.
  if (readIfExists(toShadowPath(path)) !== text) writeFileSync(toShadowPath(path), text);
  for (const config of referencedConfigs) writeShadowConfig(config);
}

/** @param {string} path */
function readIfExists(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
