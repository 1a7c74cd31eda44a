// Writes the file for `go test -overlay`, which replaces source files without changing them on disk.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readProjectFile } from '../files.js';

/**
 * Maps the path of a source file to the path of the file that Go reads instead. An empty replacement path makes
 * Go treat the source file as deleted.
 */
type Overlay = Readonly<Record<string, string>>;

/**
 * A function that rewrites source files, and returns the new content of each by its path. `readSource` returns
 * an empty string for a file that the user's overlay has deleted.
 */
type Rewrite = (readSource: (path: string) => string) => ReadonlyMap<string, string>;

/** Reads the file of an `-overlay` flag. Its paths are relative to `cwd`, the directory in which Go runs. */
export function readOverlay(file: string, cwd: string): Overlay {
  const text = readProjectFile(resolve(cwd, file)).toString();
  const overlay = JSON.parse(text) as Readonly<Record<string, Overlay | undefined>>;
  // Go ignores the case of JSON field names.
  const [, files] = Object.entries(overlay).find(([name]) => /^replace$/i.test(name)) ?? [];
  return Object.fromEntries(
    Object.entries(files ?? {}).map(([from, to]) => [resolve(cwd, from), to && resolve(cwd, to)]),
  );
}

/** Writes an overlay that extends the user's, and returns the path for the `-overlay` flag. */
export function writeOverlay(rewrite: Rewrite, userOverlay: Overlay, scratch: string): string {
  const dir = mkdtempSync(join(scratch, 'overlay-'));
  const overlay = { ...userOverlay };
  const files = rewrite((path) =>
    userOverlay[path] === '' ? '' : readProjectFile(userOverlay[path] ?? path).toString(),
  );
  for (const [i, [path, source]] of [...files].entries()) {
    overlay[path] = join(dir, `${i}.go`);
    writeFileSync(overlay[path], source);
  }
  const file = join(dir, 'overlay.json');
  writeFileSync(file, JSON.stringify({ Replace: overlay }));
  return file;
}
