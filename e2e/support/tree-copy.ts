// A temporary copy of this repository's sources, which a test can edit as a developer would.
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findWorkingTree } from '@corral/cluster/dev';
import { packageNames } from '@corral/kit';

const repoRoot = findWorkingTree(import.meta.dirname);

export class TreeCopy {
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-tree-'));

  constructor() {
    for (const name of packageNames(repoRoot)) {
      for (const entry of ['src', 'package.json']) {
        const path = join('packages', name, entry);
        cpSync(join(repoRoot, path), join(this.dir, path), { recursive: true });
      }
    }
    for (const file of ['package.json', 'tsconfig.base.json']) {
      cpSync(join(repoRoot, file), join(this.dir, file));
    }
    symlinkSync(join(repoRoot, 'node_modules'), join(this.dir, 'node_modules'));
  }

  edit(path: string, oldText: string, newText: string): void {
    const file = join(this.dir, path);
    const parts = readFileSync(file, 'utf8').split(oldText);
    if (parts.length !== 2)
      throw new Error(`${path} has ${parts.length - 1} occurrences of ${oldText}`);
    writeFileSync(file, parts.join(newText));
  }

  insertAfter(path: string, anchor: string, text: string): void {
    this.edit(path, anchor, `${anchor}\n${text}`);
  }

  [Symbol.dispose](): void {
    rmSync(this.dir, { recursive: true, force: true });
  }
}
