// Rolldown plugins and code transforms that the bundling scripts share.
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** @import { Plugin } from 'rolldown' */
/** @import { ESTree } from 'rolldown/utils' */

/**
 * Inlines the source of bcryptjs, because a single-file program cannot read it from node_modules.
 *
 * @type {Plugin}
 */
export const inlineBcrypt = {
  name: 'inline-bcrypt',
  load: {
    filter: { id: /kv-raft\/dist\/auth\/bcrypt-source\.js$/ },
    handler(id) {
      const text = readFileSync(createRequire(id).resolve('bcryptjs'), 'utf8');
      return `export function bcryptSource() { return ${JSON.stringify(text)}; }`;
    },
  },
};

/**
 * Inlines the test runner plug-ins of `corral try`, because the npm package does not include their
 * directory.
 *
 * @type {Plugin}
 */
export const inlineRunnerPlugins = {
  name: 'inline-runner-plugins',
  load: {
    filter: { id: /fault-search\/dist\/runners\/plugins\.js$/ },
    handler(id) {
      const dir = join(id, '../../../plugins');
      const entries = readdirSync(dir, { recursive: true, encoding: 'utf8' })
        .filter((path) => /\.([cm]?js|py|go)$/.test(path))
        .sort()
        .map((path) => [path, readFileSync(join(dir, path), 'utf8')]);
      return `const textByPath = ${JSON.stringify(Object.fromEntries(entries))};
        export function readPlugin(path) { return textByPath[path]; }`;
    },
  },
};

/**
 * Stubs the modules that dockerode loads and Corral never uses: BuildKit sessions (gRPC) and SSH.
 * Both need extra files at run time, which a bundle does not have.
 *
 * @type {Plugin}
 */
export const stubUnusedDockerModules = {
  name: 'stub-unused-docker-modules',
  load: {
    filter: { id: /dockerode\/lib\/(session|buildkit)\.js$|docker-modem\/lib\/ssh\.js$/ },
    handler: () => `module.exports = () => { throw new Error('not part of Corral'); };`,
  },
};

/**
 * Stubs Fastify's schema compilers, which Corral's servers disable (see kit/src/net/hosts.ts).
 *
 * @type {Plugin}
 */
export const stubSchemaCompilers = {
  name: 'stub-schema-compilers',
  load: {
    filter: { id: /@fastify\/(ajv|fast-json-stringify)-compiler\/index\.js$/ },
    handler: () => `module.exports = () => { throw new Error('not part of Corral'); };`,
  },
};

/**
 * Replaces the module that locates dockerode at run time with a static import, so that dockerode is
 * bundled.
 *
 * @type {Plugin}
 */
export const inlineDockerClient = {
  name: 'inline-docker-client',
  load: {
    filter: { id: /images\/dist\/engine\/load-dockerode\.js$/ },
    handler: () => `import Docker from 'dockerode'; export const loadDockerode = () => Docker;`,
  },
};

/**
 * Rewrites `import.meta` and computed `import()` calls, which do not work in code from a V8 code
 * cache. They become calls to functions that kit/src/programs/bundled.ts provides. Modules use them
 * to find files relative to their own path, or to import a module that is known only at run time.
 * `locateModule` returns the path that a module sees as its own, relative to the bundle's directory.
 *
 * @param {(id: string) => string} locateModule
 * @returns {Plugin}
 */
export const preserveModulePaths = (locateModule) => ({
  name: 'preserve-module-paths',
  transform: {
    filter: { code: /\bimport(\.meta\b|\((?!['"]))/ },
    handler(code, id) {
      const meta = `metaOfBundled(${JSON.stringify(locateModule(id))})`;
      const edits = [...walkAst(this.parse(code))].flatMap((node) => {
        if (node.type === 'MetaProperty' && node.meta.name === 'import') {
          return { start: node.start, end: node.end, text: meta };
        }
        // An `import()` with a literal path needs no rewrite, because its module is part of the bundle.
        const isComputedImport = node.type === 'ImportExpression' && node.source.type !== 'Literal';
        return isComputedImport
          ? { start: node.start, end: node.start + 'import'.length, text: 'importBundled' }
          : [];
      });
      edits.sort((a, b) => b.start - a.start);
      return edits.reduce(
        (result, { start, end, text }) => result.slice(0, start) + text + result.slice(end),
        code,
      );
    },
  },
});

/**
 * Yields a syntax tree node and all its descendants.
 *
 * @param {unknown} node
 * @returns {Generator<ESTree.Node>}
 */
function* walkAst(node) {
  if (typeof node !== 'object' || node === null) return;
  if ('type' in node && typeof node.type === 'string') yield /** @type {ESTree.Node} */ (node);
  for (const child of Object.values(node)) yield* walkAst(child);
}

/**
 * Rewrites bundled code so that each required module loads on first use instead of at startup. A
 * module still loads at startup if the code does anything with it other than access its properties.
 *
 * @param {string} code
 */
export function makeRequiresLazy(code) {
  const requirePattern = /^(?:let|var) (\w+) = (require\("[^"]+"\)|require_\w+\(\));\n/gm;
  return [...code.matchAll(requirePattern)].reduce((result, [line, name, requireCall]) => {
    const remainingCode = result.replace(line, '');
    if (new RegExp(`(?<![\\w$.])${name}(?![\\w$.])`).test(remainingCode)) return result;
    const accessPattern = new RegExp(`(?<![\\w$.])${name}(?=\\.)`, 'g');
    const lazyDeclaration = `let ${name}; const late_${name} = () => ${name} ??= ${requireCall};\n`;
    return lazyDeclaration + remainingCode.replace(accessPattern, `(late_${name}())`);
  }, code);
}
