// A copy of this repository's sources, which a test can edit and build with `corral dev --from`.
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageNames } from '@corral/kit';

export const repository = join(import.meta.dirname, '../../../..');

/** Creates the copy in the directory `tree`, and returns that directory. */
export function copySources(tree: string): string {
  for (const name of packageNames(repository)) {
    mkdirSync(join(tree, 'packages', name), { recursive: true });
    for (const part of ['src', 'package.json']) {
      const path = join('packages', name, part);
      cpSync(join(repository, path), join(tree, path), { recursive: true });
    }
  }
  cpSync(join(repository, 'tsconfig.base.json'), join(tree, 'tsconfig.base.json'));
  cpSync(join(repository, 'package.json'), join(tree, 'package.json'));
  symlinkSync(join(repository, 'node_modules'), join(tree, 'node_modules'));
  return tree;
}

export function writeSource(tree: string, path: string, text: string): void {
  mkdirSync(dirname(join(tree, path)), { recursive: true });
  writeFileSync(join(tree, path), text);
}
