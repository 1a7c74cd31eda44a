// The options that a unit may have here, and what is said of all others: they are ignored, as systemd
// ignores what it does not know, unless the unit would do something else without them.
import { checks, uncheckable } from '../conditions/checks.js';
import { UnitError, perhapsContinued } from '../files/unit-file.js';
import type { Assignment, Unit } from '../files/unit-file.js';
import { isUnitName, typeOf } from '../files/unit-name.js';
import { actions, harmless, heeded, ignored, refused } from './option-names.js';
import { isRelation } from './relations.js';

export type Sections = Readonly<Record<string, ReadonlySet<string>>>;

/** Those that a unit of this type may have. */
export function sectionsOf(type: string): Sections {
  const { Unit, Install, ...own } = heeded;
  const found = Object.entries(own).find(([section]) => section.toLowerCase() === type);
  return { Unit, ...(found === undefined ? {} : { [found[0]]: found[1] }), Install };
}

/**
 * Settings of the unit that do not count, each with its place. Throws UnitError for an option without
 * which the service would do something else.
 */
export function ignoredOptions(unit: Unit): readonly string[] {
  const warnings = [...unit.ignored];
  const type = typeOf(unit.name);
  const sections = sectionsOf(type);
  const told = new Set<string>();
  unit.assignments.forEach((one, index) => {
    const { section, key, file, line } = one;
    if (section.startsWith('X-') || key.startsWith('X-')) return;
    const where = `${file}:${line}`;
    const options = sections[section];
    if (options === undefined) {
      if (!told.has(`${file} ${section}`))
        warnings.push(`${where}: ${unknownSection(section, type, sections)}`);
      told.add(`${file} ${section}`);
    } else if (isRefused(one) && asksFor(unit, one)) {
      const why = 'is not supported by the embedded supervisor';
      throw new UnitError('E_UNIT_UNSUPPORTED', `${where}: [${section}] ${key}= ${why}`);
    } else if (isRefused(one) || (actions.has(key) && ['', 'none'].includes(one.value))) {
      // It was set and taken back, or asks for nothing.
    } else if (options.has(key)) {
      for (const { message } of ignoredNames(one)) warnings.push(`${where}: ${message}`);
    } else if (!isCheck(section, key)) {
      warnings.push(`${where}: ${unknownOption(one, unit.assignments[index - 1], sections)}`);
    } else if (!isKnownCheck(key.replace(/^(Condition|Assert)/, ''))) {
      warnings.push(`${where}: ${key}= is ignored: systemd has no such condition`);
    }
  });
  return warnings;
}

/** The commands of a socket unit would run beside its service. */
function isRefused({ section, key }: Assignment): boolean {
  return refused.has(key) || (section === 'Socket' && key.startsWith('Exec'));
}

/** Unless it was taken back, or says what is so anyway. */
function asksFor(unit: Unit, { section, key }: Assignment): boolean {
  const value = unit.get(section, key);
  return value !== undefined && harmless.get(key)?.test(value) !== true;
}

export function isKnownCheck(name: string): boolean {
  return checks.has(name) || uncheckable.has(name);
}

export function isCheck(section: string, key: string): boolean {
  return section === 'Unit' && /^(Condition|Assert)[A-Z]/.test(key);
}

export function unknownSection(section: string, type: string, sections: Sections): string {
  const meant = Object.keys(sections).find((one) => bare(one) === bare(section));
  const hint = meant === undefined ? `a ${type} has no such section` : `it should be [${meant}]`;
  return `[${section}] and all its options are ignored: ${hint}`;
}

function unknownOption(
  { section, key, value }: Assignment,
  before: Assignment | undefined,
  sections: Sections,
): string {
  const option = `${key}= in [${section}] is ignored`;
  if (ignored.has(key)) return `${option}: process nodes do not support it`;
  if (actions.has(key))
    return `${option}: a unit cannot shut down or reboot a process node this way`;
  if (!/^[A-Za-z]+$/.test(key))
    return `"${key}=${value}" is ignored: it is not an option${perhapsContinued(before)}`;
  return `${option}: ${placeOfOption(key, sections) ?? 'there is no such option here'}`;
}

/** Where an option belongs, or what it is called there; undefined where nothing is like it. */
export function placeOfOption(key: string, sections: Sections): string | undefined {
  const all = Object.entries(sections);
  const other = all.find(([, options]) => options.has(key))?.[0];
  if (other !== undefined) return `it belongs in [${other}]`;
  const meant = byBareName.get(bare(key));
  const isThere = meant !== undefined && all.some(([, options]) => options.has(meant));
  return isThere ? `it should be ${meant}=` : undefined;
}

/** Without capitals and a plural. */
function bare(name: string): string {
  return name.toLowerCase().replace(/s$/, '');
}

const byBareName: ReadonlyMap<string, string> = new Map(
  Object.values(heeded).flatMap((options) => [...options].map((one) => [bare(one), one])),
);

/** Words that name no unit, where only units may be named. */
export function ignoredNames({
  section,
  key,
  value,
}: Assignment): readonly { readonly name: string; readonly message: string }[] {
  if (section !== 'Unit' || !isRelation(key) || value === '') return [];
  return value
    .split(/\s+/)
    .filter((name) => !name.includes('%') && !isUnitName(name))
    .map((name) => {
      const hint = name.includes(',') ? 'Separate names with spaces' : 'The unit type is missing';
      return {
        name,
        message: `"${name}" in ${key}= is ignored: it is not a valid unit name. ${hint}`,
      };
    });
}
