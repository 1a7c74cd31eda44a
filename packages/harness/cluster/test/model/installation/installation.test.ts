// Tests the error for an installation that lacks a program.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import { expect, it } from 'vitest';
import { requirePrograms } from '../../../src/model/installation/installation.js';
import { createTempDir } from '../../support/temp-dir.js';

const packagesDir = 'packages';

function createCompleteInstallation(): string {
  const dir = createTempDir();
  writeFileSync(join(dir, 'package-lock.json'), '{}');
  for (const { name, package: packageName } of builtinPrograms) {
    const packageDir = join(dir, packagesDir, packageName);
    for (const subdir of ['bin', 'dist']) mkdirSync(join(packageDir, subdir), { recursive: true });
    writeFileSync(join(packageDir, 'bin', `${name}.js`), `import '../dist/${name}.js';\n`);
    writeFileSync(join(packageDir, 'dist', `${name}.js`), '');
  }
  return dir;
}

it('accepts a complete installation', () => {
  expect(() => requirePrograms(createCompleteInstallation())).not.toThrow();
});

it.each([
  ['is missing', 'etcd2', `${packagesDir}/kv-raft/bin/etcd2.js`],
  ['is not built', 'etcdctl', `${packagesDir}/etcd/etcd-client/dist/etcdctl.js`],
])('reports a program that %s, and suggests `npm ci`', (_label, name, removedFile) => {
  const dir = createCompleteInstallation();
  rmSync(join(dir, removedFile), { recursive: true });

  expect(() => requirePrograms(dir)).toThrow(
    expect.objectContaining({
      code: 'E_INSTALLATION',
      message: `this installation of Corral is incomplete: missing ${name} in ${dir}`,
      remedies: [`cd ${dir} && npm ci`],
    }),
  );
});
