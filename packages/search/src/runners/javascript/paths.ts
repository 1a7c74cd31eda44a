// Paths as ids and reports show them. Runners report real paths, while the user's directory may be behind a link.
import { realpathSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';

export function relativePath(file: string, cwd: string): string {
  return relative(real(cwd), real(resolve(cwd, file)));
}

/** Relative if below the directory. */
export function shownPath(file: string, cwd: string): string {
  const path = relativePath(file, cwd);
  return path.startsWith('../') ? resolve(cwd, file) : path;
}

/** The directory, and those above it. */
export function upwardsFrom(directory: string): readonly string[] {
  const parent = dirname(directory);
  return parent === directory ? [directory] : [directory, ...upwardsFrom(parent)];
}

function real(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}
