// Rolldown plugins and code transforms that the bundling scripts share.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { relative } from 'node:path';

/** Inlines the source of bcryptjs, because a single-file program cannot read it from node_modules. */
export const bcryptInside = {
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
 * Stubs the modules that dockerode loads and Corral never uses: BuildKit sessions (gRPC) and SSH.
 * Both need extra files at run time, which a bundle does not have.
 */
export const smallEngineClient = {
  name: 'stub-unused-docker-modules',
  load: {
    filter: { id: /dockerode\/lib\/(session|buildkit)\.js$|docker-modem\/lib\/ssh\.js$/ },
    handler: () => `module.exports = () => { throw new Error('not part of Corral'); };`,
  },
};

/** Stubs Fastify's schema compilers, which Corral's servers disable (see kit/src/net/hosts.ts). */
export const schemalessServer = {
  name: 'stub-schema-compilers',
  load: {
    filter: { id: /@fastify\/(ajv|fast-json-stringify)-compiler\/index\.js$/ },
    handler: () => `module.exports = () => { throw new Error('not part of Corral'); };`,
  },
};

/** Replaces the module that locates dockerode at run time with a static import, so that dockerode is bundled. */
export const engineClientInside = {
  name: 'inline-docker-client',
  load: {
    filter: { id: /images\/dist\/engine\/client\.js$/ },
    handler: () => `import Docker from 'dockerode'; export const loadClient = () => Docker;`,
  },
};

/**
 * Rewrites `import.meta` and computed `import()` calls to functions that kit/src/bundle/bundled.ts
 * provides, because code from a V8 code cache can use neither. Some modules need them to find files
 * relative to their own path, or to import a module that is only known at run time. `bundleDir` is
 * the directory that will hold the bundle.
 */
export const placesKept = (folder) => ({
  name: 'preserve-module-paths',
  transform: {
    filter: { code: /\bimport(\.meta\b|\((?!['"]))/ },
    handler(code, id) {
      const meta = `metaOfBundled(${JSON.stringify(relative(folder, id))})`;
      const found = [...nodesOf(this.parse(code))].flatMap((node) => {
        if (node.type === 'MetaProperty' && node.meta.name === 'import') {
          return { start: node.start, end: node.end, text: meta };
        }
        // An `import()` with a literal path needs no rewrite, because its module is part of the bundle.
        const isOpen = node.type === 'ImportExpression' && node.source.type !== 'Literal';
        return isOpen
          ? { start: node.start, end: node.start + 'import'.length, text: 'importBundled' }
          : [];
      });
      found.sort((a, b) => b.start - a.start);
      return found.reduce(
        (all, { start, end, text }) => all.slice(0, start) + text + all.slice(end),
        code,
      );
    },
  },
});

/** Yields a syntax tree node and all its descendants. */
function* nodesOf(node) {
  if (typeof node !== 'object' || node === null) return;
  if (typeof node.type === 'string') yield node;
  for (const part of Object.values(node)) yield* nodesOf(part);
}

/**
 * Rewrites bundled code so that each required module loads on first use instead of at startup. A
 * module still loads at startup if the code does anything with it other than access its properties.
 */
export function requiringLate(code) {
  const required = /^(?:let|var) (\w+) = (require\("[^"]+"\)|require_\w+\(\));\n/gm;
  return [...code.matchAll(required)].reduce((all, [line, name, load]) => {
    const rest = all.replace(line, '');
    if (new RegExp(`(?<![\\w$.])${name}(?![\\w$.])`).test(rest)) return all;
    const uses = new RegExp(`(?<![\\w$.])${name}(?=\\.)`, 'g');
    const late = `let ${name}; const late_${name} = () => ${name} ??= ${load};\n`;
    return late + rest.replace(uses, `(late_${name}())`);
  }, code);
}
