// Checks a unit's options against those that the supervisor supports. As in systemd, an unknown
// option is ignored with a warning. An unsupported option is an error if ignoring it would change
// the unit's behavior.
import { supportedConditions, unsupportedConditions } from '../conditions/checks.js';
import { UnitError, continuationHint } from '../files/unit-file.js';
import type { Assignment, Unit } from '../files/unit-file.js';
import { isUnitName, unitType } from '../files/unit-name.js';
import {
  powerActionOptions,
  defaultEquivalentValues,
  supportedOptions,
  ignorableOptions,
  unsupportedOptions,
} from './option-names.js';
import { isDependencyOption } from './dependencies.js';

export type Sections = Readonly<Record<string, ReadonlySet<string>>>;

export function sectionsForType(type: string): Sections {
  const { Unit, Install, ...typeSections } = supportedOptions;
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
 * Returns a warning, with file and line, for each ignored option. Throws UnitError for an
 * unsupported option that cannot safely be ignored.
 */
export function ignoredOptionWarnings(unit: Unit): readonly string[] {
  const warnings = [...unit.ignored];
  const type = unitType(unit.name);
  const sections = sectionsForType(type);
  const reportedSections = new Set<string>();
  unit.assignments.forEach((assignment, index) => {
    const { section, key, file, line } = assignment;
    if (section.startsWith('X-') || key.startsWith('X-')) return;
    const location = `${file}:${line}`;
    const options = Object.hasOwn(sections, section) ? sections[section] : undefined;
    if (options === undefined) {
      if (!reportedSections.has(`${file} ${section}`))
        warnings.push(`${location}: ${describeUnknownSection(section, type, sections)}`);
      reportedSections.add(`${file} ${section}`);
    } else if (isUnsupported(assignment) && isInEffect(unit, assignment)) {
      const reason = 'is not supported by the embedded supervisor';
      throw new UnitError('E_UNIT_UNSUPPORTED', `${location}: [${section}] ${key}= ${reason}`);
    } else if (
      isUnsupported(assignment) ||
      (powerActionOptions.has(key) && ['', 'none'].includes(assignment.value))
    ) {
      // No warning is needed, because the option was reset later or its value has no effect.
    } else if (options.has(key)) {
      for (const { message } of findInvalidUnitNames(assignment))
        warnings.push(`${location}: ${message}`);
    } else if (!isConditionOption(section, key)) {
      warnings.push(
        `${location}: ${describeUnknownOption(assignment, unit.assignments[index - 1], sections)}`,
      );
    } else if (!isKnownCondition(key.replace(/^(Condition|Assert)/, ''))) {
      warnings.push(`${location}: ${key}= is ignored: systemd has no such condition`);
    }
  });
  return warnings;
}

/**
 * Whether the option is unsupported. The Exec… commands of a socket unit are unsupported too,
 * because they would have to run alongside its service.
 */
function isUnsupported({ section, key }: Assignment): boolean {
  return unsupportedOptions.has(key) || (section === 'Socket' && key.startsWith('Exec'));
}

/**
 * Whether the option has any effect. It has none if a later assignment resets it, or if its value
 * matches the default behavior.
 */
function isInEffect(unit: Unit, { section, key }: Assignment): boolean {
  const value = unit.get(section, key);
  return value !== undefined && defaultEquivalentValues.get(key)?.test(value) !== true;
}

export function isKnownCondition(name: string): boolean {
  return supportedConditions.has(name) || unsupportedConditions.has(name);
}

export function isConditionOption(section: string, key: string): boolean {
  return section === 'Unit' && /^(Condition|Assert)[A-Z]/.test(key);
}

export function describeUnknownSection(section: string, type: string, sections: Sections): string {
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
  if (ignorableOptions.has(key)) return `${option}: process nodes do not support it`;
  if (powerActionOptions.has(key))
    return `${option}: a unit cannot shut down or reboot a process node this way`;
  if (!/^[A-Za-z]+$/.test(key))
    return `"${key}=${value}" is ignored: it is not an option${continuationHint(previous)}`;
  return `${option}: ${suggestOptionFix(key, sections) ?? 'there is no such option here'}`;
}

/**
 * Returns a hint for an option that is in the wrong section or slightly misspelled, or undefined if
 * there is no match.
 */
export function suggestOptionFix(key: string, sections: Sections): string | undefined {
  const entries = Object.entries(sections);
  const otherSection = entries.find(([, options]) => options.has(key))?.[0];
  if (otherSection !== undefined) return `it belongs in [${otherSection}]`;
  const intended = optionsByNormalizedName.get(normalizeName(key));
  const isAllowed = intended !== undefined && entries.some(([, options]) => options.has(intended));
  return isAllowed ? `it should be ${intended}=` : undefined;
}

function normalizeName(name: string): string {
  return name.toLowerCase().replace(/s$/, '');
}

const optionsByNormalizedName: ReadonlyMap<string, string> = new Map(
  Object.values(supportedOptions).flatMap((options) =>
    [...options].map((option) => [normalizeName(option), option]),
  ),
);

export function findInvalidUnitNames({
  section,
  key,
  value,
}: Assignment): readonly { readonly name: string; readonly message: string }[] {
  if (section !== 'Unit' || !isDependencyOption(key) || value === '') return [];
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
