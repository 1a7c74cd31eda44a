// Reads a unit's relations to other units, such as ordering, requirements and conflicts.
// (systemd.unit(5))
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import type { Unit } from '../files/unit-file.js';
import { isUnitName } from '../files/unit-name.js';

const options = [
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
export type Relation = (typeof options)[number];
export type Relations = Readonly<Record<Relation, readonly string[]>>;

/** Old spellings that systemd still accepts. */
const oldNames: Readonly<Partial<Record<string, Relation>>> = {
  BindTo: 'BindsTo',
  PropagateReloadTo: 'PropagatesReloadTo',
  PropagateReloadFrom: 'ReloadPropagatedFrom',
  RequiresOverridable: 'Requires',
  RequisiteOverridable: 'Requisite',
};

export const noRelations = Object.fromEntries(options.map((option) => [option, []])) as unknown as {
  readonly [Name in Relation]: readonly never[];
};

/** Like systemd, ignores entries that are not valid unit names. */
export function relationsOf(unit: Unit, specifiers: Omit<SpecifierValues, 'unit'>): Relations {
  const found: Record<Relation, readonly string[]> = { ...noRelations };
  for (const option of options) {
    const old = Object.keys(oldNames).filter((name) => oldNames[name] === option);
    const words = [option, ...old].flatMap((name) => unit.names('Unit', name));
    found[option] = words
      .map((word) => expand(word, { ...specifiers, unit: unit.name }))
      .filter(isUnitName);
  }
  return found;
}

export function isRelation(option: string): boolean {
  return (options as readonly string[]).includes(option) || option in oldNames;
}

/** Returns an empty string if a specifier is unknown. */
function expand(word: string, values: SpecifierValues): string {
  try {
    return expandSpecifiers(word, values, values.unit);
  } catch {
    return '';
  }
}
