// What `systemctl enable` and `disable` do: the links that [Install] asks for, made and removed.
// (systemctl(1), systemd.unit(5))
import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { loadUnit } from './load.js';
import { isFileName, isThere, linkAt, resolveBelow } from './rooted.js';
import { expandSpecifiers } from './specifiers.js';
import type { Unit } from './unit-file.js';

/** Below /run, or below /etc. */
export type Lasting = { readonly runtime: boolean };

/** A link that was made, or removed where it has no target. */
export type LinkChange = { readonly link: string; readonly target?: string };

export type EnableResult =
  | {
      readonly kind: 'enabled';
      /** The paths of all links that [Install] asks for. */
      readonly links: readonly string[];
      /** Without those that were there. */
      readonly made: readonly LinkChange[];
    }
  | { readonly kind: 'skipped'; readonly reason: string };

/**
 * Makes the links of WantedBy=, RequiredBy= and Alias=, below /etc or, with `runtime`, /run; Also=
 * is enabled with it. Links that are there are replaced, as with --force. Throws UnitError for a
 * file that is no unit file.
 */
export function enableUnit(
  root: string,
  name: string,
  lasting: Lasting,
  seen: ReadonlySet<string> = new Set(),
): EnableResult {
  const loaded = loadUnit(root, name);
  if (loaded.kind === 'masked') return { kind: 'skipped', reason: `${name} is masked` };
  if (loaded.kind === 'not-found') return { kind: 'skipped', reason: `unit ${name} not found` };
  const { unit, path: source } = loaded;
  const folder = linkFolder(lasting);
  const wanted: string[] = [];
  const named = (key: string): readonly string[] =>
    unit
      .names('Install', key)
      .map((text) => expandName(text, name))
      .filter(isFileName);
  const instance = instanceOf(unit);
  if (instance !== undefined) {
    wanted.push(...named('WantedBy').map((target) => `${folder}/${target}.wants/${instance}`));
    wanted.push(...named('RequiredBy').map((target) => `${folder}/${target}.requires/${instance}`));
  }
  for (const alias of named('Alias')) if (alias !== name) wanted.push(`${folder}/${alias}`);
  const made = wanted
    .filter((link) => makeLink(root, link, source))
    .map((link): LinkChange => ({ link, target: source }));
  const links = [...wanted];
  const known = new Set([...seen, name]);
  for (const other of named('Also')) {
    if (known.has(other)) continue;
    const result = enableUnit(root, other, lasting, known);
    if (result.kind === 'skipped') continue;
    links.push(...result.links);
    made.push(...result.made);
  }
  return { kind: 'enabled', links, made };
}

/** A template is started by nobody; the unit with its DefaultInstance= may be. */
function instanceOf(unit: Unit): string | undefined {
  if (!unit.name.includes('@.')) return unit.name;
  const instance = unit.get('Install', 'DefaultInstance');
  return instance === undefined ? undefined : unit.name.replace('@.', `@${instance}.`);
}

/** %i and its like; a name with others than these stays as it is. */
function expandName(text: string, unit: string): string {
  try {
    const nowhere = { hostname: '%H', machineId: '%m', bootId: '%b' };
    return expandSpecifiers(text, { ...nowhere, unit }, unit);
  } catch {
    return text;
  }
}

/** False where it is there already. */
export function makeLink(root: string, link: string, target: string): boolean {
  const place = resolveBelow(root, link, { followLast: false });
  if (linkAt(place) === target) return false;
  mkdirSync(dirname(place), { recursive: true });
  rmSync(place, { force: true });
  symlinkSync(target, place);
  return true;
}

/** Removes all links to the unit, whoever made them, but for a mask; gives their paths. */
export function disableUnit(root: string, name: string, lasting: Lasting): readonly string[] {
  const links = linksTo(root, name, lasting);
  for (const link of links) rmSync(resolveBelow(root, link, { followLast: false }));
  return links;
}

/** The links to the unit, but for a mask, sorted. */
export function linksTo(root: string, name: string, lasting: Lasting): readonly string[] {
  const folder = linkFolder(lasting);
  const place = resolveBelow(root, folder);
  if (!isThere(place)) return [];
  const links = readdirSync(place, { withFileTypes: true, recursive: true }).flatMap((entry) => {
    const path = join(entry.parentPath, entry.name);
    const target = linkAt(path);
    if (target === undefined || target === '/dev/null') return [];
    if (entry.name !== name && basename(target) !== name) return [];
    return [join(folder, path.slice(place.length))];
  });
  return links.sort();
}

export function linkFolder({ runtime }: Lasting): string {
  return `${runtime ? '/run' : '/etc'}/systemd/system`;
}
