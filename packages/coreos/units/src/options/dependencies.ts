// Reads a unit's dependencies on other units, such as ordering, requirements and conflicts.
// (systemd.unit(5))
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import type { Unit } from '../files/unit-file.js';
import { isUnitName } from '../files/unit-name.js';

const dependencyOptions = [
  'After',
  'Before',
  'Requires',
  'Requisite',
  'BindsTo',
  'PartOf',
  'Wants',
  'Conflicts',
  'OnFailure',
  'OnSuccess',
  'PropagatesReloadTo',
  'ReloadPropagatedFrom',
  'PropagatesStopTo',
  'StopPropagatedFrom',
] as const;
export type DependencyOption = (typeof dependencyOptions)[number];
export type UnitDependencies = Readonly<Record<DependencyOption, readonly string[]>>;

/** Old spellings that systemd still accepts. */
const legacyNames: Readonly<Partial<Record<string, DependencyOption>>> = {
  BindTo: 'BindsTo',
  PropagateReloadTo: 'PropagatesReloadTo',
  PropagateReloadFrom: 'ReloadPropagatedFrom',
  RequiresOverridable: 'Requires',
  RequisiteOverridable: 'Requisite',
};

export const noDependencies = Object.fromEntries(
  dependencyOptions.map((option) => [option, []]),
) as unknown as {
  readonly [Name in DependencyOption]: readonly never[];
};

/** As in systemd, entries that are not valid unit names are ignored. */
export function readDependencies(
  unit: Unit,
  specifiers: Omit<SpecifierValues, 'unit'>,
): UnitDependencies {
  const dependencies: Record<DependencyOption, readonly string[]> = { ...noDependencies };
  for (const option of dependencyOptions) {
    const aliases = Object.keys(legacyNames).filter((name) => legacyNames[name] === option);
    const names = [option, ...aliases].flatMap((name) => unit.names('Unit', name));
    dependencies[option] = names
      .map((name) => tryExpand(name, { ...specifiers, unit: unit.name }))
      .filter(isUnitName);
  }
  return dependencies;
}

export function isDependencyOption(option: string): boolean {
  return (dependencyOptions as readonly string[]).includes(option) || option in legacyNames;
}

/** Expands the specifiers in `name`. Returns an empty string if one is unknown. */
function tryExpand(name: string, values: SpecifierValues): string {
  try {
    return expandSpecifiers(name, values, values.unit);
  } catch {
    return '';
  }
}
