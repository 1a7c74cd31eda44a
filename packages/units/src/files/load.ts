// Unit files below a root: search path, masks, templates, drop-ins. (systemd.unit(5))
import { lstatSync, mkdirSync, readdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { TextEncodingError, decodeText, errorMessage } from '@corral/kit';
import { readNodeFile } from './limited.js';
import { isFileName, isThere, linkAt, resolveBelow } from './rooted.js';
import { Unit, UnitError, parseUnitFile } from './unit-file.js';

export type LoadedUnit =
  /** `path` is where the main file was found, as seen from the root. */
  | { readonly kind: 'loaded'; readonly unit: Unit; readonly path: string }
  | { readonly kind: 'masked' }
  | { readonly kind: 'not-found' };

/** Of equal names the first folder wins. */
export const searchPath = [
  '/etc/systemd/system',
  '/run/systemd/system',
  '/run/fleet/units',
  '/usr/lib/systemd/system',
];

/** Throws UnitError for a file that cannot be read as a unit. */
export function loadUnit(root: string, name: string): LoadedUnit {
  try {
    return readUnit(root, name);
  } catch (cause) {
    if (cause instanceof UnitError) throw cause;
    // A folder, a circle of links, a file without the right to read it.
    const message = `${name} cannot be read: ${errorMessage(cause)}`;
    throw new UnitError('E_UNIT_FILE', message, { cause });
  }
}

function readUnit(root: string, name: string): LoadedUnit {
  const [found, ...others] = filesOfUnit(root, name);
  if (found === undefined) return { kind: 'not-found' };
  if (isMask(resolveBelow(root, found, { followLast: false }))) return { kind: 'masked' };
  const place = resolveBelow(root, found);
  if (!isThere(place)) return { kind: 'not-found' };
  const text = readText(place, found);
  if (text === '') return { kind: 'masked' };
  const ignored: string[] = [];
  const onIgnored = (warning: string): void => void ignored.push(warning);
  const assignments = parseUnitFile(text, found, onIgnored);
  for (const dropIn of others) {
    const file = readText(resolveBelow(root, dropIn), dropIn);
    for (const one of parseUnitFile(file, dropIn, onIgnored)) assignments.push(one);
  }
  return { kind: 'loaded', unit: new Unit(name, assignments, ignored), path: found };
}

/** Where the main file of a unit lies, and its drop-ins in the order in which they count. */
export function filesOfUnit(root: string, name: string): readonly string[] {
  if (!isFileName(name)) return [];
  const template = templateOf(name);
  const found = find(root, name) ?? (template === undefined ? undefined : find(root, template));
  if (found === undefined) return [];
  return [found, ...dropIns(root, template === undefined ? [name] : [template, name])];
}

/** The name of the unit to which a link of Alias= leads; any other name is its own. */
export function realName(root: string, name: string): string {
  if (!isFileName(name)) return name;
  const found = find(root, name);
  const link =
    found === undefined ? undefined : linkAt(resolveBelow(root, found, { followLast: false }));
  const real = basename(link ?? name);
  const isAlias = real !== name && extname(real) === extname(name) && !real.includes('@.');
  return isAlias && find(root, real) !== undefined ? real : name;
}

/** The text of a unit file or an environment file, whatever editor saved it. `path` is what an error names. */
export function readText(place: string, path: string): string {
  try {
    return decodeText(readNodeFile(place, path));
  } catch (cause) {
    if (!(cause instanceof TextEncodingError)) throw cause;
    throw new UnitError('E_UNIT_FILE', `${path}: ${cause.message}`, { cause });
  }
}

/** True when a drop-in of this name exists for the unit. */
export function hasDropIn(root: string, name: string, dropIn: string): boolean {
  return searchPath.some((path) => isThere(resolveBelow(root, `${path}/${name}.d/${dropIn}`)));
}

/** The names in `NAME.wants` or `NAME.requires`, over all folders, sorted. */
export function linkedUnits(root: string, name: string, kind: 'wants' | 'requires'): string[] {
  const found = new Set<string>();
  for (const path of searchPath) {
    for (const file of filesOf(resolveBelow(root, `${path}/${name}.${kind}`))) found.add(file);
  }
  return [...found].sort();
}

/** `a@.service` for `a@1.service`; undefined for what is no instance. */
function templateOf(name: string): string | undefined {
  const match = /^([^@]+@)(.+)(\.[a-z]+)$/.exec(name);
  return match === null ? undefined : `${match[1] ?? ''}${match[3] ?? ''}`;
}

function find(root: string, name: string): string | undefined {
  return searchPath
    .map((folder) => `${folder}/${name}`)
    .find((path) => isThere(resolveBelow(root, path, { followLast: false })));
}

/** Drop-ins by file name; the higher folder wins, and the instance over its template. */
function dropIns(root: string, names: readonly string[]): readonly string[] {
  const byName = new Map<string, string>();
  for (const name of names) {
    for (const path of [...searchPath].reverse()) {
      const folder = `${path}/${name}.d`;
      for (const file of filesOf(resolveBelow(root, folder))) {
        if (file.endsWith('.conf')) byName.set(file, join(folder, file));
      }
    }
  }
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
}

function filesOf(folder: string): readonly string[] {
  return isThere(folder) && lstatSync(folder).isDirectory() ? readdirSync(folder) : [];
}

function isMask(path: string): boolean {
  return lstatSync(path).isSymbolicLink() && readlinkSync(path) === '/dev/null';
}

/** Writes a unit file below a root; for the units that a node ships. */
export function writeUnit(root: string, name: string, text: string): void {
  const path = resolveBelow(root, `/usr/lib/systemd/system/${name}`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
