// The smallest Corral installation from which images can be built: the real docker/ directory, and
// programs of one line each. It is deleted when disposed.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import { findInstallDir } from '../src/sources.js';

export function createTestInstallation(): {
  readonly dir: string;
  readonly writeFile: (path: string, text: string) => void;
} & Disposable {
  const dir = mkdtempSync(join(tmpdir(), 'corral-installation-'));
  const writeFile = (path: string, text: string): void => {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), text);
  };
  cpSync(join(findInstallDir(), 'docker'), join(dir, 'docker'), { recursive: true });
  writeFile('package.json', '{}');
  for (const { name } of builtinPrograms) writeFile(`dist/programs/${name}.mjs`, `// ${name}\n`);
  for (const path of ['bin/corral', 'index.js', 'types/index.d.ts']) writeFile(`dist/${path}`, '');
  return { dir, writeFile, [Symbol.dispose]: () => rmSync(dir, { recursive: true, force: true }) };
}
