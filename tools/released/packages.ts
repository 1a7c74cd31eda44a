// Finds the packages of a checkout under every name by which a user's program can import them.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { findPackages } from '@corral/kit/internal';

type Manifest = {
  readonly name: string;
  readonly exports?: Readonly<Record<string, string | { readonly '@corral/source'?: string }>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
};
type InstalledPackage = {
  /** Differs from `manifest.name` if it is the released name of a renamed package. */
  readonly importName: string;
  readonly dir: string;
  readonly manifest: Manifest;
};

/**
 * Resolves the workspace packages, and the aliases in the root manifest, through node_modules as
 * Node does. A name that is not installed is omitted.
 */
export function listInstalledPackages(root: string): readonly InstalledPackage[] {
  const names = [...findPackages(root).values()].map((dir) => readManifest(join(root, dir)).name);
  const aliases = Object.keys(readManifest(root).devDependencies ?? {}).filter((name) =>
    name.startsWith('@corral/'),
  );
  return [...names, ...aliases].flatMap((importName) => {
    const link = join(root, 'node_modules', importName);
    if (!existsSync(link)) return [];
    return [{ importName, dir: realpathSync(link), manifest: readManifest(link) }];
  });
}

/** Maps the released name of each renamed package to its current name. */
export function listRenamedPackages(root: string): ReadonlyMap<string, string> {
  return new Map(
    listInstalledPackages(root)
      .filter(({ importName, manifest }) => importName !== manifest.name)
      .map(({ importName, manifest }) => [importName, manifest.name]),
  );
}

/** Translates an entry point such as "@corral/store/bytes" to "@corral/v2-store/bytes". */
export function toCurrentEntry(entry: string, renamed: ReadonlyMap<string, string>): string {
  return entry.replace(/^@corral\/[^/]+/, (name) => renamed.get(name) ?? name);
}

function readManifest(dir: string): Manifest {
  return JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8')) as Manifest;
}
