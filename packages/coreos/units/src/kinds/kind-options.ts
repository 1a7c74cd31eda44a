// Helpers for parsing the options of passive units, which run no process of their own.
import type { Assignment, Unit } from '../files/unit-file.js';
import { isUnitName, unitType } from '../files/unit-name.js';
import type { OptionValues } from '../options/option-values.js';

export type UnitParseContext = {
  readonly unit: Unit;
  readonly values: OptionValues;
  /** Expands %-specifiers. `location` is shown in errors. */
  readonly expand: (text: string, location?: string) => string;
  readonly onIgnored: (warning: string) => void;
};

/**
 * Parses a group of options that share one list, such as a timer's On…= options. The keys of
 * `names` are the option names. Values for which `read` returns undefined are skipped. An empty
 * assignment to any of the options resets the whole list.
 */
export function readSharedList<T>(
  { unit }: UnitParseContext,
  section: string,
  names: Readonly<Record<string, unknown>>,
  read: (assignment: Assignment) => T | undefined,
): readonly T[] {
  let results: T[] = [];
  for (const assignment of unit.assignments) {
    if (assignment.section !== section || !Object.hasOwn(names, assignment.key)) continue;
    const value = assignment.value === '' ? undefined : read(assignment);
    if (assignment.value === '') results = [];
    else if (value !== undefined) results.push(value);
  }
  return results;
}

/** Returns the unit that a timer, path or socket unit starts. Defaults to the service of the same name. */
export function readTriggeredUnitName(
  { unit, expand, onIgnored }: UnitParseContext,
  section: string,
  key = 'Unit',
): string {
  const type = unitType(unit.name);
  const defaultName = `${unit.name.slice(0, -type.length)}service`;
  const assignment = unit.list(section, key).at(-1);
  if (assignment === undefined) return defaultName;
  const location = `${assignment.file}:${assignment.line}`;
  const name = expand(assignment.value, location);
  if (isUnitName(name) && unitType(name) !== type) return name;
  const reason = isUnitName(name)
    ? `a ${type} cannot start another ${type}`
    : 'not a valid unit name';
  onIgnored(
    `${location}: ${key}=${assignment.value} is ignored: ${reason}. It starts ${defaultName} instead`,
  );
  return defaultName;
}
