// The smallest Corral installation from which images can be built: the real docker/ directory, and
// compiled packages of one file each. It is deleted when disposed.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { packageNames } from '@corral/kit';
import { bundlers, installationFolder } from '../src/sources.js';

export function smallInstallation(): {
  readonly folder: string;
  /** Writes a file at `path`, relative to `dir`. */
  readonly put: (path: string, text: string) => void;
} & Disposable {
  const folder = mkdtempSync(join(tmpdir(), 'corral-installation-'));
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  cpSync(join(installationFolder(), 'docker'), join(folder, 'docker'), { recursive: true });
  for (const tool of bundlers) put(tool, '// bundles\n');
  put('package.json', '{}');
  const lock = {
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
  put('package-lock.json', JSON.stringify(lock));
  put('node_modules/yaml/index.js', 'yaml');
  put('node_modules/yaml/index.d.ts', 'types');
  put('node_modules/yaml/README.md', 'docs');
  put('node_modules/vitest/index.js', 'vitest');
  put('packages/cli/node_modules/yaml/index.js', 'another yaml');
  put('packages/cli/bin/corral.js', '#!/usr/bin/env node\n');
  const packages = join(installationFolder(), 'packages');
  for (const name of packageNames(installationFolder())) {
    put(
      `packages/${name}/package.json`,
      readFileSync(join(packages, name, 'package.json'), 'utf8'),
    );
    put(`packages/${name}/dist/index.js`, `export const name = '${name}';\n`);
  }
  return { folder, put, [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
}
