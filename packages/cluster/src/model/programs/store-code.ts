// Identifies the installed code of Corral's etcd, and checks that it matches the sources. In a
// working tree, the build may be older than the last edit.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import type { Installation } from './installation.js';

const store = builtinPrograms[0];

/**
 * Returns a hash of the installed code, as 12 hex digits. Returns undefined if Corral's etcd is not
 * installed, or if a build is in progress.
 */
export function codeOfStore(installation: Installation): string | undefined {
  const hash = createHash('sha256');
  try {
    const files = filesOf(installation);
    if (files.length === 0) return undefined;
    for (const file of files) hash.update(readFileSync(file));
  } catch {
    return undefined;
  }
  return hash.digest('hex').slice(0, 12);
}

/** Returns the working tree that contains the installation, or undefined if there are no sources. */
export function treeOf({ folder }: Installation): string | undefined {
  const main = join(sourceOf(store.package), `${store.main}.ts`);
  return folder !== undefined && existsSync(join(folder, main)) ? folder : undefined;
}

/**
 * Returns a source file of Corral's etcd that has changed since the last build, relative to the
 * working tree. Returns undefined if there is none.
 */
export function sourceSinceBuild(installation: Installation): string | undefined {
  const folder = treeOf(installation);
  if (folder === undefined) return undefined;
  const built = filesOf(installation);
  const isOfPackage = (file: string, name: string): boolean =>
    file.startsWith(join(folder, 'packages', name, 'dist'));
  for (const name of packagesOfStore(folder)) {
    const made = built.find((file) => isOfPackage(file, name)) ?? built[0];
    const since = made === undefined ? 0 : statSync(made).mtimeMs;
    const sources = join(folder, sourceOf(name));
    const changed = readdirSync(sources, { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.tsx?$/.test(file))
      .map((file) => join(sources, file))
      .find((file) => statSync(file).mtimeMs > since);
    if (changed !== undefined) return relative(folder, changed);
  }
  return undefined;
}

/**
 * Lists the files that change whenever the code does: the bundle in the npm package, or else the
 * .tsbuildinfo files of the store's packages.
 */
function filesOf({ folder, programs }: Installation): readonly string[] {
  const program = programs[store.name];
  if (program === undefined || folder === undefined) return [];
  if (program.endsWith('.mjs')) {
    const bundle = program.replace(/\.mjs$/, '/main.cjs');
    return [existsSync(bundle) ? bundle : program];
  }
  return packagesOfStore(folder)
    .map((name) => join(folder, 'packages', name, 'dist', '.tsbuildinfo'))
    .filter((file) => existsSync(file));
}

/** Returns the store's package and its transitive Corral dependencies. */
function packagesOfStore(folder: string): readonly string[] {
  const found = new Set<string>([store.package]);
  for (const name of found) {
    const manifest = readFileSync(join(folder, 'packages', name, 'package.json'), 'utf8');
    const { dependencies = {} } = JSON.parse(manifest) as {
      readonly dependencies?: Readonly<Record<string, string>>;
    };
    for (const other of Object.keys(dependencies)) {
      if (other.startsWith('@corral/')) found.add(other.slice('@corral/'.length));
    }
  }
  return [...found];
}

function sourceOf(name: string): string {
  return join('packages', name, 'src');
}
