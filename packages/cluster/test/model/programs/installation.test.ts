// Tests the error for an installation that lacks a program.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import { expect, it } from 'vitest';
import { requirePrograms } from '../../../src/model/programs/installation.js';
import { temporaryFolder } from '../../support/folder.js';

const packages = 'packages';

/** Creates an installation in which all programs are built, and returns its directory. */
function installation(): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package-lock.json'), '{}');
  for (const { name, package: home } of builtinPrograms) {
    const place = join(folder, packages, home);
    for (const part of ['bin', 'dist']) mkdirSync(join(place, part), { recursive: true });
    writeFileSync(join(place, 'bin', `${name}.js`), `import '../dist/${name}.js';\n`);
    writeFileSync(join(place, 'dist', `${name}.js`), '');
  }
  return folder;
}

it('accepts a complete installation', () => {
  expect(() => requirePrograms(installation())).not.toThrow();
});

it.each([
  ['is missing', 'etcd2', `${packages}/kv-raft/bin/etcd2.js`],
  ['is not built', 'etcdctl', `${packages}/etcd-client/dist/etcdctl.js`],
])('names a program that %s and suggests npm ci', (_how, name, lost) => {
  const folder = installation();
  rmSync(join(folder, lost), { recursive: true });

  expect(() => requirePrograms(folder)).toThrow(
    expect.objectContaining({
      code: 'E_INSTALLATION',
      message: `this installation of Corral is incomplete: missing ${name} in ${folder}`,
      remedies: [`cd ${folder} && npm ci`],
    }),
  );
});
