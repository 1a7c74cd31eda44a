// The smallest Corral installation from which images can be built: the real docker/ directory, and
// compiled packages of one file each. It is deleted when disposed.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { packageNames } from '@corral/kit';
import { bundlerScripts, findInstallDir } from '../src/sources.js';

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
  for (const tool of bundlerScripts) writeFile(tool, '// bundles\n');
  writeFile('package.json', '{}');
  const lockfile = {
    packages: {
      '': {},
      'packages/cli': { bin: { corral: './bin/corral.js' }, dependencies: { yaml: '1' } },
      'packages/cloudinit': { dependencies: { yaml: '2' } },
      'node_modules/@corral/cli': { resolved: 'packages/cli', link: true },
      'node_modules/yaml': {},
      'node_modules/vitest': { dev: true },
      'packages/cli/node_modules/yaml': {},
    },
  };
  writeFile('package-lock.json', JSON.stringify(lockfile));
  writeFile('node_modules/yaml/index.js', 'yaml');
  writeFile('node_modules/yaml/index.d.ts', 'types');
  writeFile('node_modules/yaml/README.md', 'docs');
  writeFile('node_modules/vitest/index.js', 'vitest');
  writeFile('packages/cli/node_modules/yaml/index.js', 'another yaml');
  writeFile('packages/cli/bin/corral.js', '#!/usr/bin/env node\n');
  const packagesDir = join(findInstallDir(), 'packages');
  for (const name of packageNames(findInstallDir())) {
    writeFile(
      `packages/${name}/package.json`,
      readFileSync(join(packagesDir, name, 'package.json'), 'utf8'),
    );
    writeFile(`packages/${name}/dist/index.js`, `export const name = '${name}';\n`);
  }
  return { dir, writeFile, [Symbol.dispose]: () => rmSync(dir, { recursive: true, force: true }) };
}
