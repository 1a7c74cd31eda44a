// Lists and modifies the unit files under a root directory, as systemctl(1) does.
import { lstatSync, readdirSync, rmSync } from 'node:fs';
import { disableUnit, enableUnit, linkFolder, linksTo, makeLink } from './enable.js';
import type { Lasting, LinkChange } from './enable.js';
import { filesOfUnit, loadUnit, readText, searchPath } from './load.js';
import { isThere, linkAt, resolveBelow } from './rooted.js';
import { UnitError } from './unit-file.js';
import type { Unit } from './unit-file.js';
import { checkUnitName, isUnitName } from './unit-name.js';

export type UnitFileState =
  | 'enabled'
  | 'enabled-runtime'
  | 'linked'
  | 'linked-runtime'
  | 'masked'
  | 'masked-runtime'
  | 'static'
  | 'indirect'
  | 'disabled'
  | 'bad';

/** The unit file commands of systemctl(1). All methods throw UnitError. */
export interface UnitFiles {
  enable(unit: string, lasting: Lasting): Promise<readonly LinkChange[]>;
  disable(unit: string, lasting: Lasting): Promise<readonly LinkChange[]>;
  mask(unit: string, lasting: Lasting): Promise<readonly LinkChange[]>;
  unmask(unit: string, lasting: Lasting): Promise<readonly LinkChange[]>;
  /** Lists all installed unit files, sorted by name. */
  list(): Promise<readonly { readonly name: string; readonly state: UnitFileState }[]>;
  /** Returns undefined if the unit has no file. */
  stateOf(unit: string): Promise<UnitFileState | undefined>;
  /** Returns the main file, then the drop-ins in the order in which they apply. Empty if the unit has no file. */
  textsOf(unit: string): Promise<readonly { readonly path: string; readonly text: string }[]>;
}

const nowhere = '/dev/null';

export function filesBelow(root: string): UnitFiles {
  const checked =
    <T>(carryOut: (unit: string, lasting: Lasting) => T) =>
    (unit: string, lasting: Lasting): Promise<T> =>
      new Promise((resolve) => {
        checkUnitName(unit);
        resolve(carryOut(unit, lasting));
      });
  return {
    enable: checked((unit, lasting) => enable(root, unit, lasting)),
    disable: checked((unit, lasting) => {
      requireFile(root, unit);
      return disableUnit(root, unit, lasting).map((link) => ({ link }));
    }),
    mask: checked((unit, lasting) => mask(root, unit, lasting)),
    unmask: checked((unit, lasting) => unmask(root, unit, lasting)),
    stateOf: (unit) => checked(() => stateOf(root, unit))(unit, { runtime: false }),
    textsOf: (unit) => checked(() => textsOf(root, unit))(unit, { runtime: false }),
    list: () =>
      Promise.resolve(
        installedUnits(root).map((name) => ({ name, state: stateOf(root, name) ?? 'bad' })),
      ),
  };
}

function enable(root: string, unit: string, lasting: Lasting): readonly LinkChange[] {
  requireFile(root, unit);
  const result = enableUnit(root, unit, lasting);
  if (result.kind === 'enabled') return result.made;
  throw new UnitError('E_UNIT_FILE', `Unit file ${filesOfUnit(root, unit)[0] ?? unit} is masked.`);
}

function requireFile(root: string, unit: string): void {
  if (filesOfUnit(root, unit).length > 0) return;
  throw new UnitError('E_UNIT_FILE', `Unit file ${unit} does not exist.`);
}

function mask(root: string, unit: string, lasting: Lasting): readonly LinkChange[] {
  const link = `${linkFolder(lasting)}/${unit}`;
  const place = resolveBelow(root, link, { followLast: false });
  if (isThere(place) && linkAt(place) !== nowhere) {
    throw new UnitError('E_UNIT_FILE', `File ${link} already exists.`);
  }
  return makeLink(root, link, nowhere) ? [{ link, target: nowhere }] : [];
}

function unmask(root: string, unit: string, lasting: Lasting): readonly LinkChange[] {
  const link = `${linkFolder(lasting)}/${unit}`;
  const place = resolveBelow(root, link, { followLast: false });
  if (linkAt(place) !== nowhere) return [];
  rmSync(place);
  return [{ link }];
}

/** Implements `UnitFiles.stateOf`. (systemctl(1), is-enabled) */
function stateOf(root: string, unit: string): UnitFileState | undefined {
  const [path] = filesOfUnit(root, unit);
  if (path === undefined) return undefined;
  const isTransient = path.startsWith('/run/');
  if (linkAt(resolveBelow(root, path, { followLast: false })) === nowhere) {
    return isTransient ? 'masked-runtime' : 'masked';
  }
  for (const runtime of [false, true]) {
    const own = `${linkFolder({ runtime })}/${unit}`;
    const links = linksTo(root, unit, { runtime });
    if (links.some((link) => link !== own)) return runtime ? 'enabled-runtime' : 'enabled';
    if (links.length > 0) return runtime ? 'linked-runtime' : 'linked';
  }
  return uninstalled(root, unit);
}

function uninstalled(root: string, name: string): UnitFileState {
  let unit: Unit;
  try {
    const loaded = loadUnit(root, name);
    if (loaded.kind !== 'loaded') return loaded.kind === 'masked' ? 'masked' : 'bad';
    ({ unit } = loaded);
  } catch {
    return 'bad';
  }
  const asks = (option: string): boolean => unit.names('Install', option).length > 0;
  if (['WantedBy', 'RequiredBy', 'Alias'].some(asks)) return 'disabled';
  return asks('Also') ? 'indirect' : 'static';
}

function textsOf(
  root: string,
  unit: string,
): readonly { readonly path: string; readonly text: string }[] {
  return filesOfUnit(root, unit).map((path) => {
    const place = resolveBelow(root, path);
    return { path, text: isThere(place) && lstatSync(place).isFile() ? readText(place, path) : '' };
  });
}

function installedUnits(root: string): readonly string[] {
  const found = new Set<string>();
  for (const path of searchPath) {
    const folder = resolveBelow(root, path);
    if (!isThere(folder) || !lstatSync(folder).isDirectory()) continue;
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (!entry.isDirectory() && isUnitName(entry.name)) found.add(entry.name);
    }
  }
  return [...found].sort();
}
