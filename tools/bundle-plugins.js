// For whoever bundles our code.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { relative } from 'node:path';

/** A program in one file has no library beside it to read. */
export const bcryptInside = {
  name: 'bcrypt-inside',
  load: {
    filter: { id: /kv-raft\/dist\/auth\/bcrypt-source\.js$/ },
    handler(id) {
      const text = readFileSync(createRequire(id).resolve('bcryptjs'), 'utf8');
      return `export function bcryptSource() { return ${JSON.stringify(text)}; }`;
    },
  },
};

/**
 * What the engine's client loads and Corral never uses: BuildKit's sessions with gRPC, and ssh, which need
 * files beside them.
 */
export const smallEngineClient = {
  name: 'small-engine-client',
  load: {
    filter: { id: /dockerode\/lib\/(session|buildkit)\.js$|docker-modem\/lib\/ssh\.js$/ },
    handler: () => `module.exports = () => { throw new Error('not part of Corral'); };`,
  },
};

/** The compilers of schemas, which our servers refuse to use (kit/src/net/hosts.ts). */
export const schemalessServer = {
  name: 'schemaless-server',
  load: {
    filter: { id: /@fastify\/(ajv|fast-json-stringify)-compiler\/index\.js$/ },
    handler: () => `module.exports = () => { throw new Error('not part of Corral'); };`,
  },
};

/** In a bundle there is nothing to look for: the engine's client is a part of it. */
export const engineClientInside = {
  name: 'engine-client-inside',
  load: {
    filter: { id: /images\/dist\/engine\/client\.js$/ },
    handler: () => `import Docker from 'dockerode'; export const loadClient = () => Docker;`,
  },
};

/**
 * Some modules find files from their own place, or import what only a run can name. Both are handed in by
 * kit/src/bundle/bundled.ts, since code that V8 kept can do neither; `bundleDir` will hold the bundle.
 */
export const placesKept = (folder) => ({
  name: 'places-kept',
  transform: {
    filter: { code: /\bimport(\.meta\b|\((?!['"]))/ },
    handler(code, id) {
      const meta = `metaOfBundled(${JSON.stringify(relative(folder, id))})`;
      const found = [...nodesOf(this.parse(code))].flatMap((node) => {
        if (node.type === 'MetaProperty' && node.meta.name === 'import') {
          return { start: node.start, end: node.end, text: meta };
        }
        // What a literal names is part of the bundle.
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

/** All below a node of a syntax tree, itself included. */
function* nodesOf(node) {
  if (typeof node !== 'object' || node === null) return;
  if (typeof node.type === 'string') yield node;
  for (const part of Object.values(node)) yield* nodesOf(part);
}

/**
 * The code of a bundle that loads what it requires when that is first used, not at the start. What it uses
 * in another way than by its parts is loaded as before.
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
