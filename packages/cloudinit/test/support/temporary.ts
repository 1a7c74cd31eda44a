// Test helpers for temporary directories and their files.
import {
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
export function temporaryFolder(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), 'corral-cloudinit-'));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

/** Writes a file under `dir`, creating its parent directories, and returns its full path. */
export function put(folder: string, path: string, text: string | Buffer): string {
  const place = join(folder, path);
  mkdirSync(dirname(place), { recursive: true });
  writeFileSync(place, text);
  return place;
}

export function textOf(folder: string, path: string): string {
  return readFileSync(join(folder, path), 'utf8');
}

/**
 * Lists everything under `dir` in sorted order: each file as "PATH MODE" followed by its content,
 * and each symlink as "PATH -> TARGET".
 */
export function treeText(folder: string, below = ''): string {
  const out: string[] = [];
  for (const name of readdirSync(join(folder, below)).sort()) {
    const path = join(below, name);
    const place = join(folder, path);
    const found = lstatSync(place);
    if (found.isSymbolicLink()) out.push(`== /${path} -> ${readlinkSync(place)}\n`);
    else if (found.isDirectory()) out.push(treeText(folder, path));
    else {
      out.push(`== /${path} ${(found.mode & 0o7777).toString(8)}\n${readFileSync(place, 'utf8')}`);
    }
  }
  return out.join('');
}
