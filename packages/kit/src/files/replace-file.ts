// Atomic replacement of files that other programs may read at any time.
import { renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { makeDirs } from './make-dirs.js';

/** Writes a file atomically, so that readers see either the old text or the new. Creates the parent directory. */
export function replaceFile(path: string, text: string | Buffer): void {
  const tempPath = join(dirname(path), `.${basename(path)}.${process.pid}`);
  makeDirs(dirname(path));
  writeFileSync(tempPath, text);
  renameSync(tempPath, path);
}
