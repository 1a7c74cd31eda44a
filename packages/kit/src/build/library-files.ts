// Makes a bundled library find its own files, although nodes have no node_modules. If a module asks where it
// is, the bundle embeds the files of its library, and writes them to a temporary directory when the module
// loads. The build fails if that cannot work.
import { readFileSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname } from 'node:path';
import type { Plugin } from 'rolldown';
import type { ESTree } from 'rolldown/utils';
import { editCode, isImportMeta, listNodes } from './edit-code.js';
import type { CodeEdit } from './edit-code.js';
import { listFiles } from './records.js';
import { createLibraryLocator } from './unpack-library.js';
import type { EmbeddedFile } from './unpack-library.js';

/** These libraries are bundled unchanged, because Corral never runs the code in them that loads files. */
const unchangedLibraries = ['pino', 'thread-stream', 'real-require', 'fastify'];

const libraryPattern = /^(.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\/)(.*)$/;
const locationPattern = /\b(__dirname|__filename|import\.meta|require\.resolve)\b/;
const filesPrefix = '\0corral-files:';
/** Names a virtual CommonJS module, beside its importer, that requires the package whose encoded name follows. */
const requirePattern = /\/corral-require:(.*)\.cjs$/;
const unusedFilePattern = /\.(map|d\.[cm]?ts)$/;
const embeddedMiBMax = 8;
const advice =
  'Choose another library, or, if that code never runs, add this one to unchangedLibraries in packages/kit/src/build/library-files.ts';

