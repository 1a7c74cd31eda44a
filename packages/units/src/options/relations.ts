// Reads a unit's dependencies on other units, such as ordering, requirements and conflicts.
// (systemd.unit(5))
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import type { Unit } from '../files/unit-file.js';
import { isUnitName } from '../files/unit-name.js';

const relationOptions = [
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
export type Relation = (typeof relationOptions)[number];
export type Relations = Readonly<Record<Relation, readonly string[]>>;

/** Old spellings that systemd still accepts. */
const legacyNames: Readonly<Partial<Record<string, Relation>>> = {
  BindTo: 'BindsTo',
  PropagateReloadTo: 'PropagatesReloadTo',
  PropagateReloadFrom: 'ReloadPropagatedFrom',
  RequiresOverridable: 'Requires',
  RequisiteOverridable: 'Requisite',
};

export const noRelations = Object.fromEntries(
  relationOptions.map((option) => [option, []]),
) as unknown as {
  readonly [Name in Relation]: readonly never[];
};

/** Reads a unit's dependency options. As in systemd, entries that are not valid unit names are ignored. */
export function readRelations(unit: Unit, specifiers: Omit<SpecifierValues, 'unit'>): Relations {
  const relations: Record<Relation, readonly string[]> = { ...noRelations };
  for (const option of relationOptions) {
    const aliases = Object.keys(legacyNames).filter((name) => legacyNames[name] === option);
    const names = [option, ...aliases].flatMap((name) => unit.names('Unit', name));
    relations[option] = names
      .map((name) => tryExpand(name, { ...specifiers, unit: unit.name }))
      .filter(isUnitName);
  }
  return relations;
}

export function isRelation(option: string): boolean {
  return (relationOptions as readonly string[]).includes(option) || option in legacyNames;
}

/** Expands the specifiers in `name`. Returns an empty string if one is unknown. */
function tryExpand(name: string, values: SpecifierValues): string {
  try {
    return expandSpecifiers(name, values, values.unit);
  } catch {
    return '';
  }
}
