// Type-checks the repository without touching the build output. An incremental `tsc -b` also emits
// JavaScript, which the nodes of a running cluster would load at their next restart. So this script
// gives each project a shadow tsconfig in .cache/types, with the same sources and settings, and
// keeps the build info and declarations there.
//
// tsc skips a project whose files are older than its build info. That misses a file that was saved during the
// previous check or moved into place, so a record of each project's content decides what tsc must look at again.
//
//   node tools/build/typecheck.js [DIRECTORY]    checks everything, or one project and its dependencies
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, utimesSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { kit, root } from './kit.js';
import { requireOwnPackages } from './workspace-links.js';

requireOwnPackages(root);
const shadowRoot = join(root, '.cache/types');
const [directory = '.'] = process.argv.slice(2);
const configNames =
  directory === '.' ? ['tsconfig.json', 'tsconfig.test.json'] : [join(directory, 'tsconfig.json')];
const rootConfigs = configNames.map((name) => join(root, name));

/** The `include` patterns of each project, by the path of its tsconfig. @type {Map<string, readonly string[]>} */
const projects = new Map();
for (const config of rootConfigs) writeShadowConfig(config);
const workspaceHash = kit.hashWorkspace(root);
const recordSavers = [...projects].flatMap(([config, include]) =>
  invalidateIfStale(config, include),
);
const compiler = join(root, 'node_modules/typescript/bin/tsc');
const args = [compiler, '-b', '--checkers', '1', ...rootConfigs.map(toShadowPath)];
const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
if (status !== null) for (const saveRecord of recordSavers) saveRecord();
process.exitCode = status ?? 1;

/** @param {string} path */
function toShadowPath(path) {
  return join(shadowRoot, relative(root, path));
}

/** @param {string} config */
function toBuildInfoPath(config) {
  return toShadowPath(config).replace(/\.json$/, '.tsbuildinfo');
}

/**
 * Writes the shadow tsconfig for the tsconfig at `path`, and for every project that it references.
 *
 * @param {string} path
 */
function writeShadowConfig(path) {
  if (projects.has(path)) return;
  /** @type {{ references?: { path: string }[], files?: string[], include?: string[] }} */
  const { references = [], files, include = [] } = JSON.parse(readFileSync(path, 'utf8'));
  projects.set(path, include);
  const referencedConfigs = references.map((reference) => join(dirname(path), reference.path));
  const shadowPath = toShadowPath(path);
  const text = JSON.stringify({
    extends: path,
    ...(files === undefined ? {} : { files }),
    compilerOptions: {
      outDir: shadowPath.replace(/\.json$/, ''),
      tsBuildInfoFile: toBuildInfoPath(path),
      emitDeclarationOnly: true,
      declarationMap: false,
      sourceMap: false,
      // Resolve imports of other packages to their sources instead of dist/. tsc maps those sources
      // to the declarations in .cache/types.
      customConditions: ['@corral/source'],
    },
    references: referencedConfigs.map((config) => ({ path: toShadowPath(config) })),
  });
  // Skip the write if nothing changed, because tsc treats a rewritten file as modified.
  if (!existsSync(shadowPath) || readFileSync(shadowPath, 'utf8') !== text)
    kit.replaceFile(shadowPath, text);
  for (const config of referencedConfigs) writeShadowConfig(config);
}

/**
 * If a project has changed since its last check, makes tsc compare the content of all its files. Returns the
 * function that records the new check in that case.
 *
 * @param {string} config @param {readonly string[]} include
 */
function invalidateIfStale(config, include) {
  if (include.length === 0) return [];
  const name = `typecheck/${relative(root, config).replace(/\.json$/, '')}`;
  const inputs = [config, join(root, 'tsconfig.base.json')]
    .concat(include.flatMap((pattern) => listSources(join(dirname(config), pattern))))
    .map((path) => relative(root, path));
  const key = kit.hashContent([workspaceHash, ...inputs].join('\n'));
  if (kit.isCurrent(root, kit.readRecord(root, name), key)) return [];
  const saveRecord = kit.startRecord(root, name, key);
  const buildInfo = toBuildInfoPath(config);
  if (existsSync(buildInfo)) utimesSync(buildInfo, 1, 1);
  return [() => saveRecord({ inputs, outputs: [relative(root, buildInfo)] })];
}

/** Lists at least the files that an `include` pattern matches. */
function listSources(/** @type {string} */ pattern) {
  const sourcePattern = /\.[cm]?[jt]sx?$/;
  const base = pattern.replace(/\/[^/]*\*.*/, '');
  if (sourcePattern.test(base)) return [base];
  return kit
    .listFiles(base)
    .filter((path) => sourcePattern.test(path) && !/(^|\/)dist(-test)?\//.test(path))
    .map((path) => join(base, path));
}
