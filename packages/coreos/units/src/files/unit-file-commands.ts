// Lists and modifies the unit files under a root directory, as systemctl(1) does.
import { lstatSync, readdirSync, rmSync } from 'node:fs';
import { disableUnit, enableUnit, linkDir, findLinksTo, makeLink } from './enable.js';
import type { LinkScope, LinkChange } from './enable.js';
import { findUnitFiles, loadUnit, readConfigText, searchPath } from './load.js';
import { pathExists, readLinkTarget, resolveInRoot } from './root-paths.js';
import { UnitError } from './unit-file.js';
import type { Unit } from './unit-file.js';
import { checkUnitName, isUnitName } from './unit-name.js';

type UnitFileState =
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

/** The unit file commands of systemctl(1). All methods reject with UnitError on failure. */
export interface UnitFiles {
  enable(unit: string, scope: LinkScope): Promise<readonly LinkChange[]>;
  disable(unit: string, scope: LinkScope): Promise<readonly LinkChange[]>;
  mask(unit: string, scope: LinkScope): Promise<readonly LinkChange[]>;
  unmask(unit: string, scope: LinkScope): Promise<readonly LinkChange[]>;
  /** Lists all installed unit files, sorted by name. */
  list(): Promise<readonly { readonly name: string; readonly state: UnitFileState }[]>;
  /** Returns the state that `systemctl is-enabled` would print, or undefined if the unit has no file. */
  stateOf(unit: string): Promise<UnitFileState | undefined>;
  /**
   * Returns the contents of the unit's main file, followed by its drop-ins in the order in which
   * they apply. The list is empty if the unit has no file.
   */
  textsOf(unit: string): Promise<readonly { readonly path: string; readonly text: string }[]>;
}

const maskTarget = '/dev/null';

export function openUnitFiles(root: string): UnitFiles {
  const withNameCheck =
    <T>(operation: (unit: string, scope: LinkScope) => T) =>
    (unit: string, scope: LinkScope): Promise<T> =>
      new Promise((resolve) => {
        checkUnitName(unit);
        resolve(operation(unit, scope));
      });
  return {
    enable: withNameCheck((unit, scope) => enable(root, unit, scope)),
    disable: withNameCheck((unit, scope) => {
      requireFile(root, unit);
      return disableUnit(root, unit, scope).map((link) => ({ link }));
    }),
    mask: withNameCheck((unit, scope) => mask(root, unit, scope)),
    unmask: withNameCheck((unit, scope) => unmask(root, unit, scope)),
    stateOf: (unit) => withNameCheck(() => readFileState(root, unit))(unit, { runtime: false }),
    textsOf: (unit) => withNameCheck(() => readUnitTexts(root, unit))(unit, { runtime: false }),
    list: () =>
      Promise.resolve(
        installedUnits(root).map((name) => ({ name, state: readFileState(root, name) ?? 'bad' })),
      ),
  };
}

function enable(root: string, unit: string, scope: LinkScope): readonly LinkChange[] {
  requireFile(root, unit);
  const result = enableUnit(root, unit, scope);
  if (result.kind === 'enabled') return result.made;
  throw new UnitError(
    'E_UNIT_FILE',
    `Unit file ${findUnitFiles(root, unit)[0] ?? unit} is masked.`,
  );
}

function requireFile(root: string, unit: string): void {
  if (findUnitFiles(root, unit).length > 0) return;
  throw new UnitError('E_UNIT_FILE', `Unit file ${unit} does not exist.`);
}

function mask(root: string, unit: string, scope: LinkScope): readonly LinkChange[] {
  const link = `${linkDir(scope)}/${unit}`;
  const hostPath = resolveInRoot(root, link, { followLast: false });
  if (pathExists(hostPath) && readLinkTarget(hostPath) !== maskTarget) {
    throw new UnitError('E_UNIT_FILE', `File ${link} already exists.`);
  }
  return makeLink(root, link, maskTarget) ? [{ link, target: maskTarget }] : [];
}

function unmask(root: string, unit: string, scope: LinkScope): readonly LinkChange[] {
  const link = `${linkDir(scope)}/${unit}`;
  const hostPath = resolveInRoot(root, link, { followLast: false });
  if (readLinkTarget(hostPath) !== maskTarget) return [];
  rmSync(hostPath);
  return [{ link }];
}

/**
 * Returns the state that `systemctl is-enabled` would print, or undefined if the unit has no file.
 * (systemctl(1))
 */
function readFileState(root: string, unit: string): UnitFileState | undefined {
  const [path] = findUnitFiles(root, unit);
  if (path === undefined) return undefined;
  const isTransient = path.startsWith('/run/');
  if (readLinkTarget(resolveInRoot(root, path, { followLast: false })) === maskTarget) {
    return isTransient ? 'masked-runtime' : 'masked';
  }
  for (const runtime of [false, true]) {
    const directLink = `${linkDir({ runtime })}/${unit}`;
    const links = findLinksTo(root, unit, { runtime });
    if (links.some((link) => link !== directLink)) return runtime ? 'enabled-runtime' : 'enabled';
    if (links.length > 0) return runtime ? 'linked-runtime' : 'linked';
  }
  return readStateWithoutLinks(root, unit);
}

function readStateWithoutLinks(root: string, name: string): UnitFileState {
  let unit: Unit;
  try {
    const loaded = loadUnit(root, name);
    if (loaded.kind !== 'loaded') return loaded.kind === 'masked' ? 'masked' : 'bad';
    ({ unit } = loaded);
  } catch {
    return 'bad';
  }
  const hasInstallOption = (option: string): boolean => unit.names('Install', option).length > 0;
  if (['WantedBy', 'RequiredBy', 'Alias'].some(hasInstallOption)) return 'disabled';
  return hasInstallOption('Also') ? 'indirect' : 'static';
}

function readUnitTexts(
  root: string,
  unit: string,
): readonly { readonly path: string; readonly text: string }[] {
  return findUnitFiles(root, unit).map((path) => {
    const hostPath = resolveInRoot(root, path);
    return {
      path,
      text:
        pathExists(hostPath) && lstatSync(hostPath).isFile() ? readConfigText(hostPath, path) : '',
    };
  });
}

function installedUnits(root: string): readonly string[] {
  const names = new Set<string>();
  for (const path of searchPath) {
    const dir = resolveInRoot(root, path);
    if (!pathExists(dir) || !lstatSync(dir).isDirectory()) continue;
    for (const entry of readdirSync(dir, { withFileTypes: true })) {
      if (!entry.isDirectory() && isUnitName(entry.name)) names.add(entry.name);
    }
  }
  return [...names].sort();
}
