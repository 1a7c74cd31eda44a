// The modules that a bundle cannot contain as they are, because they read files at run time, or load code
// that Corral never uses.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Plugin } from 'rolldown';
import { listFiles } from './records.js';

/** Returns the code that replaces the module `id`. It adds the files that it reads to `readPaths`. */
type Replacement = (id: string, readPaths: Set<string>) => string;

const stub = (): string => `module.exports = () => { throw new Error('not part of Corral'); };`;

const replacements: readonly (readonly [RegExp, Replacement])[] = [
  [/\/src\/auth\/bcrypt-source\.ts$/, inlineBcrypt],
  [/fault-search\/src\/runners\/plugins\.ts$/, inlineRunnerPlugins],
  // The original module locates dockerode at run time.
  [
    /images\/src\/engine\/load-dockerode\.ts$/,
    () => `import Docker from 'dockerode'; export const loadDockerode = () => Docker;`,
  ],
  // Corral uses neither BuildKit sessions (gRPC) nor SSH.
  [/dockerode\/lib\/(session|buildkit)\.js$|docker-modem\/lib\/ssh\.js$/, stub],
  // Corral's servers disable Fastify's schema compilers (see kit/src/net/hosts.ts).
  [/@fastify\/(ajv|fast-json-stringify)-compiler\/index\.js$/, stub],
];

/** Whether a bundle has other code in place of the module at this path or URL. */
export function isReplacedModule(id: string): boolean {
  return replacements.some(([pattern]) => pattern.test(id));
}

export function replaceModules(readPaths: Set<string>): Plugin {
  return {
    name: 'corral-replaced-modules',
    load: {
      filter: { id: replacements.map(([pattern]) => pattern) },
      handler: (id) => replacements.find(([pattern]) => pattern.test(id))?.[1](id, readPaths),
    },
  };
}

function inlineBcrypt(id: string, readPaths: Set<string>): string {
  const file = createRequire(id).resolve('bcryptjs');
  readPaths.add(file);
  return `export function bcryptSource() { return ${JSON.stringify(readFileSync(file, 'utf8'))}; }`;
}

function inlineRunnerPlugins(id: string, readPaths: Set<string>): string {
  const dir = join(id, '../../../plugins/');
  const paths = listFiles(dir).filter((path) => /\.([cm]?js|py|go)$/.test(path));
  for (const path of ['', ...paths]) readPaths.add(dir + path);
  const texts = paths.map((path) => [path, readFileSync(dir + path, 'utf8')] as const);
  return `const textByPath = ${JSON.stringify(Object.fromEntries(texts))};
    export function readPlugin(path) { return textByPath[path]; }`;
}
