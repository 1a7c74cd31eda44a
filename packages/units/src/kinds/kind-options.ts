// Helpers for parsing the options of passive units, which run no process of their own.
import type { Assignment, Unit } from '../files/unit-file.js';
import { isUnitName, typeOf } from '../files/unit-name.js';
import type { OptionValues } from '../options/option-values.js';

export type KindOptions = {
  readonly unit: Unit;
  readonly values: OptionValues;
  /** Expands %-specifiers. `location` is shown in errors. */
  readonly expand: (text: string, where?: string) => string;
  readonly onIgnored: (warning: string) => void;
};

/**
 * Applies `read` to each option of `section` that is a key of `names`, and collects the results
 * other than undefined. An empty value for any of these options discards all earlier results.
 */
export function readList<T>(
  { unit }: KindOptions,
  section: string,
  names: Readonly<Record<string, unknown>>,
  read: (one: Assignment) => T | undefined,
): readonly T[] {
  let found: T[] = [];
  for (const one of unit.assignments) {
    if (one.section !== section || !Object.hasOwn(names, one.key)) continue;
    const value = one.value === '' ? undefined : read(one);
    if (one.value === '') found = [];
    else if (value !== undefined) found.push(value);
  }
  return found;
}

/** Returns the unit that a timer, path or socket unit starts. Defaults to the service of the same name. */
export function triggeredName(
  { unit, expand, onIgnored }: KindOptions,
  section: string,
  key = 'Unit',
): string {
  const type = typeOf(unit.name);
  const own = `${unit.name.slice(0, -type.length)}service`;
  const set = unit.list(section, key).at(-1);
  if (set === undefined) return own;
  const where = `${set.file}:${set.line}`;
  const name = expand(set.value, where);
  if (isUnitName(name) && typeOf(name) !== type) return name;
  const why = isUnitName(name) ? `a ${type} cannot start another ${type}` : 'not a valid unit name';
  onIgnored(`${where}: ${key}=${set.value} is ignored: ${why}. It starts ${own} instead`);
  return own;
}
