// Decides which options a unit may have, and words the warnings for the rest. Like systemd, it
// ignores unknown options, unless the unit would behave differently without them.
import { checks, uncheckable } from '../conditions/checks.js';
import { UnitError, perhapsContinued } from '../files/unit-file.js';
import type { Assignment, Unit } from '../files/unit-file.js';
import { isUnitName, typeOf } from '../files/unit-name.js';
import { actions, harmless, heeded, ignored, refused } from './option-names.js';
import { isRelation } from './relations.js';

export type Sections = Readonly<Record<string, ReadonlySet<string>>>;

/** Returns the sections that a unit of this type may have. */
export function sectionsOf(type: string): Sections {
  const { Unit, Install, ...own } = heeded;
  const found = Object.entries(own).find(([section]) => section.toLowerCase() === type);
  return { Unit, ...(found === undefined ? {} : { [found[0]]: found[1] }), Install };
}

/**
 * Returns a warning, with file and line, for each ignored setting. Throws UnitError for an
 * unsupported option without which the service would behave differently.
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
      // The option was reset later, or its value has no effect.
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

/** A socket unit's Exec… commands are unsupported, because they would run alongside its service. */
function isRefused({ section, key }: Assignment): boolean {
  return refused.has(key) || (section === 'Socket' && key.startsWith('Exec'));
}

/** False if the option was reset later, or only requests the default behavior. */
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

/** Says which section an option belongs in, or how it is spelled. Returns undefined if no option is similar. */
export function placeOfOption(key: string, sections: Sections): string | undefined {
  const all = Object.entries(sections);
  const other = all.find(([, options]) => options.has(key))?.[0];
  if (other !== undefined) return `it belongs in [${other}]`;
  const meant = byBareName.get(bare(key));
  const isThere = meant !== undefined && all.some(([, options]) => options.has(meant));
  return isThere ? `it should be ${meant}=` : undefined;
}

/** Lowercases the name and removes a plural "s". */
function bare(name: string): string {
  return name.toLowerCase().replace(/s$/, '');
}

const byBareName: ReadonlyMap<string, string> = new Map(
  Object.values(heeded).flatMap((options) => [...options].map((one) => [bare(one), one])),
);

/** Finds the entries of a dependency option that are not valid unit names. */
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
