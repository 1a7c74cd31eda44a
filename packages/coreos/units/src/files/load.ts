// Loads unit files from a root directory, handling the search path, masks, templates and drop-ins.
// (systemd.unit(5))
import { lstatSync, mkdirSync, readdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { TextEncodingError, decodeText, errorMessage, isOutOfDescriptors } from '@corral/kit';
import { readFileWithLimit } from './size-limit.js';
import { isFileName, pathExists, readLinkTarget, resolveInRoot } from './root-paths.js';
import { Unit, UnitError, parseUnitFile } from './unit-file.js';

type LoadedUnit =
  /** `path` is the location of the main file, as seen from inside the root. */
  | { readonly kind: 'loaded'; readonly unit: Unit; readonly path: string }
  | { readonly kind: 'masked' }
  | { readonly kind: 'not-found' };

/** The directories that are searched for unit files, in order of precedence. */
export const searchPath = [
  '/etc/systemd/system',
  '/run/systemd/system',
  '/run/fleet/units',
  '/usr/lib/systemd/system',
];

/**
 * Loads a unit together with its drop-ins. Throws UnitError if a file is unreadable or invalid, and the system's error
 * if no file descriptor is free.
 */
export function loadUnit(root: string, name: string): LoadedUnit {
  try {
    return readUnit(root, name);
  } catch (cause) {
    if (cause instanceof UnitError || isOutOfDescriptors(cause)) throw cause;
    // For example, the path is a directory, a symlink loop or a file without read permission.
    const message = `${name} cannot be read: ${errorMessage(cause)}`;
    throw new UnitError('E_UNIT_FILE', message, { cause });
  }
}

function readUnit(root: string, name: string): LoadedUnit {
  const [mainPath, ...dropInPaths] = findUnitFiles(root, name);
  if (mainPath === undefined) return { kind: 'not-found' };
  if (isMask(resolveInRoot(root, mainPath, { followLast: false }))) return { kind: 'masked' };
  const hostPath = resolveInRoot(root, mainPath);
  if (!pathExists(hostPath)) return { kind: 'not-found' };
  const text = readConfigText(hostPath, mainPath);
  if (text === '') return { kind: 'masked' };
  const ignored: string[] = [];
  const onIgnored = (warning: string): void => void ignored.push(warning);
  const assignments = parseUnitFile(text, mainPath, onIgnored);
  for (const dropIn of dropInPaths) {
    const dropInText = readConfigText(resolveInRoot(root, dropIn), dropIn);
    for (const assignment of parseUnitFile(dropInText, dropIn, onIgnored))
      assignments.push(assignment);
  }
  return { kind: 'loaded', unit: new Unit(name, assignments, ignored), path: mainPath };
}

/** Returns the path of the unit's main file, followed by its drop-ins in the order in which they apply. */
export function findUnitFiles(root: string, name: string): readonly string[] {
  if (!isFileName(name)) return [];
  const template = templateName(name);
  const mainPath =
    findInSearchPath(root, name) ??
    (template === undefined ? undefined : findInSearchPath(root, template));
  if (mainPath === undefined) return [];
  return [mainPath, ...findDropIns(root, template === undefined ? [name] : [template, name])];
}

/** Returns the name of the unit that an Alias= link points to. Any other name is returned unchanged. */
export function resolveAlias(root: string, name: string): string {
  if (!isFileName(name)) return name;
  const mainPath = findInSearchPath(root, name);
  const link =
    mainPath === undefined
      ? undefined
      : readLinkTarget(resolveInRoot(root, mainPath, { followLast: false }));
  const targetName = basename(link ?? name);
  const isAlias =
    targetName !== name && extname(targetName) === extname(name) && !targetName.includes('@.');
  return isAlias && findInSearchPath(root, targetName) !== undefined ? targetName : name;
}

/** Reads a unit file or environment file, and detects its text encoding. `path` is the name to show in errors. */
export function readConfigText(hostPath: string, path: string): string {
  try {
    return decodeText(readFileWithLimit(hostPath, path));
  } catch (cause) {
    if (!(cause instanceof TextEncodingError)) throw cause;
    throw new UnitError('E_UNIT_FILE', `${path}: ${cause.message}`, { cause });
  }
}

export function hasDropIn(root: string, name: string, dropIn: string): boolean {
  return searchPath.some((path) => pathExists(resolveInRoot(root, `${path}/${name}.d/${dropIn}`)));
}

/** Returns the sorted names of the units linked in `NAME.wants` or `NAME.requires`, anywhere on the search path. */
export function listLinkedUnits(root: string, name: string, kind: 'wants' | 'requires'): string[] {
  const names = new Set<string>();
  for (const path of searchPath) {
    for (const file of listDir(resolveInRoot(root, `${path}/${name}.${kind}`))) names.add(file);
  }
  return [...names].sort();
}

/** Returns `a@.service` for `a@1.service`, or undefined if `name` is not an instance. */
function templateName(name: string): string | undefined {
  const match = /^([^@]+@)(.+)(\.[a-z]+)$/.exec(name);
  return match === null ? undefined : `${match[1] ?? ''}${match[3] ?? ''}`;
}

function findInSearchPath(root: string, name: string): string | undefined {
  return searchPath
    .map((dir) => `${dir}/${name}`)
    .find((path) => pathExists(resolveInRoot(root, path, { followLast: false })));
}

/**
 * Returns the drop-ins sorted by file name. For equal names, an earlier search path directory wins,
 * and an instance wins over its template.
 */
function findDropIns(root: string, names: readonly string[]): readonly string[] {
  const byName = new Map<string, string>();
  for (const name of names) {
    for (const path of [...searchPath].reverse()) {
      const dir = `${path}/${name}.d`;
      for (const file of listDir(resolveInRoot(root, dir))) {
        if (file.endsWith('.conf')) byName.set(file, join(dir, file));
      }
    }
  }
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
}

function listDir(dir: string): readonly string[] {
  return pathExists(dir) && lstatSync(dir).isDirectory() ? readdirSync(dir) : [];
}

function isMask(path: string): boolean {
  return lstatSync(path).isSymbolicLink() && readlinkSync(path) === '/dev/null';
}

/** Writes a unit file to /usr/lib/systemd/system under `root`, where the units that ship with a node live. */
export function writeVendorUnit(root: string, name: string, text: string): void {
  const path = resolveInRoot(root, `/usr/lib/systemd/system/${name}`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
