// Test helpers for temporary directories and their files.
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** Creates an empty directory that is removed on disposal. */
export function temporaryDir(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), 'corral-cloudinit-'));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

/** Writes a file under `dir`, creating its parent directories, and returns its full path. */
export function writeFileIn(dir: string, path: string, text: string | Buffer): string {
  const fullPath = join(dir, path);
  mkdirSync(dirname(fullPath), { recursive: true });
  writeFileSync(fullPath, text);
  // Tests compare file modes, which must not depend on the umask.
  chmodSync(fullPath, 0o644);
  return fullPath;
}

export function readFileIn(dir: string, path: string): string {
  return readFileSync(join(dir, path), 'utf8');
}

/**
 * Lists everything under `dir` in sorted order: each file as "PATH MODE" followed by its content,
 * and each symlink as "PATH -> TARGET".
 */
export function dumpTree(dir: string, subdir = ''): string {
  const entries: string[] = [];
  for (const name of readdirSync(join(dir, subdir)).sort()) {
    const path = join(subdir, name);
    const fullPath = join(dir, path);
    const stats = lstatSync(fullPath);
    if (stats.isSymbolicLink()) entries.push(`== /${path} -> ${readlinkSync(fullPath)}\n`);
    else if (stats.isDirectory()) entries.push(dumpTree(dir, path));
    else {
      entries.push(
        `== /${path} ${(stats.mode & 0o7777).toString(8)}\n${readFileSync(fullPath, 'utf8')}`,
      );
    }
  }
  return entries.join('');
}
