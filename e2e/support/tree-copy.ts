// A temporary copy of this repository's sources, which a test can edit as a developer would.
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findTree } from '@corral/cluster/dev';
import { packageNames } from '@corral/kit';

const repoRoot = findTree(import.meta.dirname);

export class TreeCopy {
  readonly folder = mkdtempSync(join(tmpdir(), 'corral-tree-'));

  constructor() {
    for (const name of packageNames(repoRoot)) {
      for (const entry of ['src', 'package.json']) {
        const path = join('packages', name, entry);
        cpSync(join(repoRoot, path), join(this.folder, path), { recursive: true });
      }
    }
    for (const file of ['package.json', 'tsconfig.base.json']) {
      cpSync(join(repoRoot, file), join(this.folder, file));
    }
    symlinkSync(join(repoRoot, 'node_modules'), join(this.folder, 'node_modules'));
  }

  /** Replaces `oldText`, which must occur exactly once in the file. */
  edit(path: string, oldText: string, newText: string): void {
    const file = join(this.folder, path);
    const parts = readFileSync(file, 'utf8').split(oldText);
    if (parts.length !== 2)
      throw new Error(`${path} has ${parts.length - 1} occurrences of ${oldText}`);
    writeFileSync(file, parts.join(newText));
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
