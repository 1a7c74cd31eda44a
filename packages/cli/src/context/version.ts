// Reads Corral's version from package.json.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The root of the installed package. In a clone, this is `packages/cli`. */
export const packageFolder = folderOfPackage(import.meta.dirname);

/** Searches upward, because the bundle is at a different depth than this file. */
function folderOfPackage(folder: string): string {
  return existsSync(join(folder, 'package.json')) ? folder : folderOfPackage(dirname(folder));
}

export function version(): string {
  const path = join(packageFolder, 'package.json');
  return (JSON.parse(readFileSync(path, 'utf8')) as { readonly version: string }).version;
}
