// Implements `systemctl enable` and `disable`, which create and remove the links that [Install]
// specifies. (systemctl(1), systemd.unit(5))
import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { loadUnit } from './load.js';
import { isFileName, pathExists, readLinkTarget, resolveInRoot } from './root-paths.js';
import { expandSpecifiers } from './specifiers.js';
import type { Unit } from './unit-file.js';

/** Selects where links go: under /run if `runtime` is set, otherwise under /etc. */
export type LinkScope = { readonly runtime: boolean };

/** A link to `target` that was created. If `target` is absent, the link was removed. */
export type LinkChange = { readonly link: string; readonly target?: string };

type EnableResult =
  | {
      readonly kind: 'enabled';
      /** The paths of all links that [Install] specifies. */
      readonly links: readonly string[];
      /** The links that were created, excluding those that already existed. */
      readonly made: readonly LinkChange[];
    }
  | { readonly kind: 'skipped'; readonly reason: string };

/**
 * Creates the links for WantedBy=, RequiredBy= and Alias= under /etc, or under /run with `runtime`,
 * and enables the units in Also=. Replaces existing links, as --force does. Throws UnitError if the
 * file is not a valid unit file.
 */
export function enableUnit(
  root: string,
  name: string,
  scope: LinkScope,
  seen: ReadonlySet<string> = new Set(),
): EnableResult {
  const loaded = loadUnit(root, name);
  if (loaded.kind === 'masked') return { kind: 'skipped', reason: `${name} is masked` };
  if (loaded.kind === 'not-found') return { kind: 'skipped', reason: `unit ${name} not found` };
  const { unit, path: source } = loaded;
  const dir = linkDir(scope);
  const wantedLinks: string[] = [];
  const installNames = (key: string): readonly string[] =>
    unit
      .names('Install', key)
      .map((text) => expandName(text, name))
      .filter(isFileName);
  const instance = nameToEnable(unit);
  if (instance !== undefined) {
    wantedLinks.push(
      ...installNames('WantedBy').map((target) => `${dir}/${target}.wants/${instance}`),
    );
    wantedLinks.push(
      ...installNames('RequiredBy').map((target) => `${dir}/${target}.requires/${instance}`),
    );
  }
  for (const alias of installNames('Alias'))
    if (alias !== name) wantedLinks.push(`${dir}/${alias}`);
  const createdLinks = wantedLinks
    .filter((link) => makeLink(root, link, source))
    .map((link): LinkChange => ({ link, target: source }));
  const links = [...wantedLinks];
  const visited = new Set([...seen, name]);
  for (const alsoUnit of installNames('Also')) {
    if (visited.has(alsoUnit)) continue;
    const result = enableUnit(root, alsoUnit, scope, visited);
    if (result.kind === 'skipped') continue;
    links.push(...result.links);
    createdLinks.push(...result.made);
  }
  return { kind: 'enabled', links, made: createdLinks };
}

/**
 * Returns the name to use in .wants and .requires links. A template cannot be started, so this
 * returns the instance named by its DefaultInstance=, or undefined if that is not set.
 */
function nameToEnable(unit: Unit): string | undefined {
  if (!unit.name.includes('@.')) return unit.name;
  const instance = unit.get('Install', 'DefaultInstance');
  return instance === undefined ? undefined : unit.name.replace('@.', `@${instance}.`);
}

/** Expands specifiers such as %i. A name with an unknown specifier is returned unchanged. */
function expandName(text: string, unit: string): string {
  try {
    const placeholders = { hostname: '%H', machineId: '%m', bootId: '%b' };
    return expandSpecifiers(text, { ...placeholders, unit }, unit);
  } catch {
    return text;
  }
}

/** Creates or replaces a symbolic link under `root`. Returns false if it already points to `target`. */
export function makeLink(root: string, link: string, target: string): boolean {
  const hostPath = resolveInRoot(root, link, { followLast: false });
  if (readLinkTarget(hostPath) === target) return false;
  mkdirSync(dirname(hostPath), { recursive: true });
  rmSync(hostPath, { force: true });
  symlinkSync(target, hostPath);
  return true;
}

/**
 * Removes all links to the unit, regardless of who created them, and returns their paths. A link
 * that masks the unit is kept.
 */
export function disableUnit(root: string, name: string, scope: LinkScope): readonly string[] {
  const links = findLinksTo(root, name, scope);
  for (const link of links) rmSync(resolveInRoot(root, link, { followLast: false }));
  return links;
}

/** Returns the sorted paths of the links to the unit. A link that masks the unit is not included. */
export function findLinksTo(root: string, name: string, scope: LinkScope): readonly string[] {
  const dir = linkDir(scope);
  const hostPath = resolveInRoot(root, dir);
  if (!pathExists(hostPath)) return [];
  const links = readdirSync(hostPath, { withFileTypes: true, recursive: true }).flatMap((entry) => {
    const path = join(entry.parentPath, entry.name);
    const target = readLinkTarget(path);
    if (target === undefined || target === '/dev/null') return [];
    if (entry.name !== name && basename(target) !== name) return [];
    return [join(dir, path.slice(hostPath.length))];
  });
  return links.sort();
}

export function linkDir({ runtime }: LinkScope): string {
  return `${runtime ? '/run' : '/etc'}/systemd/system`;
}
