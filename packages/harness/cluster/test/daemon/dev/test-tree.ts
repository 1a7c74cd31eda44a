// Creates a minimal working tree for tests, with two packages: `kit`, and `kv-raft`, which imports
// it. Tests can overwrite the source files.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTempDir } from '../../support/temp-dir.js';

export type TestTree = {
  readonly dir: string;
  readonly write: (path: string, text: string) => void;
};

const formatManifest = (name: string, exports: unknown): string =>
  JSON.stringify({ name: `@corral/${name}`, type: 'module', exports });

export function createTestTree(): TestTree {
  const dir = createTempDir();
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), text);
  };
  const options = {
    target: 'ES2023',
    module: 'NodeNext',
    strict: true,
    verbatimModuleSyntax: true,
  };
  write('tsconfig.base.json', JSON.stringify({ compilerOptions: options }));
  write('package.json', '{ "type": "module" }');
  write(
    'packages/kit/package.json',
    formatManifest('kit', {
      '.': { '@corral/source': './src/index.ts' },
      './testing': { '@corral/source': './src/testing/index.ts' },
    }),
  );
  write('packages/kit/src/index.ts', `export { greeting } from './greeting.js';\n`);
  write('packages/kit/src/greeting.ts', `export const greeting: string = 'hello';\n`);
  write('packages/kit/src/testing/index.ts', `export const place = 'tests';\n`);
  write('packages/kv-raft/package.json', formatManifest('kv-raft', {}));
  write(
    'packages/kv-raft/src/main.ts',
    `import { greeting } from '@corral/kit';\nconsole.log(greeting, process.argv[2]);\n`,
  );
  return { dir, write };
}