/** Adds the files that it embeds to `readPaths`. */
export function embedLibraryFiles(readPaths: Set<string>): Plugin {
  return {
    name: 'corral-library-files',
    resolveId: {
      filter: { id: /corral-(files|require):|\.node$/ },
      handler(id, importer = '') {
        if (id.startsWith(filesPrefix) || requirePattern.test(id)) return id;
        const [, , name] = libraryPattern.exec(importer) ?? [];
        if (name === undefined) return null;
        if (unchangedLibraries.includes(name)) return { id, external: true };
        throw createLibraryError(name, `it loads the native addon ${id}`);
      },
    },
    load: {
      filter: { id: /corral-(files|require):/ },
      handler(id) {
        const [, name] = requirePattern.exec(id) ?? [];
        if (name === undefined) return renderFilesModule(id.slice(filesPrefix.length), readPaths);
        return `module.exports = () => require(${JSON.stringify(decodeURIComponent(name))});`;
      },
    },
    transform: {
      filter: {
        id: /\/node_modules\/.*\.[cm]?js$/,
        code: [
          locationPattern,
          /\b(require|import)\(\s*([^'"\s]|'[^']*'\s*[^)\s]|"[^"]*"\s*[^)\s])/,
          /\brequire\(['"](bindings|node-gyp-build)/,
        ],
      },
      handler(code, id) {
        const [, dir = '', name = '', path = ''] = libraryPattern.exec(id) ?? [];
        if (unchangedLibraries.includes(name)) return null;
        const program = this.parse(code);
        const isEsm =
          id.endsWith('.mjs') || program.body.some(({ type }) => /^(Import|Export)/.test(type));
        const imports: string[] = [];
        const edited = editCode(code, program, (node) => {
          const required = isEsm ? findRequiredPackage(node, code) : undefined;
          if (required === undefined) return redirectToOwnFiles(node, code, id);
          // The bundler does not follow a function from `createRequire`, so a virtual module takes its place.
          const module = `${dirname(id)}/corral-require:${encodeURIComponent(required)}.cjs`;
          imports.push(`import __require${imports.length} from ${JSON.stringify(module)};`);
          return { start: node.start, end: node.end, text: `__require${imports.length - 1}()` };
        });
        if (
          edited === code &&
          !listNodes(program).some((node) => isLocationVariable(node) || loadsAddon(node))
        )
          return null;
        const [module, file] = [filesPrefix + dir, path].map((text) => JSON.stringify(text));
        const prelude = isEsm
          ? `${imports.join('')}import __locate from ${module}; const __own = __locate(${file});`
          : `var __own = require(${module})(${file}), __dirname = __own.dirname, __filename = __own.filename;`;
        // The prelude shares the first line, so that line numbers stay valid.
        return { code: prelude + edited.replace(/^#!/, '//'), map: null };
      },
    },
  };
}

/** Returns the package that `node` loads through `createRequire`, if its name is a literal. */
function findRequiredPackage(node: ESTree.Node, code: string): string | undefined {
  if (node.type !== 'CallExpression') return undefined;
  const [argument] = node.arguments;
  const callee = code.slice(node.callee.start, node.callee.end);
  if (argument?.type !== 'Literal' || !/^_*require\d*$|createRequire\([^()]*\)$/.test(callee))
    return undefined;
  const name = String(argument.value);
  return name.startsWith('.') || isBuiltin(name) ? undefined : name;
}

/** Throws if `node` loads a module that may need a package outside the library. */
function redirectToOwnFiles(node: ESTree.Node, code: string, id: string): CodeEdit | undefined {
  const [, dir = '', library = '', path = ''] = libraryPattern.exec(id) ?? [];
  const { start, end } = node;
  if (isImportMeta(node)) return { start, end, text: '__own' };
  const slice = (part: ESTree.Node): string => code.slice(part.start, part.end);
  const isCall = node.type === 'CallExpression';
  const callee = isCall ? slice(node.callee) : '';
  const argument = isCall ? node.arguments[0] : node.type === 'ImportExpression' && node.source;
  if (!argument || (isCall && callee !== 'require' && callee !== 'require.resolve'))
    return undefined;
  if (/^(['"`])[^'"`$]*\1$/.test(slice(argument)) && callee !== 'require.resolve') return undefined;
  const isOwnFile = locationPattern.test(slice(argument)) || /^['"`]\./.test(slice(argument));
  // The embedded copy of a script cannot import the library's dependencies.
  const isSelfContained =
    callee !== 'require' || /\.json\b/.test(slice(argument)) || !hasDependencies(dir);
  if (isCall && isOwnFile && isSelfContained) return { start, end: start, text: '__own.' };
  const line = code.slice(0, start).split('\n').length;
  throw createLibraryError(library, `${library}/${path}:${line} looks up a module at run time`);
}

function hasDependencies(dir: string): boolean {
  const manifest = readFileSync(`${dir}package.json`, 'utf8');
  return (
    Object.keys((JSON.parse(manifest) as { dependencies?: object }).dependencies ?? {}).length > 0
  );
}

function isLocationVariable(node: ESTree.Node): boolean {
  return node.type === 'Identifier' && /^__(dir|file)name$/.test(node.name);
}

/** The common loaders of native addons search the files of the library that calls them. */
function loadsAddon(node: ESTree.Node): boolean {
  return node.type === 'Literal' && (node.value === 'bindings' || node.value === 'node-gyp-build');
}

/** The module exports the result of `createLibraryLocator`. */
function renderFilesModule(dir: string, readPaths: Set<string>): string {
  const [, , name = ''] = libraryPattern.exec(dir) ?? [];
  const paths = listFiles(dir).filter((path) => !unusedFilePattern.test(path));
  const addon = paths.find((path) => /\.node$|^binding\.gyp$/.test(path));
  if (addon !== undefined) throw createLibraryError(name, `it has a native addon (${addon})`);
  const bytes = paths.reduce((sum, path) => sum + statSync(dir + path).size, 0);
  if (bytes > embeddedMiBMax * 2 ** 20)
    throw createLibraryError(name, `it reads its own files, which exceed ${embeddedMiBMax} MiB`);
  for (const path of ['', ...paths]) readPaths.add(dir + path);
  const files = paths.map((path): EmbeddedFile => [
    path,
    statSync(dir + path).mode & 0o100 ? 0o700 : 0o600,
    readFileSync(dir + path, 'base64'),
  ]);
  return `module.exports = (${createLibraryLocator.toString()})(${JSON.stringify(files)}, process.env);`;
}

function createLibraryError(name: string, reason: string): Error {
  return new Error(`cannot bundle the dependency ${name}: ${reason}. ${advice}`);
}
