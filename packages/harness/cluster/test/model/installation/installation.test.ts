// Tests the error for an installation that lacks a program.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import { expect, it } from 'vitest';
import {
  findInstallation,
  installationFingerprint,
  requirePrograms,
} from '../../../src/model/installation/installation.js';
import { createTempDir } from '../../support/temp-dir.js';

function createCompleteInstallation(): string {
  const dir = createTempDir();
  const write = (path: string): void => {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), '');
  };
  write('package-lock.json');
  write('packages/kv-raft/package.json');
  for (const { name } of builtinPrograms)
    for (const file of ['.mjs', '/start.cjs', '/main.cjs']) write(`dist/programs/${name}${file}`);
  return dir;
}

it('accepts a complete installation', () => {
  expect(() => requirePrograms(createCompleteInstallation())).not.toThrow();
});

it.each([
  ['is missing', 'mk-docker-opts', 'dist/programs/mk-docker-opts.mjs'],
  ['has only its launcher', 'etcd2', 'dist/programs/etcd2/main.cjs'],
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

it('keeps its fingerprint if a program is written again, unless the code differs', () => {
  const dir = createCompleteInstallation();
  const fingerprintWith = (code: string): string => {
    writeFileSync(join(dir, 'dist/programs/fleetd/main.cjs'), code);
    return installationFingerprint(findInstallation(dir));
  };

  expect(new Set(['// a', '// b', '// a'].map(fingerprintWith)).size).toBe(2);
});
