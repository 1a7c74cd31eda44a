// Which code of the store is installed here, and whether that is the code of the sources beside it: in a working tree
// a build may be older than a change.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { builtinPrograms } from '@corral/kit';
import type { Installation } from './installation.js';

const store = builtinPrograms[0];

/** 12 hex digits, the same for the same code; undefined where no store is installed, or a build is under way. */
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

/** The working tree that an installation lies in; undefined where there are no sources. */
export function treeOf({ folder }: Installation): string | undefined {
  const main = join(sourceOf(store.package), `${store.main}.ts`);
  return folder !== undefined && existsSync(join(folder, main)) ? folder : undefined;
}

/** A source that has changed since the store was built from it, below the working tree; undefined where none has. */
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

/** The files that change with its code: the bundle of the package, or the compiler's notes on all that it is made of. */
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

/** The store's own, and all that it depends on. */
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
