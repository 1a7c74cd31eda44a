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
  const { Unit, Install, ...typeSections } = heeded;
  const typeSection = Object.entries(typeSections).find(
    ([section]) => section.toLowerCase() === type,
  );
  return {
    Unit,
    ...(typeSection === undefined ? {} : { [typeSection[0]]: typeSection[1] }),
    Install,
  };
}

/**
 * Returns a warning, with file and line, for each ignored setting. Throws UnitError for an
 * unsupported option without which the service would behave differently.
 */
export function ignoredOptions(unit: Unit): readonly string[] {
  const warnings = [...unit.ignored];
  const type = typeOf(unit.name);
  const sections = sectionsOf(type);
  const reportedSections = new Set<string>();
  unit.assignments.forEach((assignment, index) => {
    const { section, key, file, line } = assignment;
    if (section.startsWith('X-') || key.startsWith('X-')) return;
    const location = `${file}:${line}`;
    const options = sections[section];
    if (options === undefined) {
      if (!reportedSections.has(`${file} ${section}`))
        warnings.push(`${location}: ${unknownSection(section, type, sections)}`);
      reportedSections.add(`${file} ${section}`);
    } else if (isUnsupported(assignment) && isInEffect(unit, assignment)) {
      const reason = 'is not supported by the embedded supervisor';
      throw new UnitError('E_UNIT_UNSUPPORTED', `${location}: [${section}] ${key}= ${reason}`);
    } else if (
      isUnsupported(assignment) ||
      (actions.has(key) && ['', 'none'].includes(assignment.value))
    ) {
      // The option was reset later, or its value has no effect.
    } else if (options.has(key)) {
      for (const { message } of ignoredNames(assignment)) warnings.push(`${location}: ${message}`);
    } else if (!isCheck(section, key)) {
      warnings.push(
        `${location}: ${describeUnknownOption(assignment, unit.assignments[index - 1], sections)}`,
      );
    } else if (!isKnownCheck(key.replace(/^(Condition|Assert)/, ''))) {
      warnings.push(`${location}: ${key}= is ignored: systemd has no such condition`);
    }
  });
  return warnings;
}

/** A socket unit's Exec… commands are unsupported, because they would run alongside its service. */
function isUnsupported({ section, key }: Assignment): boolean {
  return refused.has(key) || (section === 'Socket' && key.startsWith('Exec'));
}

/** False if the option was reset later, or only requests the default behavior. */
function isInEffect(unit: Unit, { section, key }: Assignment): boolean {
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
  const intended = Object.keys(sections).find(
    (name) => normalizeName(name) === normalizeName(section),
  );
  const hint =
    intended === undefined ? `a ${type} has no such section` : `it should be [${intended}]`;
  return `[${section}] and all its options are ignored: ${hint}`;
}

function describeUnknownOption(
  { section, key, value }: Assignment,
  previous: Assignment | undefined,
  sections: Sections,
): string {
  const option = `${key}= in [${section}] is ignored`;
  if (ignored.has(key)) return `${option}: process nodes do not support it`;
  if (actions.has(key))
    return `${option}: a unit cannot shut down or reboot a process node this way`;
  if (!/^[A-Za-z]+$/.test(key))
    return `"${key}=${value}" is ignored: it is not an option${perhapsContinued(previous)}`;
  return `${option}: ${placeOfOption(key, sections) ?? 'there is no such option here'}`;
}

/** Says which section an option belongs in, or how it is spelled. Returns undefined if no option is similar. */
export function placeOfOption(key: string, sections: Sections): string | undefined {
  const entries = Object.entries(sections);
  const otherSection = entries.find(([, options]) => options.has(key))?.[0];
  if (otherSection !== undefined) return `it belongs in [${otherSection}]`;
  const intended = optionsByNormalizedName.get(normalizeName(key));
  const isAllowed = intended !== undefined && entries.some(([, options]) => options.has(intended));
  return isAllowed ? `it should be ${intended}=` : undefined;
}

/** Lowercases the name and removes a plural "s". */
function normalizeName(name: string): string {
  return name.toLowerCase().replace(/s$/, '');
}

const optionsByNormalizedName: ReadonlyMap<string, string> = new Map(
  Object.values(heeded).flatMap((options) =>
    [...options].map((option) => [normalizeName(option), option]),
  ),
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
